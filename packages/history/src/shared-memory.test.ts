import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { Archive, MemoryPart } from './archive.ts';
import { NoRoomNow, SharedMemory } from './shared-memory.ts';

const total = 64 << 20;
const steps = 10;

class Requests {
  readonly memory: SharedMemory;
  readonly ended: string[] = [];
  starts = 0;
  peak = 0;
  /** What learners and clients leave. */
  room = Infinity;
  hasBacklog = true;
  #bytes = 0;

  constructor(patienceMs?: number) {
    this.memory = new SharedMemory(patienceMs);
  }

  /** Grows to a share of the total, and lets the others run after each step. */
  async run(name: string, share: number, part: MemoryPart = 'nodes', signal?: AbortSignal): Promise<void> {
    await this.memory.request(async (meter) => {
      const room = { bytes: () => this.room, isInUse: () => this.hasBacklog };
      const { onMemory } = meter({ memoryMax: total, heapMax: total, room } as Archive);
      const step = (share * total) / steps;
      let own = 0;
      this.starts++;
      try {
        for (let count = 0; count < steps; count++) {
          onMemory!(own + step, part);
          own += step;
          this.peak = Math.max(this.peak, (this.#bytes += step));
          await setImmediate();
        }
      } finally {
        this.#bytes -= own;
      }
    }, signal);
    this.ended.push(name);
  }

  eight(share: number, part?: MemoryPart): Promise<unknown> {
    return Promise.all(Array.from({ length: 8 }, () => this.run('large', share, part)));
  }
}

it.each(['nodes', 'acls', 'deletes', 'plan'] as const)(
  'eight requests with large %s all end within the total',
  async (part) => {
    const requests = new Requests();
    await requests.eight(0.9, part);
    expect(requests.ended).toHaveLength(8);
    expect(requests.peak).toBeLessThanOrEqual(total);
    expect(requests.starts).toBeLessThan(16);
  },
);

it('requests that fit together start once', async () => {
  const requests = new Requests();
  await requests.eight(0.12);
  expect(requests.starts).toBe(8);
});

it('a small request does not wait for the large ones', async () => {
  const requests = new Requests();
  const large = requests.eight(1);
  while (requests.ended.length === 0) await setImmediate();
  await requests.run('small', 0.03);
  await large;
  expect(requests.ended.indexOf('small')).toBeLessThan(3);
});

it('a large request waits until a backlog has gone, and a small one does not', async () => {
  const requests = new Requests(Infinity);
  requests.room = 0;
  const large = requests.run('large', 0.9);
  await requests.run('small', 0.03);
  expect([requests.ended, requests.starts]).toEqual([['small'], 2]);
  requests.room = Infinity;
  await large;
});

it('beside a backlog that stays, a request gets what is left, or is refused', async () => {
  const requests = new Requests(0);
  requests.room = total;
  await expect(requests.run('large', 0.9)).rejects.toThrow(NoRoomNow);
  await requests.eight(0.4);
  expect(requests.peak).toBeLessThanOrEqual(total / 2);
});

it('beside a tree and watches that leave nothing, large requests run one at a time', async () => {
  const requests = new Requests();
  [requests.room, requests.hasBacklog] = [0, false];
  await requests.eight(0.4);
  expect(requests.ended).toHaveLength(8);
  expect(requests.peak).toBeLessThan(0.8 * total);
});

it('new requests do not overtake one that waits', async () => {
  const requests = new Requests();
  const all = [requests.run('first', 0.9), requests.run('second', 0.9)];
  for (let count = 0; count < 5 * steps; count++) {
    await setImmediate();
    if (count >= steps) all.push(requests.run('later', 0.2));
  }
  await Promise.all(all);
  expect(requests.ended.slice(0, 2).sort()).toEqual(['first', 'second']);
});

it('a large request waits for a restore, which sees the memory of the others', async () => {
  const requests = new Requests();
  let large: Promise<void> | undefined;
  await requests.memory.restore(async (claim) => {
    const usage = { nodes: 4 * total, heap: 0 };
    claim(usage);
    large = requests.run('large', 0.5);
    const small = requests.run('small', 0.03);
    await setImmediate();
    expect(claim(usage).nodes).toBeGreaterThan(0);
    await small;
    for (let count = 0; count < 2 * steps; count++) await setImmediate();
    expect(requests.ended).toEqual(['small']);
  });
  await large;
  expect(requests.ended).toEqual(['small', 'large']);
});

it('a request that fails frees its memory', async () => {
  const requests = new Requests();
  const failing = requests.memory.request((meter) => {
    meter({ memoryMax: total } as Archive).onMemory!(total, 'nodes');
    return Promise.reject(new Error('the caller is gone'));
  });
  await expect(failing).rejects.toThrow('the caller is gone');
  await requests.run('next', 1);
  expect(requests.starts).toBe(1);
});

it('nodes and heap share the total', async () => {
  const requests = new Requests();
  await Promise.all([requests.run('search', 0.9), requests.run('plan', 0.9, 'plan')]);
  expect(requests.peak).toBeLessThanOrEqual(total);
});

it('a request whose parts together exceed the free heap is refused', async () => {
  const refused = new SharedMemory().request(async (meter) => {
    const { onMemory } = meter({ memoryMax: total, heapMax: total } as Archive);
    for (const part of ['acls', 'deletes', 'plan'] as const) onMemory!(0.4 * total, part);
  });
  await expect(refused).rejects.toMatchObject({ kind: 'tooLarge', message: expect.stringContaining("Node's heap") });
});

it('requests whose callers have left stop waiting, and those behind them run', async () => {
  const [requests, caller] = [new Requests(), new AbortController()];
  let last: Promise<void> | undefined;
  await requests.memory.restore(async (claim) => {
    claim({ nodes: total, heap: 0 });
    const left = Promise.allSettled([1, 2].map(() => requests.run('left', 1, 'nodes', caller.signal)));
    last = requests.run('last', 1);
    await setImmediate();
    caller.abort();
    expect((await left).map(({ status }) => status)).toEqual(['rejected', 'rejected']);
  });
  await last;
  expect(requests.ended).toEqual(['last']);
});
