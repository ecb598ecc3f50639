// The memory that this process may use. Node's `process.constrainedMemory()` misses the limits of parent cgroups, as of
// a systemd slice, and takes a soft limit for a hard one.

import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';

/** Returns '' for a file that cannot be read. */
type Read = (file: string) => string;

function readOrEmpty(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}

/** A container may see its own cgroup as the root, so the root counts too. */
function withParents(cgroup: string | undefined): string[] {
  const names = cgroup?.replace(/\/$/, '').split('/') ?? [];
  return names.map((_, at) => names.slice(0, at + 1).join('/'));
}

const v2Directories = (cgroups: string): string[] =>
  withParents(/^0::(.*)/m.exec(cgroups)?.[1]).map((path) => `/sys/fs/cgroup${path}`);

/** Skips `max`, and limits that are missing. */
const lowest = (limits: readonly (string | number | undefined)[]): number =>
  Math.min(...limits.map(Number).filter((bytes) => bytes > 0));

/** V8's code range is a multiple of this size. */
const codeRangeUnit = 64 << 20;

/** RLIMIT_DATA counts all writable mappings. From Node 24 on they include a code range of 512 MiB, which data cannot use. */
export function dataLimit(read: Read = readOrEmpty): number {
  const limit = /^Max data size +(\d+)/m.exec(read('/proc/self/limits'))?.[1];
  if (limit === undefined) return Infinity;
  let codeBytes = 0;
  for (const [, from, to] of read('/proc/self/maps').matchAll(/^(\w+)-(\w+) rwxp/gm))
    codeBytes += parseInt(to, 16) - parseInt(from, 16);
  return Number(limit) - Math.round(codeBytes / codeRangeUnit) * codeRangeUnit;
}

/** The lowest of physical memory, the hard limits of the cgroup and its parents, and RLIMIT_DATA, in bytes. */
export function hardMemoryLimit(
  read: Read = readOrEmpty,
  physicalBytes: number = totalmem(),
  nodeBytes: number = process.constrainedMemory(),
): number {
  const cgroups = read('/proc/self/cgroup');
  const v2 = v2Directories(cgroups);
  const v1 = withParents(/^\d+:[^:]*\bmemory\b[^:]*:(.*)/m.exec(cgroups)?.[1]).map(
    (path) => `/sys/fs/cgroup/memory${path}`,
  );
  const soft = [...v2.map((dir) => `${dir}/memory.high`), ...v1.map((dir) => `${dir}/memory.soft_limit_in_bytes`)];
  const limits = [
    // Node may know a limit that these files do not show.
    soft.some((file) => Number(read(file)) === nodeBytes) ? Infinity : nodeBytes,
    physicalBytes,
    ...v2.map((dir) => read(`${dir}/memory.max`)),
    ...v1.map((dir) => read(`${dir}/memory.limit_in_bytes`)),
    // This one includes the parents that a container cannot see.
    ...v1.map((dir) => /^hierarchical_memory_limit (\d+)/m.exec(read(`${dir}/memory.stat`))?.[1]),
    dataLimit(read),
  ];
  return lowest(limits);
}

/** The lowest `memory.high` of the cgroup and its parents, or Infinity. Above it, the kernel throttles the process. */
export const memoryHigh = (read: Read = readOrEmpty): number =>
  lowest(v2Directories(read('/proc/self/cgroup')).map((dir) => read(`${dir}/memory.high`)));

/** True if a buffer could not be allocated. When the JavaScript heap is full, V8 ends the process instead. */
export const isOutOfMemory = (error: unknown): boolean =>
  error instanceof Error && /allocation failed|failed to allocate memory|^ENOMEM/i.test(error.message);
