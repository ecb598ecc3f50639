// Servers with budgets, and clients that exceed them.

import { opcodes, xids } from '@corral/protocol';
import type { ReplicaOptions } from '../contract/options.ts';
import type { Budgets } from '../limits/tenant-budgets.ts';
import { MemoryReplica } from './memory-replica.ts';
import { encodeRequest, frameOf } from './test-client.ts';
import type { TestClient } from './test-client.ts';

export const throttleOf = (budgets: Partial<Budgets>) => ({ budgets: { perAddress: 0, perIdentity: 0, ...budgets } });

export const worldOf = (budgets: Partial<Budgets>, options: Partial<ReplicaOptions> = {}) =>
  new MemoryReplica({ ...options, throttle: throttleOf(budgets) });

export const tune = (world: MemoryReplica, budgets: Partial<Budgets>) =>
  world.step({ kind: 'tune', tuning: { ...world.replica.inspect().options, throttle: throttleOf(budgets) } });

export const read = { path: '/', watch: false };
export const reads = [opcodes.getData, encodeRequest('getData', read)] as const;
export const writes = (bytes: number) =>
  [opcodes.setData, encodeRequest('setData', { path: '/', data: new Uint8Array(bytes), version: -1 })] as const;

export const ping = (client: TestClient): void => void client.submit('ping', undefined as never, xids.ping);

/** Sends requests with the xids 1 to `count`, in the pieces in which a socket would deliver them. */
export function flood(client: TestClient, count: number, ...kinds: (readonly [number, Uint8Array])[]): void {
  const frames = Array.from({ length: count }, (_, i) => frameOf(i + 1, ...kinds[i % kinds.length]));
  const all = new Uint8Array(frames.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const frame of frames) all.set(frame, (at += frame.length) - frame.length);
  for (at = 0; at < all.length; at += 65536) client.send(all.subarray(at, at + 65536));
}

const pingMs = 500;

/** The number of requests that are answered for each client in the next `ms`. The clients ping meanwhile. */
export function served(
  world: { pass(ms: number): void; settle(): void },
  ms: number,
  ...clients: TestClient[]
): number[] {
  world.settle();
  for (let left = ms; left > 0; left -= pingMs) {
    world.pass(Math.min(left, pingMs));
    clients.forEach(ping);
    world.settle();
  }
  return clients.map((client) => client.replies().filter(({ xid }) => xid !== xids.ping).length);
}
