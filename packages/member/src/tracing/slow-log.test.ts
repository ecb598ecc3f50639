import type { ZabNode } from '@corral/core';
import { opcodes } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { describe, expect, it } from 'vitest';
import { Counter } from '../metrics/registry.ts';
import { ReplicationHistory } from './finished.ts';
import type { Finished } from './finished.ts';
import { SlowLog } from './slow-log.ts';

const zxid = 5 as Zxid;
const session = 1n as SessionId;
const read: Finished = {
  ...{ opcode: opcodes.getData, client: { address: '10.0.0.1', session }, xid: 1, path: '/a', code: 0 },
  ...{ header: undefined, context: undefined, receivedAt: 100, admittedAt: 0, preparedAt: 0 },
  ...{ beganAt: 1100, endedAt: 1101, repliedAt: 1101 },
};
const write = { ...read, opcode: opcodes.setData, header: { clientId: session, cxid: 1, zxid, time: 0 } };

function logOf(steps: Readonly<Record<string, number>> = {}, durableAt?: number) {
  const all = Object.entries(steps).map(([name, now]) => ({ step: name.split(' ')[0], sid: name.split(' ')[1], now }));
  const history = new ReplicationHistory(() => ({ local: { trace: { stepsOf: () => all } } }) as unknown as ZabNode);
  history.appended({ first: 1 as Zxid, count: 4, beganAt: 1, endedAt: 2 });
  if (durableAt !== undefined) history.appended({ first: zxid, count: 1, beganAt: durableAt - 1, endedAt: durableAt });
  const lines: Record<string, unknown>[] = [];
  const counter = new Counter();
  const log = new SlowLog(1000, { warn: (fields, msg) => lines.push({ ...fields, msg }) }, history, counter);
  return { log, lines, counter };
}

describe('the slow-request log names the phase', () => {
  it.each<[string, string, Finished, Record<string, number>?, number?]>([
    ['queue', 'a read behind a write', read],
    ['read', 'a large read', { ...read, beganAt: 100 }],
    ['sync', 'a sync that waits for the leader', { ...read, opcode: opcodes.sync }],
    ['prepare', 'a large multi', { ...write, preparedAt: 1090 }, {}, 1100],
    ['append', 'a standalone server with a slow disk', { ...write, preparedAt: 101 }, {}, 1100],
    ['apply', 'a write that fires many watches', { ...write, preparedAt: 101 }, {}, 103],
    ['propose', 'a leader that stalls', { ...write, preparedAt: 101 }, { proposed: 1090, decided: 1100 }, 1095],
    ['decide', 'slow followers', { ...write, preparedAt: 101 }, { proposed: 102, decided: 1100 }, 104],
    ['decide', 'a leader whose disk is not done', { ...write, preparedAt: 101 }, { proposed: 102, decided: 1100 }],
    ['forward', 'a follower with a slow leader', write, { proposed: 1090, decided: 1100 }, 1095],
    ['append', 'a follower with a slow disk', write, { proposed: 102, decided: 1100 }, 1100],
  ])('%s for %s, and the phases add up', (phase, _, request, steps, durableAt) => {
    const { log, lines } = logOf(steps, durableAt);
    log.report(1, 0, () => request);
    expect(lines).toMatchObject([{ phase, ms: 1001, path: '/a', address: '10.0.0.1' }]);
    expect(Object.values(lines[0].phases as number[]).reduce((a, b) => a + b)).toBe(1001);
  });

  it('and, on a leader, when each member accepted', () => {
    const { log, lines } = logOf({ proposed: 102, 'accepted 3': 104, 'accepted 1': 1100, decided: 1100 }, 104);
    log.report(1, 0, () => ({ ...write, preparedAt: 101 }));
    expect(lines[0].accepted).toEqual({ 3: 2, 1: 998 });
    expect(lines[0].msg).toBe('slow request: setData took 1001 ms, 996 ms of it in decide');
  });
});

it('a stall writes five lines a second, and the next line says how many were left out', () => {
  const { log, lines, counter } = logOf();
  for (let i = 0; i < 100_000; i++) log.report(1, 0, () => read);
  log.report(1, 1000, () => read);
  expect([lines.length, lines[5].suppressed, counter.value]).toEqual([6, 99_995, 100_001]);
});

it('a request is slow from the threshold on, and none is when it is 0', () => {
  const { log } = logOf();
  expect([log.isSlow(999.9), log.isSlow(1000)]).toEqual([false, true]);
  log.thresholdMs = 0;
  expect(log.isSlow(1e9)).toBe(false);
});
