// Findings of `corral doctor`: how far back snapshots and logs reach, disk space, and sequence counters close to overflow.

import type { Stat } from '@corral/client';
import { counted } from '@corral/protocol';
import type { LiveFacts, findings } from '@corral/server/cluster';

type Finding = ReturnType<typeof findings>[number];

const sequenceWarningPercent = 80;

/** Warns if a node's sequence counter nears overflow. Stat.cversion also counts deletes, so it wraps around earlier. */
export const sequenceFindings = (
  path: string,
  { cversion, numChildren }: Pick<Stat, 'cversion' | 'numChildren'>,
): Finding[] => sequenceWarning(path, Math.floor((100 * ((cversion + numChildren) >>> 0)) / 2 ** 32));

function sequenceWarning(node: string, percent: number): Finding[] {
  if (percent < sequenceWarningPercent) return [];
  const text = `the sequence counter of ${node} has used ${percent} % of its range`;
  const advice =
    'delete and recreate the node while it is empty and unused: the counter stops at 2147483647, and sequential creates then repeat that number or fail';
  return [{ level: 'warning', text, advice }];
}

/** `sequences`: sequence overflow warnings from a tree walk. The servers' metric covers nodes that the walk missed. */
export function limitFindings(metrics: LiveFacts['metrics'], sequences: readonly Finding[] = []): Finding[] {
  const valuesOf = (name: string): number[] =>
    [...(metrics?.values() ?? [])].map((values) => values[name] ?? NaN).filter(Number.isFinite);
  const warnings =
    sequences.length > 0 ? sequences : sequenceWarning('a node', Math.max(...valuesOf('sequence_used_percent')));
  const reaches = valuesOf('history_reach_seconds');
  if (reaches.length === 0) return [...warnings];
  const [longest, shortest] = [ageText(Math.max(...reaches)), ageText(Math.min(...reaches))];
  const text = `the history reaches back ${longest}${shortest === longest ? '' : `, on one server only ${shortest}`}`;
  return [{ level: 'ok', text }, ...warnings];
}

const mib = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`;

export function diskFindings(metrics: LiveFacts['metrics']): Finding[] {
  const found: Finding[] = [];
  for (const [server, values] of metrics ?? []) {
    const { disk_used_percent: percent = 0, disk_free_bytes: free = 0, set_aside_bytes: aside = 0 } = values;
    if (values.disk_space_low === 1)
      found.push({
        level: 'warning',
        text: `disk space is low on ${server}: its volume is ${percent} % full, with ${mib(free)} free`,
        advice:
          'a full disk halts the server: enlarge the volume, delete other files, or check the autopurge.* settings',
      });
    if (aside > 0)
      found.push({ level: 'ok', text: `${server} has ${mib(aside)} of set-aside data; doctor --data-dir lists it` });
  }
  return found;
}

function ageText(seconds: number): string {
  if (seconds < 60) return 'less than a minute';
  return seconds < 7200 ? counted(Math.floor(seconds / 60), 'minute') : counted(Math.floor(seconds / 3600), 'hour');
}
