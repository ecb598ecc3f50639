// Routes about other clients: what they watch, who they are, and what they may do.

import { z } from 'zod';
import type { RouteTable } from '../route.ts';
import { count, cursor, identity, limit, next, path, sessionId, time } from '../values.ts';

const paging = { cursor: cursor.optional(), limit: limit(100, 200) };
const list = <T extends z.ZodType>(item: T) => z.object({ items: z.array(item), total: count, next });

const watchKind = z.enum(['data', 'child', 'persistent', 'recursive']);

export const clientRoutes = {
  'GET /watches': {
    id: 'listWatches',
    summary: 'The watches at this server, by path or by session; those with the most come first',
    needs: 'inspect',
    query: z.strictObject({
      by: z.enum(['path', 'session']).default('path'),
      path: path.optional().describe('Only watches on this node and below it'),
      exact: z
        .boolean()
        .default(false)
        .describe('With `path`: count only watches on that node, not on its descendants'),
      session: sessionId.optional(),
      kind: watchKind.optional(),
      ...paging,
    }),
    response: list(
      z.object({
        key: z.string().describe('The watched path or the session id, depending on the grouping'),
        count,
        kinds: z.record(watchKind, count),
      }),
    ).extend({
      watches: count.describe('The number of watches that match the filter'),
      hidden: count.describe('Watches on paths that the caller may not see, whatever the filter'),
    }),
  },
  'GET /access/identities': {
    id: 'listIdentities',
    summary: 'The identities of the clients of this server, and the SASL users that it knows',
    needs: 'inspect',
    query: z.strictObject(paging),
    response: list(identity.extend({ connections: count })),
  },
  'GET /access/rules': {
    id: 'listRules',
    summary: 'The roles of the access rules',
    description: 'Only for a caller who may read /zookeeper/access. Digest identities come without their hashes.',
    needs: 'inspect',
    query: z.strictObject(paging),
    response: list(
      z.object({
        role: z.string(),
        members: z.array(z.string()),
        rules: z.array(z.object({ path: z.string(), perms: z.string() })),
      }),
    ).extend({ enabled: z.boolean() }),
  },
  'GET /access/open-nodes': {
    id: 'listOpenNodes',
    summary: 'The nodes whose ACL lets everyone change something',
    description: 'A node with the same open permissions as its listed parent is not listed, but counted in `below`.',
    needs: 'read',
    query: z.strictObject(paging),
    response: list(z.object({ path: z.string(), perms: z.string(), below: count })).extend({
      open: count.describe('The number of world-writable nodes that the caller may see'),
      rulesEnabled: z.boolean().describe('If true, the access rules may still refuse what the ACL allows'),
    }),
  },
  'GET /access/audit': {
    id: 'listAuditEvents',
    summary: 'The last 1000 events of the audit log, newest first',
    needs: 'inspect',
    query: z.strictObject(paging),
    response: list(
      z.object({
        time,
        operation: z.string(),
        users: z.array(z.string()),
        address: z.string().optional(),
        session: sessionId.optional(),
        path: z.string().nullable().optional().describe('The path of the node; null if the caller may not see it'),
        result: z.string().describe('`success`, `invoked`, or the name of an error'),
      }),
    ).extend({ enabled: z.boolean().describe('The setting `audit.enable`') }),
  },
  'GET /access/logins': {
    id: 'listLogins',
    summary: 'The logins to the console of this server, newest first, and the tokens that it accepts',
    description: 'The response contains no cookie or token values.',
    needs: 'inspect',
    query: z.strictObject(paging),
    response: list(z.object({ identities: z.array(identity), endsAt: time, isSelf: z.boolean() })).extend({
      tokens: z
        .array(z.enum(['admin', 'one-time', 'link']))
        .describe(
          'The accepted tokens: `console.token`, an unused one-time token of `corral dev`, and that of `console.linkPort`',
        ),
    }),
  },
} as const satisfies RouteTable;
