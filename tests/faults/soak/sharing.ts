// Use of shared resources by the contenders: permits of a semaphore, a read/write lock, a counter, and configuration.
// Holders prove their hold with guarded writes: its node existed at the time of the transaction.

import { setTimeout as sleep } from 'node:timers/promises';
import { ZkError, json } from '@corral/client';
import type { Client } from '@corral/client';
import { openConfig, counter, rwLock, semaphore } from '@corral/recipes';
import type { Hold } from '@corral/recipes';
import type { Seen, Report } from './messages.ts';

export const paths = {
  semaphore: '/soak/semaphore',
  rwLock: '/soak/rw',
  counter: '/soak/counter',
  config: '/soak/config',
};
/** Nodes that are written under guard; they are there from the beginning. */
export const proofs = ['lock', 'election', 'semaphore', 'rw', 'barrier'].map((of) => `/soak/${of}-value`);
export const permits = 4;
/** The shared configuration. Every change increments `n`, and the final one sets `isLast`. */
export interface Shared {
  readonly n: number;
  readonly isLast: boolean;
}
export const settings = json<Shared>();
const seed: Shared = { n: 0, isLast: false };
const finalConfigTimeoutMs = 30_000;

/** Something that is held: it has a signal and guards writes. */
export type Held = Pick<Hold, 'signal' | 'guard'>;

/** Makes a guarded write to a permanent node, and returns its zxid. */
export async function write(zk: Client, path: string, held: Held, value: unknown): Promise<bigint> {
  const { signal } = held;
  const [{ mzxid }] = await held.guard(zk.multi().set(path, String(value))).commit({ signal });
  return mzxid;
}

/** Makes two guarded writes, and reports their zxids. If the second fails, it still reports the first. */
async function prove(
  zk: Client,
  path: string,
  held: Hold,
  reportHold: (from: bigint, to: bigint) => void,
): Promise<void> {
  const zxids: bigint[] = [];
  try {
    zxids.push(await write(zk, path, held, held.token));
    await sleep(Math.random() * 30);
    zxids.push(await write(zk, path, held, held.token));
  } finally {
    if (zxids.length > 0) reportHold(zxids[0], zxids.at(-1)!);
  }
}

export async function takePermits(zk: Client, report: Report, signal: AbortSignal): Promise<void> {
  const count = 1 + Math.floor(Math.random() * 2);
  const held = await semaphore(zk, paths.semaphore, { permits }).acquire({ permits: count, signal });
  try {
    // Some long holds, so that holders overlap on a slow machine too.
    if (Math.random() < 0.3) await sleep(1000);
    // A permit is held from the transaction that creates its node.
    await prove(zk, '/soak/semaphore-value', held, (_, to) => {
      report({ kind: 'stay', of: 'semaphore', weight: count, from: held.token, to });
    });
  } finally {
    await held.release();
  }
}

export async function readOrWrite(zk: Client, report: Report, signal: AbortSignal): Promise<void> {
  const rw = rwLock(zk, paths.rwLock);
  const reportHold = (weight: 'reader' | 'writer') => (from: bigint, to: bigint) =>
    report({ kind: 'stay', of: 'rwLock', weight, from, to });
  const writer = Math.random() < 0.3 ? await rw.acquireWrite({ signal }) : undefined;
  let held: Hold = writer ?? (await rw.acquireRead({ signal }));
  try {
    await prove(zk, '/soak/rw-value', held, reportHold(writer ? 'writer' : 'reader'));
    if (writer && Math.random() < 0.5) {
      held = await writer.downgrade({ signal });
      await prove(zk, '/soak/rw-value', held, reportHold('reader'));
    }
  } finally {
    await held.release();
  }
}

export async function count(zk: Client, report: Report, signal: AbortSignal): Promise<void> {
  await sleep(Math.random() * 500, undefined, { signal });
  try {
    const { after } = await counter(zk, paths.counter).add(1n);
    report({ kind: 'counted', after });
  } catch (error) {
    if (ZkError.is(error) && error.ambiguous) report({ kind: 'count in doubt' });
    throw error;
  }
}

/** Updates the configuration once, after a random delay. */
export async function shareConfig(zk: Client, report: Report, signal: AbortSignal): Promise<void> {
  await sleep(1000 + Math.random() * 9000, undefined, { signal });
  const cfg = await openConfig(zk, paths.config, settings, { seed, signal });
  try {
    await cfg.update(({ n }) => ({ n: n + 1, isLast: false }), { signal });
    report({ kind: 'config changed' });
  } finally {
    await cfg.close();
  }
}

/** Records every configuration up to the final one, which is written after the stop signal. */
export async function followConfig(zk: Client, id: number, report: Report, signal: AbortSignal): Promise<void> {
  const end = new AbortController();
  signal.addEventListener('abort', () =>
    setTimeout(() => end.abort(new Error('the final configuration did not arrive')), finalConfigTimeoutMs).unref(),
  );
  const seen: Seen[] = [];
  const cfg = await openConfig(zk, paths.config, settings, { seed, signal: end.signal });
  try {
    for await (const { n, isLast } of cfg.changes({ signal: end.signal })) {
      seen.push({ n, version: cfg.version, isLast });
      if (isLast) break;
    }
  } finally {
    report({ kind: 'config seen', id, seen });
    await cfg.close();
  }
}
