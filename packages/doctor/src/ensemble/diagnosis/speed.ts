// Checks latencies and clocks.

import { fromEach, notRun, warning } from './facts.ts';
import type { Finding, LiveFacts } from './facts.ts';

const limits = { averageMs: 20, clockMs: 1000, writeMs: 100 };

/** The share of a delay from which an fsync is named as its likely cause. */
const diskShare = 0.25;

/** A write waits for disks and for round trips, which look the same to a client. The time of an fsync tells them apart. */
function delayAdvice(ms: number, { status, reports }: LiveFacts): string {
  const voters = status.members.filter(({ type }) => type !== 'observer');
  const times = voters.flatMap(({ address }) => {
    const fsync = reports.get(address)?.selfCheck?.fsync_ms;
    return fsync === undefined ? [] : { address, ms: Math.round(Math.max(fsync.median, fsync.last)) };
  });
  const slow = times.filter((one) => one.ms >= diskShare * ms);
  if (slow.length > 0)
    return `an fsync takes ${slow.map((one) => `${one.ms} ms on ${one.address}`).join(', ')}: put dataLogDir on a dedicated disk`;
  return times.length > 0 && times.length === voters.length
    ? 'the disks are fast: the time goes to the network, as between sites, or to overload: corral top'
    : 'check the network between the members, the load (corral top) and the time of an fsync';
}

/** The average of `srvr` counts from the start, so it would hide a slow server, and blame one that has recovered. */
export function latency(facts: LiveFacts): Finding[] {
  const { known, unchecked } = fromEach(facts, 'vote', ({ selfCheck }) => selfCheck?.latency_ms);
  const found = known.flatMap(([address, latencyMs]) => {
    if (latencyMs <= limits.averageMs) return [];
    const ms = Math.round(latencyMs);
    const text = `${address} has an average latency of ${ms} ms`;
    return warning({ text, advice: delayAdvice(ms, facts), commands: ['top'], kind: 'slow', values: { address, ms } });
  });
  return [...found, ...unchecked];
}

export function writes(facts: LiveFacts): Finding[] {
  const { write } = facts;
  if (write === undefined) return [notRun('only corral doctor makes a test write')];
  if (write === 'no session') return [notRun('there is no session')];
  if (write === 'tree full') return [notRun('the tree or a quota is full')];
  if (write === 'refused') {
    const advice = 'the test needs create permission on /: pass --auth';
    return [{ level: 'warning', outcome: 'unchecked', text: 'the test write was refused', advice }];
  }
  const text = `a write takes ${write} ms`;
  return [
    write <= limits.writeMs
      ? { level: 'ok', text }
      : { level: 'warning', text, advice: delayAdvice(write, facts), commands: ['top'] },
  ];
}

export const clock = (facts: LiveFacts): Finding[] => [...ownClock(facts), ...memberClocks(facts)];

function ownClock({ clockAheadMs }: LiveFacts): Finding[] {
  if (clockAheadMs === undefined || Math.abs(clockAheadMs) < limits.clockMs) return [];
  const text = `the clock of this machine is ${Math.abs(clockAheadMs) / 1000} s ${clockAheadMs > 0 ? 'ahead of' : 'behind'} the leader’s`;
  return [{ level: 'warning', text, advice: 'node ages shown here are off by that much: synchronize the clocks' }];
}

/** Reports only a difference that the time of the queries cannot explain. */
function memberClocks(facts: LiveFacts): Finding[] {
  if (facts.status.members.length < 2 && facts.clockAheadMs !== undefined) return [];
  const { known, unchecked } = fromEach(facts, 'vote', ({ aheadMs }) => aheadMs);
  if (known.length < 2) return unchecked;
  const [ahead, [least]] = known.reduce((best, one) => (one[1][0] > best[1][0] ? one : best));
  const [behind, [, most]] = known.reduce((best, one) => (one[1][1] < best[1][1] ? one : best));
  if (least - most < limits.clockMs) return unchecked;
  const seconds = Math.round((least - most) / 1000);
  const text = `the clock of ${ahead} is ${seconds} s ahead of that of ${behind}`;
  const advice = 'the times of nodes, TTLs and the history jump when the leader changes: synchronize the clocks';
  return [warning({ text, advice, kind: 'clocks', values: { ahead, behind, seconds } }), ...unchecked];
}
