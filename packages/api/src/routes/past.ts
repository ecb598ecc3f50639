// Routes that replay the snapshots and logs: the changes of a node, deleted nodes, and restores.

import { z } from 'zod';
import type { RouteTable } from '../route.ts';
import { aclEntry, clientLabel, content, count, limit, nodeKind, path, sessionId, time, zxid } from '../values.ts';
import { unheard } from './sessions.ts';

const moment = z
  .string()
  .max(64)
  .meta({ description: 'A zxid, an ISO 8601 time with its zone, or an age such as `10m`', examples: ['10m'] });

const pastValue = z
  .object({
    ...content,
    bytes: count.describe('The full length of the data'),
    truncated: z.boolean().describe('True if `data` holds only the beginning'),
    version: z.int32(),
    kind: nodeKind,
    acl: z.array(aclEntry).describe('The first 100 entries, without the hashes of passwords'),
  })
  .meta({ id: 'PastValue' });
export type PastValue = z.output<typeof pastValue>;

const values = {
  before: pastValue.nullable().describe('Null if the node does not exist, or the caller may not read it'),
  after: pastValue.nullable().describe('Null if the node does not exist, or the caller may not read it'),
};

const author = {
  zxid,
  time,
  session: sessionId.describe('0x0 for a transaction initiated by the server'),
  client: clientLabel.nullable(),
};

const revision = z
  .object({
    ...author,
    previous: zxid.describe('The zxid before this transaction. Restore to it to get `before` back'),
    cause: z.enum(['request', 'sessionEnd', 'restore']),
    op: z.enum(['create', 'setData', 'setAcl', 'delete']),
    path: z.string(),
    ...values,
  })
  .meta({ id: 'Revision' });
export type Revision = z.output<typeof revision>;

const deletion = z
  .object({
    ...author,
    previous: zxid.describe(
      'The zxid before the first transaction of the recursive delete. Without `grouped`, restore to it',
    ),
    path: z.string().describe('The top of the deleted subtree'),
    nodes: count.describe('The number of deleted nodes that are still missing'),
    kind: z
      .enum(['subtree', 'partial', 'consumed'])
      .describe(
        'What was deleted: `path` with its descendants, only nodes below it, or children that the application consumed',
      ),
    sessions: count.describe('The number of sessions that took part'),
  })
  .meta({ id: 'Deletion' });
export type Deletion = z.output<typeof deletion>;

export const gaps = z
  .array(z.object({ after: zxid, upTo: zxid, reason: z.string() }))
  .describe('Searched ranges whose transactions this server does not have. Changes in them are not listed');

export const restricted = z
  .boolean()
  .optional()
  .describe(
    'True if the caller may not list the nodes at `path`. Their changes are left out, so the list may be empty',
  );

const unheardMembers = z
  .array(unheard)
  .optional()
  .describe('Only from `corral console`: the members that did not give their history, which may reach back further');

const ranges = z
  .string()
  .max(8192)
  .refine(
    (text) =>
      text
        .split(',')
        .every((one) => /^(all|unconsumed|0x[0-9a-f]{1,16})(:0x[0-9a-f]{1,16}-0x[0-9a-f]{1,16})?$/.test(one)),
    'expected SESSION, SESSION:FIRST-LAST, all or unconsumed, separated by commas',
  );
const range = z.string().describe('SESSION:FIRST-LAST, the session and zxids of these deletes');

export const largeCounters = z
  .enum(['advance', 'skip'])
  .optional()
  .describe('Under an Apache leader: advances or skips the sequence counters above the limit, instead of refusing');

export const planOffset = z
  .int()
  .min(0)
  .optional()
  .describe('Starts each list of up to 200 entries at this position. Responses with the same `id` belong together');

