// Handlers that replay the history: revisions, deleted nodes and restores.

import { ProblemError } from '@corral/api';
import { counted, createModes, ops } from '@corral/protocol';
import type { OpRow } from '@corral/protocol';
import type { Batch, Operation } from '../../../history/batches.ts';
import type { Plan } from '../../../history/plan.ts';
import type { Call, Handlers } from '../context/call.ts';
import { Replays } from '../operations/replays.ts';
import { batchesFor, planJson, planRestore } from '../operations/restore-plan.ts';
import { deletionsPage, revisionsPage } from '../operations/revisions.ts';
import { sendMulti } from './data.ts';

export function pastHandlers() {
  // A search may read all retained logs, so restores have their own queue.
  const [searches, restores] = [new Replays(), new Replays()];
  return {
    'GET /history': ({ query }, call) => searches.run(call, (archive) => revisionsPage(archive, query, call)),
    'GET /history/deleted': ({ query }, call) => searches.run(call, (archive) => deletionsPage(archive, query, call)),
    'GET /history/restore': ({ query }, call) =>
      restores.run(call, async (archive) => planJson(await planRestore(archive, query, call), call)),
    'POST /history/restore': ({ body }, call) =>
      restores.run(call, async (archive) => {
        // A follower must plan with every change that the leader has committed.
        await call.session.call('sync', { path: '/' });
        const plan = await planRestore(archive, body, call);
        if (plan.id !== body.plan)
          throw new ProblemError('Conflict', 'nodes have changed since the plan, so nothing was restored; plan again');
        return { steps: plan.steps.length, transactions: await apply(plan, call) };
      }),
  } satisfies Partial<Handlers>;
}

/** Continues if the caller disconnects, so that a closed browser tab leaves no half-restored subtree. */
async function apply(plan: Plan, call: Call): Promise<number> {
  let done = 0;
  try {
    for (const batch of batchesFor(plan, call)) {
      await commit(batch, call);
      done++;
    }
    return done;
  } catch (error) {
    if (!(error instanceof ProblemError)) throw error;
    const { code, detail, path } = error.problem;
    throw new ProblemError(
      ['BadVersion', 'NoNode', 'NodeExists', 'NotEmpty'].includes(code) ? 'Conflict' : code,
      `the restore stopped after ${counted(done, 'transaction')}: ${detail}; a new plan has the remaining steps`,
      path === undefined ? {} : { path },
    );
  }
}

async function commit(batch: Batch, call: Call): Promise<unknown> {
  const parts = batch.map(partOf);
  if (parts.length > 1) return sendMulti(call, parts);
  const [{ row, request, path }] = parts;
  return call.session.send(row.code, (to) => row.request.write(to, request), { path });
}

const creates = { persistent: 'create', ephemeral: 'create', container: 'createContainer', ttl: 'createTTL' } as const;

function partOf({ op, path, version, node: { data, acl, kind, ttlMs } }: Operation) {
  const row: OpRow = ops[op === 'create' ? creates[kind] : op === 'setAcl' ? 'setACL' : op];
  return { row, path, request: { path, version, data, acl, flags: createModes[kind], ttl: ttlMs } };
}
