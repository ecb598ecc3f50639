// The process as `envi`, /commands/environment and /commands/system_properties describe it. The keys are those of the
// Java server, because tools read them by name. The values are the closest equivalents in Node.

import { homedir, hostname, release, tmpdir, type, userInfo } from 'node:os';
import { dirname } from 'node:path';
import { getHeapStatistics } from 'node:v8';
import { settings, valueText } from '@corral/config';
import type { Setting, SettingName } from '@corral/config';
import type { ServerStatus } from './server-status.ts';

/** The keys and values that `envi` reports, in Apache ZooKeeper's order. */
export function environment(facts: Pick<ServerStatus, 'version'>): [string, string][] {
  const heap = getHeapStatistics();
  const megabytes = (bytes: number): string => `${Math.floor(bytes / 1048576)}MB`;
  return [
    ['zookeeper.version', facts.version],
    ['host.name', hostname()],
    ['java.version', process.versions.node],
    ['java.vendor', 'Node.js'],
    ['java.home', dirname(dirname(process.execPath))],
    ['java.class.path', process.argv[1] ?? ''],
    ['java.library.path', ''],
    ['java.io.tmpdir', tmpdir()],
    ['java.compiler', `V8 ${process.versions.v8}`],
    ['os.name', type()],
    ['os.arch', process.arch],
    ['os.version', release()],
    ['user.name', ofUser(() => userInfo().username, String(process.getuid?.() ?? '?'))],
    ['user.home', ofUser(homedir, '?')],
    ['user.dir', process.cwd()],
    ['os.memory.free', megabytes(heap.total_heap_size - heap.used_heap_size)],
    ['os.memory.max', megabytes(heap.heap_size_limit)],
    ['os.memory.total', megabytes(heap.total_heap_size)],
  ];
}

/** Looks up a detail of the OS user, with a fallback: a container's user id may have no name or home directory. */
function ofUser(fact: () => string, otherwise: string): string {
  try {
    return fact();
  } catch (error) {
    if (error instanceof Error && 'code' in error) return otherwise;
    throw error;
  }
}

/** The environment keys and all non-default settings, as sorted system properties. */
export function systemProperties(facts: Pick<ServerStatus, 'version' | 'config'>): [string, string][] {
  const properties = environment(facts).filter(([key]) => !key.startsWith('zookeeper.') && key !== 'host.name');
  for (const [name, row] of Object.entries(settings) as [SettingName, Setting<unknown>][]) {
    if (row.from !== 'property' && row.from !== 'plain') continue;
    const value = facts.config[name];
    if (value === undefined || String(value) === String(row.fallback)) continue;
    properties.push([row.from === 'plain' ? row.key : `zookeeper.${row.key}`, valueText(row, value)]);
  }
  return properties.sort(([left], [right]) => (left < right ? -1 : left > right ? 1 : 0));
}
