// The contract of docs/guide/develop/lifecycle.md, for every recipe: each event, before, during and after a callback
// that returns, throws or hangs.

import type { Client, Clock } from '@corral/client';
import { startServer } from '@corral/testing';
import type { TestServer } from '@corral/testing';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import * as recipes from '../../../../packages/recipes/src/index.ts';
import { listeners, subjects } from './subjects.ts';
import type { Subject } from './subjects.ts';

const sessionTimeout = 6000;
const stopTimeout = 2000;
const workMs = 1000;

let server: TestServer;
let zk: Client;
let stop: AbortController;
/** Everything that reached the application: warnings and rejections. */
let reported: unknown[];
let timers: Set<unknown>;

// Vitest itself fails the run on an unhandled rejection.
beforeEach(async () => {
  [stop, reported, timers] = [new AbortController(), [], new Set()];
  vi.spyOn(process, 'emitWarning').mockImplementation((warning) => void reported.push(warning));
  server = await startServer({ clock: 'virtual', leaks: 'ignore', config: { tickTime: 2000 } });
  zk = await server.connect({ sessionTimeout, callTimeout: sessionTimeout, clock: counting(server.clock, timers) });
});
afterEach(async () => {
  await server.close();
  vi.restoreAllMocks();
});

const counting = (clock: Clock, pending: Set<unknown>): Clock => ({
  now: () => clock.now(),
  soon: (callback) => clock.soon(callback),
  random: () => clock.random(),
  uuid: () => clock.uuid(),
  after(ms, callback) {
    const cancel = clock.after(ms, () => pending.delete(cancel) && callback());
    pending.add(cancel);
    return () => void (pending.delete(cancel) && cancel());
  },
});

const sleep = (ms: number) => new Promise<void>((resolve) => server.clock.after(ms, resolve));
const ephemerals = (): string[] =>
  Object.entries(server.dump()).flatMap(([path, node]) =>
    node.ephemeralOwner === undefined || path.includes('/producers/') ? [] : [path],
  );
const withCauses = (error: unknown): unknown[] =>
  error instanceof Error
    ? [error, ...[error.cause, (error as { suppressed?: unknown }).suppressed].flatMap(withCauses)]
    : [];

const events = {
  abort: () => stop.abort(),
  'connection loss': () => server.dropConnection(zk),
  outage: () => server.cutOff(zk),
  'session expiry': () => server.expireSession(zk),
  close: () => void zk.close(),
};

interface Row {
  readonly event: keyof typeof events;
  readonly when: 'before' | 'during' | 'after';
  readonly callback: 'returns' | 'throws' | 'hangs';
}

const rows = (Object.keys(events) as Row['event'][]).flatMap((event) =>
  (['before', 'during', 'after'] as const).flatMap((when) =>
    (['returns', 'throws', 'hangs'] as const).map((callback): Row => ({ event, when, callback })),
  ),
);

interface Call {
  readonly begin: number;
  readonly wasStopped: boolean;
  end?: number;
  /** Whether the node existed at the end of the callback, or just before its stop timeout. */
  wasHeld?: boolean;
  error?: Error;
}

/** Uses the recipe, stops it after 5 s at the latest, and waits for as long as the contract allows. */
async function play({ use, prepare, holds, kind }: Subject, { event, when, callback }: Row) {
  const { clock } = server;
  await prepare?.(await server.connect());
  const calls: Call[] = [];
  const strike = (moment: Row['when']) => moment === when && calls.length <= 1 && events[event]();
  const work = async (): Promise<void> => {
    const call: Call = { begin: clock.now(), wasStopped: stop.signal.aborted };
    calls.push(call);
    await sleep(workMs / 2);
    strike('during');
    await (callback === 'hangs' ? stopped.then(() => sleep(stopTimeout - workMs)) : sleep(workMs / 2));
    call.wasHeld = holds === undefined || ephemerals().some((path) => path.startsWith(holds));
    if (callback === 'hangs') await new Promise(() => undefined);
    call.end = clock.now();
    strike('after');
    if (callback === 'throws') throw (call.error = new Error('the callback failed'));
  };
  const stopped = new Promise((resolve) => stop.signal.addEventListener('abort', resolve));
  clock.after(5000, events.abort);
  const used = use(zk, work, { signal: stop.signal, stopTimeout }).then(
    () => null,
    (error: unknown) => error,
  );
  strike('before');
  // Nothing can end a loop whose body hangs, but it must still give up what it holds.
  const limit = stopped.then(() => sleep(stopTimeout + 1)).then(() => null);
  const ended = kind === 'loop' && callback === 'hangs' ? limit : used;
  const failure = await clock.until(ended, 5000 + stopTimeout + 2 * sessionTimeout);
  return { calls: calls.map((call) => ({ ...call })), failure };
}

