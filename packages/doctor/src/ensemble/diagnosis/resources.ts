// Checks disks, the history, large nodes, sequence counters, and the limits that have refused clients.

import { byteText, counted } from '@corral/protocol';
import { fromEach, hasMetrics, metricsWith, notRun, note, treeLimits, warning } from './facts.ts';
import type { Finding, LiveFacts, Values } from './facts.ts';

/** The thresholds of the alerts CorralSlowDisk, CorralFileDescriptors and CorralBackupStale. */
const limits = { fsyncMs: 100, descriptors: 0.8, backupSeconds: 26 * 3600 };

const mib = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`;

export function disks(facts: LiveFacts): Finding[] {
  const { known, unchecked } = metricsWith(facts, 'disk_space_low');
  const found: Finding[] = [];
  for (const [address, values] of known) {
    const { disk_used_percent: percent = 0, disk_free_bytes: free = 0, set_aside_bytes: aside = 0 } = values;
    if (values['disk_space_low'] === 1)
      found.push({
        level: 'warning',
        text: `disk space is low on ${address}: its volume is ${percent} % full, with ${mib(free)} free`,
        advice:
          'a full disk halts the server: enlarge the volume, delete other files, or check the autopurge.* settings',
        kind: 'diskLow',
        values: { address, percent, free: mib(free) },
      });
    const text = `${address} has ${mib(aside)} of set-aside data; doctor --data-dir lists it`;
    if (aside > 0) found.push(note({ text, kind: 'setAside', values: { address, size: mib(aside) } }));
    // A slow follower delays no write while the others are fast, so no latency shows it.
    const { last = 0, median = 0 } = facts.reports.get(address)?.selfCheck?.fsync_ms ?? {};
    const ms = Math.round(last);
    if (ms > limits.fsyncMs && median > limits.fsyncMs / 2)
      found.push(
        note({
          text: `an fsync takes ${ms} ms on ${address}`,
          advice: 'put dataLogDir on a dedicated disk',
          kind: 'slowDisk',
          values: { address, ms },
        }),
      );
  }
  return [...found, ...unchecked];
}

function ageText(seconds: number): string {
  if (seconds < 60) return 'less than a minute';
  return seconds < 7200 ? counted(Math.floor(seconds / 60), 'minute') : counted(Math.floor(seconds / 3600), 'hour');
}

const valuesOf = (known: readonly (readonly [string, Values])[], name: string): number[] =>
  known.map(([, values]) => values[name] ?? NaN).filter(Number.isFinite);

export function history(facts: LiveFacts): Finding[] {
  const { known, unchecked } = metricsWith(facts, 'history_reach_seconds');
  const reaches = valuesOf(known, 'history_reach_seconds');
  if (reaches.length === 0) return unchecked;
  const [longest, shortest] = [ageText(Math.max(...reaches)), ageText(Math.min(...reaches))];
  const text = `the history reaches back ${longest}${shortest === longest ? '' : `, on one server only ${shortest}`}`;
  const found: Finding[] = [
    { level: 'ok', text, kind: 'reach', values: { minutes: Math.floor(Math.max(...reaches) / 60) } },
  ];
  const age = Date.now() / 1000 - Math.max(...valuesOf(known, 'backup_last_success_timestamp_seconds'));
  if (age > limits.backupSeconds && age < Infinity) {
    const hours = Math.floor(age / 3600);
    const advice = 'if backups are scheduled, run corral backup run by hand to see why they fail';
    found.push(
      note({
        text: `the last backup succeeded ${hours} hours ago`,
        advice,
        commands: ['backup run'],
        kind: 'staleBackup',
        values: { hours },
      }),
    );
  }
  return [...found, ...unchecked];
}

/** The used share of a node's sequence counter. Stat.cversion also counts deletes, so it wraps around earlier. */
export const sequencePercent = ({
  cversion,
  numChildren,
}: {
  readonly cversion: number;
  readonly numChildren: number;
}): number => Math.floor((100 * ((cversion + numChildren) >>> 0)) / 2 ** 32);

/** The walk names the node. The servers' metric covers the nodes that it missed. */
export function sequences(facts: LiveFacts): Finding[] {
  const { known, unchecked } = metricsWith(facts, 'sequence_used_percent');
  const { counters, complete = false } = facts.tree ?? {};
  const highest = { path: null, percent: Math.max(...valuesOf(known, 'sequence_used_percent')) };
  const found = (counters?.length ? counters : [highest])
    .filter(({ percent }) => percent >= treeLimits.sequencePercent)
    .map(({ path, percent }) =>
      warning({
        text: `the sequence counter of ${path ?? 'a node'} has used ${percent} % of its range`,
        advice:
          'delete and recreate the node while it is empty and unused: the counter stops at 2147483647, and sequential creates then repeat that number or fail',
        kind: 'sequence',
        values: { path, percent },
      }),
    );
  // All members have the same tree, so one source is enough.
  return known.length > 0 || (counters !== undefined && complete) ? found : [...found, ...unchecked];
}

export function crowds({ tree }: LiveFacts): Finding[] {
  if (tree === undefined) return [notRun('only corral doctor and a member’s console walk the tree')];
  if (tree === null) return [notRun('there is no session')];
  if (tree.nodes === 0) return [notRun('this identity may not read the tree')];
  const crowded = tree.crowded.map(({ path, children }) =>
    warning({
      text: `${path} has ${children} children`,
      advice: 'spread them over several parents: listing them can take a megabyte or more',
      kind: 'crowded',
      values: { path, children },
    }),
  );
  const heavy = tree.heavy.map(({ path, bytes }) =>
    warning({
      text: `${path} holds ${byteText(bytes)}`,
      advice: 'store large values elsewhere, and only a reference in the znode',
      kind: 'heavy',
      values: { path, size: byteText(bytes) },
    }),
  );
  if (crowded.length + heavy.length > 0) return [...crowded, ...heavy];
  const text = `${tree.nodes} nodes checked${tree.complete ? '' : ', not all'}: none too large`;
  return [{ level: 'ok', text, kind: tree.complete ? 'small' : 'smallSoFar', values: { nodes: tree.nodes } }];
}

/** Counters of what a server has refused. They do not say when, so they are notes. */
const refusalCounters = {
  connection_rejected: 'connections beyond maxClientCnxns, maxCnxns or the connection throttle',
  unsuccessful_handshake: 'TLS or SASL handshakes',
  auth_failed_count: 'logins',
  large_requests_rejected: 'requests beyond jute.maxbuffer or the limit on large requests',
  throttled_ops: 'requests beyond a budget.* limit, or that waited too long',
  budget_delay_count: 'requests for a while, because of a budget.* limit',
  watches_refused: 'watches beyond a limit',
  quota_exceeded_error_per_namespace: 'writes beyond a hard quota',
};

export function refusals(facts: LiveFacts): Finding[] {
  const { known, unchecked } = fromEach(facts, 'mntr', (report) => (hasMetrics(report) ? report.metrics : undefined));
  const found = known.flatMap(([address, values]) => [
    ...descriptors(address, values),
    ...Object.entries(refusalCounters).flatMap(([counter, reason]) => {
      // A keyed counter has its key before the name, or in a label.
      const own = Object.entries(values).filter(([name]) => name.replace(/\{.*/, '').endsWith(counter));
      const count = own.reduce((sum, [, value = 0]) => sum + value, 0);
      if (!(count > 0)) return [];
      const text = `${address} has refused ${reason}: ${count} since its start`;
      return note({ text, kind: 'refused', values: { address, reason, count } });
    }),
  ]);
  return [...found, ...unchecked];
}

function descriptors(address: string, values: Values): Finding[] {
  const { open_file_descriptor_count: open = 0, max_file_descriptor_count: limit = 0 } = values;
  if (limit <= 0 || open <= limits.descriptors * limit) return [];
  const text = `${address} has opened ${open} of the ${limit} files and sockets that it may`;
  const advice = 'raise LimitNOFILE or ulimit -n, or look for a client that leaks connections';
  return [warning({ text, advice, kind: 'descriptors', values: { address, open, limit } })];
}
