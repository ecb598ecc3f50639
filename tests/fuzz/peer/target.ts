// The ensemble that the peer tests run against.

import { once } from 'node:events';
import { networkInterfaces } from 'node:os';
import { Worker } from 'node:worker_threads';
import { expect } from 'vitest';
import type { Ensemble } from '../../harness/ensemble.ts';
import { startEnsemble } from '../../harness/fixtures.ts';
import { program } from '../../harness/places.ts';
import type { Server, Settings } from '../../harness/server.ts';
import { kindUnderTest as kind } from '../../harness/tier.ts';
import type { Behavior, Place } from './behavior.ts';

export function startTarget(settings?: Settings): Promise<Ensemble> {
  expect(Object.keys(networkInterfaces()), 'needs a network namespace: npm test -- tests/fuzz/peer').toEqual(['lo']);
  return startEnsemble(3, {
    kind,
    settings: { 'admin.enableServer': false, ...settings },
  });
}

/** Waits until these members serve, and returns the leader. None may have exited. */
export async function serving(ensemble: Ensemble, members = ensemble.members): Promise<Server> {
  const leader = await ensemble.whole();
  for (const member of members) expect(member.running, member.logTail()).toBe(true);
  return leader;
}

/** Starts a behavior in a worker. Resolves when it has begun, with the promise of its end. */
export async function act({ name }: Behavior, ensemble: Ensemble, actMs: number): Promise<{ end: Promise<void> }> {
  const { members } = ensemble;
  const leader = await ensemble.leader();
  const place: Place = {
    leader: leader.sid,
    followers: ensemble.others(leader).map(({ sid }) => sid),
    port: leader.ports.leader,
    sids: members.map(({ sid }) => sid),
    electionPorts: members.map(({ ports }) => ports.election),
    quorumPorts: members.map(({ ports }) => ports.leader),
  };
  const workerData = { name, place, actMs };
  const worker = new Worker(program('tests/fuzz/peer/hostile-worker.ts'), { workerData, execArgv: [] });
  const end = once(worker, 'exit').then((codes) => expect(codes).toEqual([0]));
  await Promise.race([once(worker, 'message'), end]);
  return { end };
}
