// Handlers that export, import, copy, move and delete subtrees.

import { ProblemError } from '@corral/api';
import type { SubtreeChange } from '@corral/api';
import { HistoryError, OtherReadersError } from '@corral/history';
import { Turns } from '@corral/platform';
import type { TreeCall, TreeHandlers } from '../context/call.ts';
import { applyForCaller, stepsJson } from '../operations/plans.ts';
import { RequestLimit } from '../operations/request-limit.ts';
import { ShownPlans } from '../operations/shown-plans.ts';
import { checkChange, planChange } from '../subtrees/plan.ts';
import { exportOf } from '../subtrees/source.ts';
import { refusalFor } from '../web/callers.ts';

/** Each request holds its subtree in memory, so one runs and the others wait. */
const requestsMax = 2;

const readersProblem = ({ message, isOnlyAcls }: OtherReadersError): ProblemError =>
  new ProblemError(
    'Conflict',
    `${message}. Choose ${isOnlyAcls ? 'to replace the ACLs, or ' : ''}to allow other readers`,
    {
      option: isOnlyAcls ? 'replaceAcls' : 'allowOtherReaders',
    },
  );

function limiter(what: string) {
  const limit = new RequestLimit(requestsMax, what);
  const turns = new Turns(1);
  return async <T>(call: TreeCall, change: SubtreeChange | undefined, work: () => Promise<T>): Promise<T> => {
    const refusal = refusalFor(call.caller, 'read');
    if (refusal !== undefined) throw refusal;
    const inTurn = (): Promise<T> =>
      turns.run(() => {
        call.signal.throwIfAborted();
        return work();
      });
    try {
      return await limit.run(call.caller.account(), inTurn, change?.action === 'import');
    } catch (error) {
      if (error instanceof OtherReadersError) throw readersProblem(error);
      throw error instanceof HistoryError ? new ProblemError('Conflict', error.message) : error;
    }
  };
}

export function subtreeHandlers() {
  const [exporting, changing] = [limiter('exports'), limiter('changes of subtrees')];
  const shown = new ShownPlans();
  return {
    'POST /subtree/export': ({ body }, call) => exporting(call, undefined, () => exportOf(body, call)),
    'POST /subtree/plan': ({ body: { change, offset } }, call) =>
      changing(call, change, async () => {
        const plan = await planChange(change, call);
        const checked = await checkChange(plan, change, call);
        await shown.remember(plan);
        return {
          ...stepsJson(checked, call, offset),
          ephemerals: plan.steps.filter(({ before }) => before?.kind === 'ephemeral').length,
        };
      }),
    'POST /subtree/apply': ({ body }, call) =>
      changing(call, body.change, async () => {
        const plan = await planChange(body.change, call);
        if (plan.id !== body.plan) throw await shown.conflict(body.plan, plan, 'written');
        const checked = await checkChange(plan, body.change, call);
        const { transactions, changed } = await applyForCaller(body.change.action, checked, call.tree);
        return { steps: checked.plan.steps.length, transactions, changedMeanwhile: changed.length };
      }),
  } satisfies Partial<TreeHandlers>;
}
