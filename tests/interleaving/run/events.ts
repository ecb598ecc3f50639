// The events that can land at an await. Each affects one actor or both, and resolves when its cause has passed.

import type { Fault, InjectedFault } from '@corral/testing';
import type { Actor, EventKind } from './actor.ts';
import { sessionTimeout } from './run.ts';
import type { Run } from './run.ts';

const anyRequest = ['read', 'write', 'addWatch'] as const;

export const events: Readonly<Record<EventKind, (run: Run, actor: Actor) => unknown>> = {
  'lost response'(run, actor) {
    // Meanwhile the server applies the requests that follow, so their responses are lost too.
    const dropLater: Fault['do'] = async ({ session }) => {
      await run.clock.sleep(10);
      run.servers.dropConnection(session);
    };
    inject(run, actor, {
      op: run.pick('write', 'write', anyRequest),
      when: run.pick('afterApply', 'afterApply', 'beforeApply'),
      do: run.pick('disconnect', dropLater),
    });
  },

  failover: (run) => killServers(run, 'failover', run.pick(10, 500)),

  async outage(run, actor) {
    // A session can survive the first two, and a call the first three.
    const ms = run.pick(3000, 7500, 14_000, 20_000, 70_000);
    if (run.pick('network', 'network', 'servers') === 'servers') return killServers(run, 'outage', ms);
    run.record.log(`the network of ${actor.name} stalls for ${ms} ms`);
    actor.network.stall(ms);
    await run.clock.sleep(ms);
  },

  expiry: (run, actor) => expire(run, actor.zk.session?.id),

  throttling(run, actor) {
    const times = run.pick(1, 1, 2, 5);
    inject(run, actor, { op: anyRequest, times, do: { error: 'ThrottledOp' } });
  },

  'refused write'(run, actor) {
    const fault = inject(
      run,
      actor,
      run.pick({ op: ['create', 'set'], do: { error: 'QuotaExceeded' } }, { op: 'write', do: { error: 'NoAuth' } }),
    );
    // A node that its owner may not delete blocks the others until its session ends.
    void fault?.struck.then(async ({ op, session }) => {
      if (op !== 'delete') return;
      await run.clock.sleep(sessionTimeout);
      await run.eventually(() => true, 'the servers return');
      actor.events.add('expiry');
      expire(run, session);
    });
  },

  abort: (_, actor) => actor.abort(),

  close: (_, actor) => actor.zk.close(),

  async 'deleted path'(run) {
    if (!run.isServing) return;
    const nodes = run.nodes('/r/');
    const ephemeral = run.pick(...nodes.filter(({ ephemeralOwner }) => ephemeralOwner !== undefined));
    const child = run.pick(...nodes.filter(({ path }) => path.split('/').length === 3));
    const node = run.pick(ephemeral, ephemeral, child, undefined);
    const path = node?.path ?? '/r';
    run.record.log(`the operator deletes ${path}`);
    if (node?.ephemeralOwner === undefined) run.hasAllData = false;
    for (const actor of run.actors) actor.events.add('deleted path');
    await run.operate((zk) => zk.deleteTree(path));
  },
};

/** Prepares a fault for one of the actor's next requests. No await separates those that it sends together. */
function inject(run: Run, { name, zk }: Actor, fault: Fault): InjectedFault | undefined {
  if (zk.session === null) return undefined;
  const injected = run.servers.faults.inject({ ...fault, session: zk.session.id, nth: run.pick(1, 1, 2) });
  void injected.struck.then(({ op }) => run.record.log(`the fault hits ${op} of ${name}`));
  return injected;
}

function expire({ servers, isServing }: Run, session: bigint | undefined): void {
  const open = isServing ? servers.sessions().find(({ id }) => id === session) : undefined;
  if (open !== undefined) servers.expireSession(open.id);
}

/** Kills the leader for a failover, and all members for an outage. A standalone server restarts in both cases. */
async function killServers(run: Run, kind: 'failover' | 'outage', ms: number): Promise<void> {
  const { servers } = run;
  if (!run.isServing) return;
  run.isServing = false;
  for (const actor of run.actors) actor.events.add(kind);
  const members = 'members' in servers ? servers.members : [];
  const victims =
    'members' in servers ? members.filter(({ role }) => kind === 'outage' || role === 'leading') : [servers];
  run.record.log(`${victims.length} of ${members.length || 1} servers are down for ${ms} ms`);
  await Promise.all(victims.map((server) => server.kill()));
  await run.clock.sleep(ms);
  await Promise.all(victims.map((server) => server.start()));
  while (!members.every(({ isServing }) => isServing)) await run.clock.sleep(50);
  run.isServing = true;
}