const restoreTarget = {
  path,
  largeCounters,
  at: moment.optional(),
  recursive: z
    .boolean()
    .default(true)
    .describe('With `at`: false restores the node alone, and leaves its children as they are'),
  deletion: zxid.optional().describe('Without `at`: `zxid` of the deletion to revert. Default: that of `path`'),
  noDefault: z
    .boolean()
    .optional()
    .describe('Without `at`: reverts only `deletion` and `include`. Without these, the plan just lists `leftOut`'),
  since: moment.optional().describe('Without `at`: ignores the deletes up to this zxid, time or age'),
  include: ranges
    .optional()
    .describe('Without `at`: deletes to revert too: session ids, `range`s, `all` or `unconsumed`, with commas'),
  exclude: ranges.optional().describe('Without `at`: deletes that stay, in the same form'),
  prefer: z.enum(['older', 'newer']).optional().describe('Without `at`: the state to which `doubles` return'),
  keepRecreated: z.boolean().optional().describe('Without `at`: succeeds although the nodes in `kept` differ'),
  overwrite: z.boolean().optional().describe('Without `at`: also restores the data and ACLs of recreated nodes'),
  allowGaps: z.boolean().optional().describe('Restores what is known, although a gap may hide deletes or counters'),
};

const tops = z.array(z.string()).describe('Up to 10 of the topmost paths');
const totals = z.object({ create: count, setData: count, setAcl: count, delete: count, advanceSequence: count });

const recovery = z.object({
  deleters: z
    .array(z.object({ ...author, range, nodes: count, tops }))
    .describe('The first 200 ranges that are reverted'),
  deletersTotal: count,
  leftOut: z
    .array(
      z.object({
        ...author,
        reason: z.enum(['consumed', 'separate', 'excluded']),
        range,
        doubt: z
          .enum(['unfinished', 'sameSession'])
          .optional()
          .describe('Why it may belong to the reverted delete. The restore needs it in `include` or `exclude`'),
        nodes: count,
        paths: z.array(z.string()).describe('The last 10'),
        tops,
        seemsConsumed: z.boolean(),
        merged: z.boolean().describe('True if these are several deletes, which may be unrelated'),
        onward: z.string().optional().describe('For `include`: all deletes from this one on that do not seem consumed'),
        whole: z.object({ range, nodes: count }).optional().describe('The slow delete of which this may be a piece'),
        rank: count.describe('A list with room for N entries shows those whose rank is below N'),
      }),
    )
    .describe(
      'Up to 50 ranges that stay deleted, newest first. The largest is always listed, and those in doubt are the last to be omitted',
    ),
  leftOutTotal: count.describe('The number of nodes that stay deleted'),
  consumedTotal: count.optional().describe('How many of those seem consumed. 0.3.0 omits it'),
  kept: z
    .array(z.string())
    .describe('The first 200 nodes that were recreated with other data or another ACL, and stay so'),
  keptTotal: count,
  doubles: z.array(z.string()).describe('The first 200 paths that were deleted twice. The restore needs `prefer`'),
  doublesTotal: count,
});

export const restorePlan = z
  .object({
    id: z.string().describe('Identifies the steps and the versions that they expect; `POST /history/restore` takes it'),
    at: zxid,
    steps: z
      .array(
        z.object({
          op: z.enum(['create', 'setData', 'setAcl', 'delete', 'advanceSequence']),
          path: z.string(),
          ...values,
        }),
      )
      .describe('The first 200 steps'),
    totals,
    outline: z
      .array(z.object({ path: z.string(), children: count, totals }))
      .describe(
        'The steps per child of their common ancestor, for the 200 largest. Many children whose names differ only ' +
          'in digits share a row, with `*` in its path',
      ),
    outlineTotal: count,
    transactions: count.describe('The restore is atomic if this is 1'),
    operations: count.describe('The operations in these transactions. In an unchecked plan, as under an Apache leader'),
    trials: count.describe('The most operations that checks add to the log, now and when the plan is applied'),
    warnings: z
      .array(
        z.object({
          reason: z.enum([
            'types',
            'counterUnknown',
            'counterLarge',
            'counterRefused',
            'closed',
            'open',
            'quota',
            'quotaUnknown',
            'unchecked',
          ]),
          message: z.string(),
          paths: z.array(z.string()).describe('The first 200'),
          pathsTotal: count,
        }),
      )
      .describe('What the plan cannot preserve or check, and its effects on other clients'),
    skipped: z
      .array(z.object({ path: z.string(), reason: z.enum(['ephemeral', 'inUse', 'sequence']) }))
      .describe(
        'The first 200 things that cannot be restored: an ephemeral node, the absence of a node that is or holds a ' +
          'live ephemeral node, or the sequence counter of a parent',
      ),
    skippedTotal: count,
    collisions: z
      .array(z.string())
      .describe('The first 200 nodes that cannot come back, because their number was reused'),
    collisionsTotal: count,
    recovery: recovery.optional().describe('Only in a plan without `at`'),
    unheard: unheardMembers,
  })
  .meta({ id: 'RestorePlan' });