describe.each(Object.entries(subjects))('%s', (_, subject) => {
  const { kind, writes = false } = subject;
  const possible = rows.filter(
    ({ when, callback }) => callback !== 'hangs' || (kind !== 'resource' && when !== 'after'),
  );

  it.each(possible)('$event $when a callback that $callback', async (row) => {
    const { calls, failure } = await play(subject, row);
    const keepsSession = row.event === 'abort' || row.event === 'connection loss';
    const thrown = calls.flatMap(({ error }) => error ?? []);
    if (row.when !== 'before') expect(calls).not.toEqual([]);
    for (const [at, { begin, end, wasStopped, wasHeld }] of calls.entries()) {
      if (kind !== 'resource') expect(wasStopped, 'took work after the stop').toBe(false);
      if (row.callback !== 'hangs') expect(end, 'ended before its callback').toBeDefined();
      if (keepsSession) expect(wasHeld, 'held until the callback ended').toBe(true);
      if (keepsSession && at > 0 && row.callback === 'throws') {
        expect(begin - calls[at - 1].end!, 'backoff').toBeGreaterThan(990 * 2 ** (at - 1));
      }
    }
    for (const error of thrown) expect([failure, ...reported].flatMap(withCauses)).toContain(error);
    const mayFail = writes || calls.length === 0 || row.callback === 'hangs';
    const { code } = (failure ?? {}) as { code?: string };
    if (!mayFail && code !== 'Closing' && (keepsSession || code !== 'Lost')) {
      expect([null, stop.signal.reason, ...thrown]).toContain(failure);
    }
    if (kind === 'resource' && !mayFail) expect(failure).toBe(thrown[0] ?? null);

    server.heal();
    await server.clock.advance(row.event === 'abort' ? 0 : 2 * sessionTimeout);
    expect([ephemerals(), server.watchers()]).toEqual([[], []]);
    // An open client has one timer of its own.
    expect(timers.size).toBe(row.event === 'close' ? 0 : 1);
  });
});

describe.each(Object.entries(listeners))('%s', (_, listen) => {
  it.each(['throws', 'rejects', 'hangs'])('is reported and does not block closing when it %s', async (how) => {
    const error = new Error('the callback failed');
    const callback = vi.fn(() => {
      if (how === 'throws') throw error;
      return (how === 'rejects' ? Promise.reject(error) : new Promise(() => undefined)) as never;
    });
    await zk.create('/r/n', '1', { parents: 'persistent' });
    const opened = await listen(zk, callback);
    await zk.set('/r/n', '{');
    await server.clock.advance(100);
    expect(callback).toHaveBeenCalled();
    await server.clock.until(opened.close(), 100);
    expect(reported.flatMap(withCauses).includes(error)).toBe(how !== 'hangs');
    expect([ephemerals(), server.watchers(), timers.size]).toEqual([[], [], 1]);
  });
});

it('a cache whose filter throws warns and becomes stale', async () => {
  await using cache = recipes.treeCache(zk, '/r', { filter: (path) => JSON.parse(path) as boolean });
  await cache.ready;
  await zk.ensurePath('/r/n');
  await server.clock.settle();
  expect([cache.stale, reported]).toMatchObject([true, [{ cause: { name: 'SyntaxError' } }]]);
});

it('a second close leaves the node of a successor alone', async () => {
  const members = recipes.group(zk, '/r');
  const first = await members.join('me', 1);
  await first.close();
  await using second = await members.join('me', 2);
  const before = await zk.exists(second.path);
  await first.close();
  expect(await zk.exists(second.path)).toEqual(before);
});

const onlyReading = ['barrier', 'treeCache', 'services.of'];

it.each(Object.entries(subjects))('%s backs off while the server throttles writes', async (name, { prepare, use }) => {
  await prepare?.(await server.connect());
  const { hits } = server.faults.inject({ op: 'write', times: 200, do: { error: 'ThrottledOp' } });
  use(zk, () => sleep(workMs), { signal: stop.signal, stopTimeout }).catch(() => undefined);
  await server.clock.advance('5s');
  const [least, most] = onlyReading.includes(name) ? [0, 0] : [3, 29];
  expect(hits.length).toBeGreaterThanOrEqual(least);
  expect(hits.length).toBeLessThanOrEqual(most);
  stop.abort();
});
