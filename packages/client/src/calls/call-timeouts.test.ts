// Calls share the connection's timer for their timeouts, and each still ends at its own moment.

import { expect, it, vi } from 'vitest';
import { rejection, setUp } from '../testing/setup.ts';

/** A client whose calls get no answer, and a record of when they end. */
async function unanswered() {
  const { client, ensemble, clock } = await setUp();
  ensemble.handler = () => undefined;
  const begin = clock.now();
  const ends: string[] = [];
  const call = (name: string, timeout: number, signal?: AbortSignal): void =>
    void rejection(client.get('/a', { timeout, signal })).then(() => ends.push(`${name} ${clock.now() - begin}`));
  return { client, clock, ends, call };
}

it('calls with the same timeout start no timers of their own', async () => {
  const { client, clock } = await setUp();
  const after = vi.spyOn(clock, 'after');
  for (let n = 0; n < 20; n++) await client.delete('/a');
  await Promise.all(Array.from({ length: 20 }, () => client.delete('/a')));
  expect(after).not.toHaveBeenCalled();
});

it('every call ends at its own time, in whatever order the timeouts come', async () => {
  const { clock, ends, call } = await unanswered();
  call('a', 100);
  await clock.advance(10);
  call('b', 100);
  call('c', 500);
  call('d', 20);
  call('e', 200);
  await clock.advance(1000);
  call('f', 5);
  await clock.advance(10);
  expect(ends).toEqual(['d 30', 'a 100', 'b 110', 'e 210', 'c 510', 'f 1015']);
});

it('a call does not inherit the deadline of one that ended before it', async () => {
  const { clock, ends, call } = await unanswered();
  const stop = new AbortController();
  call('a', 100, stop.signal);
  await clock.advance(50);
  call('b', 100);
  stop.abort(new Error('no longer wanted'));
  await clock.advance(1000);
  expect(ends).toEqual(['a 50', 'b 150']);
});

it('a call that was made before unref keeps the process alive, and one made after it does not', async () => {
  const { client, clock, ends, call } = await unanswered();
  call('a', 100);
  await clock.advance(40);
  const after = vi.spyOn(clock, 'after');
  client.unref();
  call('b', 10);
  const held = (after.mock.calls as unknown[][]).filter(([, , process]) => process === 'held');
  expect(held.map(([ms]) => ms)).toEqual([60]);
  await clock.advance(1000);
  expect(ends).toEqual(['b 50', 'a 100']);
});
