import { beforeEach, expect, it, vi } from 'vitest';
import { askSrvr } from '@corral/admin-client';
import { RollCall } from './roll-call.ts';
import type { Reply } from './roll-call.ts';

vi.mock('@corral/admin-client');
vi.mock('node:timers/promises', () => ({ setTimeout: (ms: number) => pause(ms), setImmediate: () => undefined }));

const pause = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));
const serving = { facts: { kind: 'serving' }, text: '' } as Reply;
const timedOut: Reply = { facts: { kind: 'unreachable', reason: 'timed out', absence: 'silent' }, text: '' };

beforeEach(() => {
  vi.useFakeTimers();
  vi.mocked(askSrvr).mockReset();
  return () => vi.useRealTimers();
});

/** Returns a function that plays one round with a member that answers after `answerMs`, and then waits `restMs`. */
function rounds() {
  const rollCall = new RollCall();
  return async (answerMs: number, restMs = 0): Promise<[kind: string, tookMs: number]> => {
    vi.mocked(askSrvr).mockImplementation((_, timeoutMs) =>
      pause(Math.min(answerMs, timeoutMs)).then(() => (answerMs < timeoutMs ? serving : timedOut)),
    );
    const began = Date.now();
    let reply: Reply | undefined;
    void rollCall.ask({ host: 'member.invalid', port: 1 }).then((one) => (reply = one));
    while (reply === undefined) await vi.advanceTimersByTimeAsync(10);
    const tookMs = Date.now() - began;
    await vi.advanceTimersByTimeAsync(restMs);
    return [reply.facts.kind, tookMs];
  };
}

it('a silent member delays one round by a second, and gets one query at a time', async () => {
  const round = rounds();
  expect(await round(10)).toEqual(['serving', 10]);
  expect(await round(Infinity)).toEqual(['unreachable', 1000]);
  expect(await round(Infinity, 2000)).toEqual(['unreachable', 100]);
  expect(askSrvr).toHaveBeenCalledTimes(2);
});

it('a member that has become distant is silent for one round only', async () => {
  const round = rounds();
  await round(10);
  expect(await round(1400, 1000)).toEqual(['unreachable', 1000]);
  expect(await round(1400)).toEqual(['serving', 1400]);
});

it('an old silence does not count against a member that is back', async () => {
  const round = rounds();
  await round(Infinity, 60_000);
  expect(await round(500)).toEqual(['serving', 500]);
});