export type RestorePlan = z.output<typeof restorePlan>;

export const pastRoutes = {
  'GET /history': {
    id: 'listRevisions',
    summary: 'The changes of a node or subtree, newest first, with their clients and the old and new values',
    description:
      'The ACLs and access rules of that time apply, and also the present ones. The log has no old values, so each page replays it from a snapshot. `GET /changes` reads a long history faster.',
    needs: 'inspect',
    query: z.strictObject({
      path,
      recursive: z.boolean().default(false),
      since: moment.optional(),
      until: moment.optional(),
      cursor: z.string().min(1).max(256).optional().describe('`next` of the previous page'),
      limit: limit(50, 500),
    }),
    response: z.object({
      revisions: z.array(revision),
      next: z.string().nullable().describe('The cursor of the next page, which may be empty; null on the last page'),
      gaps,
      restricted,
      unheard: unheardMembers,
    }),
  },
  'GET /history/deleted': {
    id: 'listDeletions',
    summary: 'Deleted nodes at or below a path that are still missing',
    description:
      'Each entry is a missing subtree that one recursive delete removed. Ephemeral nodes ' +
      'are left out. A request searches backward for about 2 seconds, and `order` applies within that range.',
    needs: 'inspect',
    query: z.strictObject({
      path,
      since: moment.optional(),
      until: moment.optional(),
      client: z
        .string()
        .min(1)
        .max(256)
        .optional()
        .describe("A session id, or a part of a client's name, address or identity"),
      minNodes: z.int().min(1).optional().describe('Only entries with at least this many missing nodes'),
      grouped: z
        .boolean()
        .default(false)
        .describe(
          'Joins the parts of an unfinished delete, and siblings such as the consumed items of a queue. The `path` of such an ' +
            'entry may exist, so restore it with `deletion`, not with `at`',
        ),
      order: z.enum(['newest', 'size']).default('newest').describe('By `size`, consumed items come last'),
      cursor: z.string().min(1).max(256).optional().describe('`next` of the previous page'),
      limit: limit(50, 500),
    }),
    response: z.object({
      deletions: z.array(deletion),
      next: z.string().nullable().describe('The cursor of the next page, which may be empty; null on the last page'),
      truncated: z.boolean().describe('True if there may be more. Without `next`, a longer `path` finds them'),
      unattributed: z
        .int()
        .describe(
          'The entries of the searched range that `client` has left out, because their client was not recorded',
        ),
      gaps,
      restricted,
      unheard: unheardMembers,
    }),
  },
  'GET /history/restore': {
    id: 'planRestore',
    summary: 'The steps that would bring back deleted nodes, or with `at` an earlier state',
    description: 'Data and ACLs come back. Ephemeral nodes, zxids, timestamps and versions do not.',
    needs: 'inspect',
    query: z.strictObject({ ...restoreTarget, offset: planOffset }),
    response: restorePlan,
  },
  'POST /history/restore': {
    id: 'restore',
    summary: "Apply a restore plan, with the caller's permissions",
    description:
      'Also needs `inspect`. Responds with 409 if an affected node has changed since the plan, if the plan is in doubt, or, after ' +
      'writing the rest, if it has `kept` nodes. If a restore of ' +
      'several transactions is interrupted, a new plan has the remaining steps.',
    needs: 'write',
    body: z.strictObject({
      ...restoreTarget,
      at: zxid.optional(),
      plan: z.string().max(64).describe('`id` of the plan'),
    }),
    response: z.object({
      steps: count,
      transactions: count,
      reused: z
        .array(z.object({ path: z.string(), below: z.number() }))
        .describe('The recreated parents that may have issued numbers a second time'),
      changedMeanwhile: count.describe("The number of other clients' changes to the restored nodes"),
      missing: count.optional().describe('Without `at`: the number of deleted nodes that are still missing'),
      consumed: count.optional().describe('Without `at`: how many of those seem consumed'),
    }),
  },
} as const satisfies RouteTable;
