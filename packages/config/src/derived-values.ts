// The values that follow from other settings, or from the memory.

import { resolve } from 'node:path';
import { adminAcceptsClients } from './check-security.ts';
import type { Draft, Values } from './draft.ts';
import { memoryLimits, memorySettings } from './memory-limits.ts';
import { derived } from './settings.ts';
import type { Collected, LoadInput } from './sources.ts';

/** Fills in settings derived from other settings, and defaults that differ with and without a configuration file. */
export function deriveValues(
  draft: Draft,
  collected: Collected,
  { cwd, memory }: Pick<LoadInput, 'cwd' | 'memory'>,
): void {
  const { values, sources } = draft;
  const limits = memoryLimits(values.juteMaxBuffer, memory);
  for (const name of memorySettings) if (sources[name] === 'default') values[name] = limits[name];
  if (sources.multiReadBytesMax === 'default')
    values.multiReadBytesMax = Math.max(values.multiReadBytesMax, 4 * values.juteMaxBuffer);
  deriveTimeouts(values);
  if (values.juteMaxBufferExtra === derived) values.juteMaxBufferExtra = Math.max(1024, values.juteMaxBuffer);
  if (collected.configFile !== undefined && sources.dataDir === 'default') {
    draft.problems.push(`${collected.configFile}: dataDir: required`);
  }
  // As in ZooKeeper 3.10, -1 disables the HTTP metrics port.
  if (values.metricsHttpsPort !== undefined && sources.metricsPort === 'default') values.metricsPort = -1;
  // The setting itself opens the port, so that a release which ignores it leaves the port closed.
  if (adminAcceptsClients(values) && sources.adminAddress === 'default')
    values.adminAddress = values.isIpv4Only ? '0.0.0.0' : '::';
  values.dataDir = resolve(cwd, values.dataDir);
  values.dataLogDir = values.dataLogDir === '' ? values.dataDir : resolve(cwd, values.dataLogDir);
}

export function deriveTimeouts(values: Values): void {
  if (values.minSessionTimeoutMs === derived) values.minSessionTimeoutMs = 2 * values.tickTimeMs;
  if (values.maxSessionTimeoutMs === derived) values.maxSessionTimeoutMs = 20 * values.tickTimeMs;
}
