// Inspects other processes: through /proc on Linux, and with ps on macOS.

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { hasCode, isWindows } from './system.ts';

interface ProcessInfo {
  /** The command line. Without /proc, an argument with spaces counts as several. */
  readonly words: readonly string[];
  /** In Unix milliseconds. */
  readonly startedAt: number;
}

/** Unit of start times in /proc, on every machine that Node supports. */
const ticksPerSecond = 100;

/** Wine shows the /proc of its host, whose process ids are not those of Windows. */
const hasProc = (): boolean => !isWindows() && existsSync('/proc/self/stat');

/** The fields of /proc/PID/stat from the state on; none if it is missing. The name before them may contain anything. */
function statusOf(pid: number | 'self'): string[] {
  if (!hasProc()) return [];
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  } catch {
    return [];
  }
}

/** Process start time in clock ticks since boot; empty without /proc. */
export const startTicksOf = (pid: number | 'self'): string => statusOf(pid).at(19) ?? '';

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
  } catch (error) {
    if (!hasCode(error, 'EPERM')) return false;
  }
  // A zombie has exited, but stays listed until its parent reaps it.
  return !hasProc() || (statusOf(pid).at(0) ?? 'Z') !== 'Z';
}

/** `parent` is an earlier value of `process.ppid`, which never changes on Windows. */
export const hasLostParent = (parent: number): boolean => (isWindows() ? !isAlive(parent) : process.ppid !== parent);

/** Undefined if there is no such process, or no way to inspect it. */
export function describeProcess(pid: number): ProcessInfo | undefined {
  if (!hasProc()) return describeWithPs(pid);
  try {
    const words = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
    const boot = Number(/^btime (\d+)$/m.exec(readFileSync('/proc/stat', 'utf8'))?.[1]);
    return { words, startedAt: (boot + Number(startTicksOf(pid)) / ticksPerSecond) * 1000 };
  } catch (error) {
    if (hasCode(error, 'ENOENT')) return undefined;
    throw error;
  }
}

function describeWithPs(pid: number): ProcessInfo | undefined {
  const ps = spawnSync('/bin/ps', ['-ww', '-o', 'etime=', '-o', 'args=', '-p', String(pid)], { encoding: 'utf8' });
  if (ps.status !== 0) return undefined;
  const [elapsed, ...words] = ps.stdout.trim().split(/\s+/);
  const [seconds, minutes, hours = 0, days = 0] = elapsed.split(/[-:]/).map(Number).reverse();
  return { words, startedAt: Date.now() - (((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000 };
}
