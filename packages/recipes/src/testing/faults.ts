// Faults for recipe tests. Each hits the nth request of an operation, and a scenario runs once for every n.

import { ZkError } from '@corral/client';
import { LostError } from '../kernel/errors.ts';
import type { Stage } from './stage.ts';

export interface MatrixFault {
  readonly name: string;
  /** Injects the fault into the nth request of `stage.zk`. */
  inject(stage: Stage, nth: number): void;
  /** True if this fault may make the operation fail with `error`. A scenario can permit further errors. */
  mayFailWith(error: unknown, stage: Stage): boolean;
}

const isOver = (error: unknown): boolean => error instanceof LostError || ZkError.is(error, 'SessionExpired');
const isAborted = (error: unknown, { signal }: Stage): boolean =>
  signal.aborted && (error === signal.reason || ZkError.is(error, 'Aborted'));

export const whens = ['beforeApply', 'afterApply'] as const;
const suffix = { beforeApply: 'before it is applied', afterApply: 'after it was applied' } as const;

const session = ({ zk }: Stage): bigint => zk.session!.id;

export const faults: readonly MatrixFault[] = whens.flatMap((when): MatrixFault[] => [
  {
    name: `the connection breaks ${suffix[when]}`,
    inject: (stage, nth) => void stage.server.faults.inject({ session: session(stage), nth, when, do: 'disconnect' }),
    mayFailWith: () => false,
  },
  {
    name: `the session expires ${suffix[when]}`,
    inject: (stage, nth) => void stage.server.faults.inject({ session: session(stage), nth, when, do: 'expire' }),
    mayFailWith: isOver,
  },
  {
    name: `the caller gives up ${suffix[when]}`,
    inject: (stage, nth) =>
      void stage.server.faults.inject({
        session: session(stage),
        nth,
        when,
        do: () => stage.controller.abort(new DOMException('enough', 'AbortError')),
      }),
    mayFailWith: isAborted,
  },
]);

/** True for errors expected after an ACL denial. A SuppressedError means that both work and disposal failed. */
function isDenied(error: unknown): boolean {
  if (error instanceof Error && error.name === 'SuppressedError') {
    const both = error as Error & { readonly error: unknown; readonly suppressed: unknown };
    return isDenied(both.error) && isDenied(both.suppressed);
  }
  return ZkError.is(error, 'NoAuth') || isOver(error);
}

export const denied: MatrixFault = {
  name: 'an ACL denies it',
  inject: (stage, nth) => void stage.server.faults.inject({ session: session(stage), nth, do: { error: 'NoAuth' } }),
  mayFailWith: isDenied,
};
