// Measures an election with the default timeouts, while a majority stays fully connected and other links fail.

import { uniformScheduler } from '../base/scheduler.ts';
import { Cluster } from '../cluster/cluster.ts';
import { plainKnobs } from '../knobs/knobs.ts';
import { memberKindWith } from '../machine/member-machine.ts';
import type { NetPort } from '../network/pipe.ts';

const kind = memberKindWith({ electionMinMs: 200, electionMaxMs: 60_000, electionFinalizeMs: 200 });
const defaultTimeouts = { tickMs: 2000, initLimitMs: 20_000, syncLimitMs: 10_000 } as const;
const observedMs = 70_000;

/** An ensemble that serves. */
export function servingEnsemble(voters: number, seed: number, note?: (line: string) => void): Cluster {
  const cluster = new Cluster({
    kind,
    seed,
    knobs: { ...plainKnobs, ...defaultTimeouts, voters },
    scheduler: (random) => uniformScheduler(random, random.pick([1, 5, 10])),
    ...(note && { note }),
  });
  cluster.startAll();
  if (!cluster.runUntil(() => cluster.isConverged, observedMs)) throw new Error(`seed ${seed}: no first leader`);
  cluster.run(cluster.random.stream('calm').between(3000, 5000));
  return cluster;
}

/** Breaks the connections from one server to one port of another. `swallow` is a proxy that forwards nothing. */
function breakPort(cluster: Cluster, from: number, to: number, port: NetPort, how: 'drop' | 'reset' | 'swallow'): void {
  const { network, queue } = cluster;
  const strike = (): void => {
    for (const connection of network.connections.values()) {
      if (connection.dialer !== from || connection.acceptor !== to || connection.port !== port) continue;
      if (how === 'reset') network.resetConnection(connection);
      else
        for (const pipe of [connection.toAcceptor, connection.toDialer])
          Object.defineProperty(pipe, 'hasWork', { value: false });
    }
  };
  strike();
  if (how === 'swallow') return void cluster.hooks.push(strike);
  const dial = network.dial.bind(network);
  network.dial = (dialer, acceptor, dialed, end, failed): void => {
    if (dialer !== from || acceptor !== to || dialed !== port) dial(dialer, acceptor, dialed, end, failed);
    else queue.after(how === 'reset' ? 1 : 5000, () => failed(how));
  };
}

/** Breaks random links outside a random majority, which never includes the leader. Returns that majority. */
export function breakRandomLinks(cluster: Cluster): number[] {
  const random = cluster.random.stream('links');
  const { voters, leaders, network } = cluster;
  const majority = random.shuffle(voters.filter((sid) => sid !== leaders[0].sid)).slice(0, (voters.length >> 1) + 1);
  const percent = random.pick([30, 60, 90]);
  const targets = random.shuffle(['link', 'quorum', 'election'] as const).slice(random.below(3));
  for (const from of voters)
    for (const to of voters) {
      if (from === to || (majority.includes(from) && majority.includes(to)) || !random.chance(percent)) continue;
      const target = random.pick(targets);
      cluster.note(`${target} from ${from} to ${to} fails`);
      if (target === 'link') network.cut(from, to);
      else breakPort(cluster, from, to, target, random.pick(['drop', 'reset', 'swallow'] as const));
    }
  if (random.chance(25)) leaders[0].kill();
  return majority;
}

export interface Outage {
  /** Time from the fault until the final leader serves: 0 if the leader stays, and Infinity if there is none. */
  readonly totalMs: number;
  /** The part of it after all of the majority have left the old leader. */
  readonly electionMs: number;
}

export function measureOutage(cluster: Cluster, majority: readonly number[]): Outage {
  const { queue, auditor } = cluster;
  const start = queue.now;
  const unaware = new Set(majority);
  let epochs = auditor.ghost.established.size;
  let noticedAt = start;
  let servedAt = start;
  cluster.hooks.push(() => {
    for (const sid of unaware)
      if (cluster.node(sid).process?.machine?.isServing !== true && unaware.delete(sid)) noticedAt = queue.now;
    if (auditor.ghost.established.size > epochs) servedAt = queue.now;
    epochs = auditor.ghost.established.size;
  });
  const isStable = (): boolean => queue.now - servedAt > defaultTimeouts.initLimitMs && cluster.leaders.length > 0;
  cluster.runUntil(isStable, observedMs);
  if (cluster.violation !== undefined) throw new Error(cluster.violation.message);
  if (cluster.leaders.length === 0) servedAt = Infinity;
  return { totalMs: servedAt - start, electionMs: Math.max(0, servedAt - noticedAt) };
}
