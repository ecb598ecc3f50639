// Facts about processes and the machine from /proc, so the benchmarks need Linux. The kernel reports CPU time in
// hundredths of a second on every platform that Node supports.

import { readFileSync, readdirSync } from 'node:fs';
import { hasCode } from '../../tests/harness/errors.ts';

const ticksPerSecond = 100;
const kilobyte = 1024;

/** Fields of /proc/PID/stat after the command, which may itself hold spaces and brackets. */
function statFields(pid: number | string): string[] {
  const text = readFileSync(`/proc/${pid}/stat`, 'utf8');
  return text.slice(text.lastIndexOf(')') + 2).split(' ');
}

function ticksOf(pid: number | string): number {
  const fields = statFields(pid);
  return Number(fields[11]) + Number(fields[12]);
}

/** User and system CPU seconds that the processes have used so far, all threads included. */
export function cpuSeconds(pids: readonly number[]): number {
  return pids.reduce((ticks, pid) => ticks + ticksOf(pid), 0) / ticksPerSecond;
}

/** CPU seconds of each thread whose name matches, by thread id. */
export function threadSeconds(pids: readonly number[], name = /./): Map<string, number> {
  const seconds = new Map<string, number>();
  for (const pid of pids) {
    for (const thread of readdirSync(`/proc/${pid}/task`)) {
      const task = `${pid}/task/${thread}`;
      try {
        if (name.test(readFileSync(`/proc/${task}/comm`, 'utf8'))) seconds.set(thread, ticksOf(task) / ticksPerSecond);
      } catch (error) {
        if (!isGone(error)) throw error;
      }
    }
  }
  return seconds;
}

/** CPU seconds of the JVM's JIT compiler threads; 0 for other processes. */
export const compilerSeconds = (pids: readonly number[]): number =>
  [...threadSeconds(pids, /^C[12] Compiler/).values()].reduce((sum, seconds) => sum + seconds, 0);

/** CPU seconds of the main threads. */
export const mainThreadSeconds = (pids: readonly number[]): number =>
  pids.reduce((ticks, pid) => ticks + ticksOf(`${pid}/task/${pid}`), 0) / ticksPerSecond;

/** Resident memory of the processes together. */
export function residentBytes(pids: readonly number[]): number {
  let bytes = 0;
  for (const pid of pids) {
    const line = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
    bytes += Number(line?.[1] ?? 0) * kilobyte;
  }
  return bytes;
}

/** The hard limit on open files. Node and Java raise their soft limit to it. */
export function openFilesMax(): number {
  return Number(/^Max open files\s+\S+\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1] ?? Infinity);
}

/** The process and its descendants: a server may be started through a wrapper. */
export function processTree(root: number): number[] {
  const parents = new Map<number, number>();
  for (const entry of readdirSync('/proc')) {
    const pid = Number(entry);
    if (!Number.isInteger(pid)) continue;
    try {
      parents.set(pid, Number(statFields(pid)[1]));
    } catch (error) {
      // The process may have exited since the listing.
      if (!isGone(error)) throw error;
    }
  }
  const tree = [root];
  for (const pid of tree) for (const [child, parent] of parents) if (parent === pid) tree.push(child);
  return tree;
}

const isGone = (error: unknown): boolean => hasCode(error, 'ENOENT') || hasCode(error, 'ESRCH');

export interface MachineTime {
  /** Non-idle CPU seconds, summed over all cores. */
  readonly busy: number;
  /** CPU seconds stolen by the hypervisor. */
  readonly steal: number;
}

export function machineTime(): MachineTime {
  const line = readFileSync('/proc/stat', 'utf8').split('\n', 1)[0] ?? '';
  const [user = 0, nice = 0, system = 0, , , irq = 0, softirq = 0, steal = 0] = line
    .trim()
    .split(/\s+/)
    .slice(1)
    .map(Number);
  return { busy: (user + nice + system + irq + softirq) / ticksPerSecond, steal: steal / ticksPerSecond };
}
