// The fault matrix: every scenario of every recipe, under every fault, at every request. A scenario registers itself with
// `matrix(...)` in the test file of its recipe.

import { describe, expect, it } from 'vitest';
import { toError } from '../kernel/errors.ts';
import { denied, faults } from './faults.ts';
import type { MatrixFault } from './faults.ts';
import { Stage } from './stage.ts';
import { isFull } from '../../../../tests/harness/tier.ts';

export interface Scenario {
  readonly recipe: string;
  readonly operation: string;
  /** Sets up the initial state, before any fault is injected. */
  readonly prepare?: (stage: Stage) => Promise<void>;
  /** The operation under test. Each run injects the fault into a different request of `stage.zk`. */
  readonly run: (stage: Stage) => Promise<void>;
  /** Checks the final state, even if `run` failed. `outcome` is the error that `run` threw, or null. */
  readonly check: (stage: Stage, outcome: unknown, fault: MatrixFault) => Promise<void> | void;
  /** Errors that this scenario permits, in addition to those of the fault. */
  readonly mayFailWith?: (error: unknown, fault: MatrixFault) => boolean;
  /** Ephemeral nodes that may remain while their client is open. All others must be gone. */
  readonly staying?: RegExp;
  /**
   * Upper bound on the requests of an operation that gets NoAuth, to detect a retry storm.
   * @default 40
   */
  readonly requestsMax?: number;
}

interface Result {
  readonly requests: number;
  readonly outcome: unknown;
}

const requestsMaxDefault = 40;
/** Outside the full tier the faults take turns, so that each request still meets some of them. */
const stride = isFull ? 1 : 3;

export function matrix(scenario: Scenario): void {
  describe(`${scenario.recipe}: ${scenario.operation}`, () => {
    it('succeeds without faults', async () => {
      const { outcome, requests } = await play(scenario, null, 0);
      expect(outcome).toBeNull();
      expect(requests).toBeGreaterThan(0);
    });
    for (const [at, fault] of [...faults, denied].entries()) {
      it(`stays correct when ${fault.name}, at every ${isFull ? '' : 'third '}request`, async () => {
        const { requests } = await play(scenario, null, 0);
        for (let nth = 1 + (at % Math.min(stride, requests)); nth <= requests; nth += stride)
          await play(scenario, fault, nth);
      });
    }
  });
}

/** Runs the scenario once. A failure names the request that the fault hit. */
async function play(scenario: Scenario, fault: MatrixFault | null, nth: number): Promise<Result> {
  await using stage = await Stage.open();
  try {
    await scenario.prepare?.(stage);
    await stage.server.clock.settle();
    let requests = 0;
    const { id } = stage.zk.session!;
    const stop = stage.server.on((event) => {
      if (event.type === 'request' && event.op !== 'ping' && event.op !== 'connect' && isOf(stage, event.session, id)) {
        requests++;
      }
    });
    fault?.inject(stage, nth);
    const outcome = await stage.until(
      scenario.run(stage).then(
        () => null,
        (error: unknown) => error,
      ),
    );
    const inTheOperation = requests;
    await stage.quiesce();
    stop();
    if (outcome !== null && !(fault?.mayFailWith(outcome, stage) ?? false)) {
      if (fault === null || scenario.mayFailWith?.(outcome, fault) !== true) throw toError(outcome);
    }
    if (fault === denied) {
      expect(requests).toBeLessThan(scenario.requestsMax ?? requestsMaxDefault);
      // Close the session to remove the ephemeral nodes that the client was not allowed to delete.
      await stage.until(stage.zk.close());
    }
    await stage.until(Promise.resolve(scenario.check(stage, outcome, fault ?? denied)));
    await stage.server.clock.advance('1s');
    checkNothingIsLeft(stage, scenario.staying);
    return { requests: inTheOperation, outcome };
  } catch (error) {
    if (fault !== null && error instanceof Error)
      error.message = `with the fault injected at request ${nth}: ${error.message}`;
    throw error;
  }
}

const isOf = (stage: Stage, session: bigint, first: bigint): boolean =>
  session === first || session === stage.zk.session?.id;

function checkNothingIsLeft(stage: Stage, staying?: RegExp): void {
  const ephemerals = Object.entries(stage.server.dump())
    .filter(([path, { ephemeralOwner }]) => ephemeralOwner !== undefined && staying?.test(path) !== true)
    .map(([path]) => path);
  expect(ephemerals).toEqual([]);
  expect(stage.server.watchers().map(({ path, kinds }) => `${kinds.join()} ${path}`)).toEqual([]);
  expect([stage.zk, stage.other].map((client) => client.stats().watches)).toEqual([0, 0]);
}
