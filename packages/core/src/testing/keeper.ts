// Shorthands for the tests of ClickHouse Keeper's extensions.

import { opcodes } from '@corral/protocol';
import type { Stat } from '@corral/protocol';
import type { ReplicaOptions } from '../contract/options.ts';
import { MemoryReplica } from './memory-replica.ts';
import { multiBody, multiResults } from './multi.ts';
import type { Part } from './multi.ts';
import { open } from './test-client.ts';
import type { TestClient } from './test-client.ts';

/** A server with ClickHouse Keeper's extensions, and a client that has created `paths`. */
export function keeperServer(
  paths: readonly string[] = [],
  options: Partial<ReplicaOptions> = {},
): { world: MemoryReplica; client: TestClient } {
  const world = new MemoryReplica({ keeperExtensions: true, ...options });
  const client = world.connect();
  for (const path of paths) client.create(path);
  return { world, client };
}

export const ifMissing = (path: string, flags = 0): Part => [
  'createIfNotExists',
  { path, data: null, acl: open, flags },
];
export const removeAll = (path: string, limit = -1): Part => ['removeRecursive', { path, limit }];
export const tryRemove = (path: string, version = -1): Part => ['tryRemove', { path, version }];
export const isMissing = (path: string, version = -1): Part => ['checkNotExists', { path, version }];
export const hasStat = (path: string, stat: Stat): Part => ['checkStat', { path, version: -1, stat }];

/** Sends one operation, and returns its error code. */
export const alone = (client: TestClient, [op, request]: Part): number => client.call(op, request).err;

/** Sends a multi, and returns the error code of each operation. */
export const together = (client: TestClient, ...parts: Part[]): number[] =>
  multiResults(client.callRaw(opcodes.multi, multiBody(parts))).map(({ err }) => err);

export const hexOf = (bytes: Uint8Array | null): string =>
  Array.from(bytes ?? [], (byte) => byte.toString(16).padStart(2, '0')).join('');
export const fromHex = (hex: string): Uint8Array =>
  Uint8Array.from(hex.match(/\w\w/g) ?? [], (pair) => parseInt(pair, 16));
