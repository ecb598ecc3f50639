// What the client's scenarios share.

import { ZkError } from '@corral/client';
import type { Client } from '@corral/client';
import { checkReturn } from '../../contracts/session.ts';
import type { Actor } from '../../run/actor.ts';
import type { Race, Races } from '../../run/race.ts';
import { patienceMs } from '../../run/run.ts';
import type { Run, Scenario } from '../../run/run.ts';
import { afterEvents, amidEvents } from '../../run/staging.ts';

/** The actor's client with /r as its root, by a chroot or by a scope. */
export const rooted = ({ zk }: Actor): Client => (zk.fullPath('/') === '/r' ? zk : zk.scope('/r'));

/** True if only the scenario has changed the tree, and no ACL has hidden a change. */
export const isTreeUntouched = (run: Run): boolean => !run.had('deleted path', 'changed ACL');

/** The reason of a scenario's own abort. */
export const gaveUp = Object.assign(new Error('the caller gave up'), { code: 'Aborted' });

/** Throws in a listener. The client must go on, and pass the error to the process. */
export function throwUncaught(): never {
  const thrown = new Error('the listener failed');
  const caught = (error: unknown): void => {
    if (error === thrown) process.off('uncaughtException', caught);
    else if (String(error) !== String(thrown)) throw error;
  };
  process.setMaxListeners(0).on('uncaughtException', caught);
  throw thrown;
}

/** A conditional write of the operator. It is applied at most once, although it is repeated after a lost response. */
export function operateOnce(run: Run, write: (zk: Client) => Promise<unknown>): Promise<void> {
  const conflicts = ['NodeExists', 'NoNode', 'BadVersion', 'NotEmpty'] as const;
  return run.operate((zk) =>
    write(zk).catch((error: unknown) => {
      if (!conflicts.some((code) => ZkError.is(error, code))) throw error;
    }),
  );
}

/** Repeats a call until it resolves, or the actor stops. */
export async function insist(run: Run, actor: Actor, what: string, work: () => Promise<unknown>): Promise<void> {
  for (let pauseMs = 5; !actor.had('abort', 'close'); pauseMs = Math.min(4 * pauseMs, 2000)) {
    if ((await actor.request(what, work)).is === 'done') return;
    await run.clock.sleep(pauseMs);
  }
}

/** The aftermath: every process can write a node and read it back, and then passes `more`. */
export async function aftermath(run: Run, more?: (actor: Actor) => Promise<unknown>): Promise<void> {
  await checkReturn(run);
  await run.aftermath(async (actor) => {
    const zk = rooted(actor);
    await actor.request('put and get', async () => {
      await zk.put('/after', actor.name, { parents: 'persistent' });
      run.check((await zk.getText('/after')) === actor.name, 'a client reads what it has written');
    });
    await more?.(actor);
    const { waiting, waitingBytes } = zk.stats();
    run.check(waiting === 0 && waitingBytes === 0, 'no call is left in the offline queue');
  });
}

/** 'done', 'gave up' for `gaveUp` itself, or the code of the error, followed by 'ambiguous' if it is. */
export const codeOf = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'done',
    (error: unknown) => {
      if (error === gaveUp) return 'gave up';
      return ZkError.is(error) ? `${error.code}${error.ambiguous ? ' ambiguous' : ''}` : String(error);
    },
  );

/** Gives each race a root of its own. Each is named after the rule that it checks. */
export function clientRaces(races: Races, onlyAfterEvents: Races = {}): Scenario {
  async function prepare(race: Race): Promise<void> {
    const { run, a } = race;
    race.allow(patienceMs);
    race.root = run.hasHadAftermath ? '/r/1' : '/r/0';
    if (run.hasHadAftermath) a.network.joinsFrames = run.pick(true, false);
    // The contract of a session asks for the cause of each change of state.
    race.onFault = (fault) => {
      if (fault.do === 'disconnect') a.meet('lost response');
      if (fault.do === 'expire') a.meet('expiry');
    };
    await run.write(race.root, '0');
    await race.zk.sync();
  }
  return afterEvents(amidEvents(races, aftermath, prepare), { ...races, ...onlyAfterEvents }, prepare);
}
