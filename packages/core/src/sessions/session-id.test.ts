import { sameSecret } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { expect, test } from 'vitest';
import { SessionIds, apachePassword, firstSessionId, newSessionId, nextSessionId } from './session-id.ts';

test('the first id holds the server number, then the clock without its top bits', () => {
  expect(firstSessionId(3, 0x12_3456_789a)).toBe(0x0312_3456_789a_0000n);
  expect(firstSessionId(3, 0x0e12_3456_789a)).toBe(0x0312_3456_789a_0000n);
  expect(firstSessionId(200, 1_700_000_000_000)).toBeLessThan(0n);
});

test('ids count up and skip the one that marks containers', () => {
  expect(nextSessionId(7n as SessionId)).toBe(8n);
  expect(nextSessionId(((1n << 63n) - 1n) as SessionId)).toBe(-(1n << 63n) + 1n);
  expect(nextSessionId(-1n as SessionId)).toBe(0n);
});

test.each([false, true])('an id that is in use is skipped when the clock repeats its bits (keyed: %s)', (areKeyed) => {
  const used = new Map<SessionId, true>();
  for (const wall of [1_700_000_000_000, 1_700_000_000_000 + 2 ** 40, 2 ** 41 - 1, 2 ** 41]) {
    const parts = { sessions: used, sessionIds: new SessionIds(3, wall), passwords: { areKeyed }, wall };
    for (let count = 0; count < 3; count++) used.set(newSessionId(parts), true);
  }
  expect([...used.keys()].map((id) => id >> 56n)).toEqual(Array<bigint>(12).fill(3n));
});

test('the password is what java.util.Random makes of the id', () => {
  // new Random(0x100001b484f0003L ^ 0xB3415C00L).nextBytes, by the definition of the generator.
  const oracle = (id: bigint): number[] => {
    let seed = (BigInt.asUintN(64, id ^ 0xb3415c00n) ^ 0x5deece66dn) & ((1n << 48n) - 1n);
    return [0, 1, 2, 3].flatMap(() => {
      seed = (seed * 0x5deece66dn + 0xbn) & ((1n << 48n) - 1n);
      const word = Number(BigInt.asIntN(32, seed >> 16n));
      return [word & 0xff, (word >> 8) & 0xff, (word >> 16) & 0xff, (word >> 24) & 0xff];
    });
  };
  for (const id of [1n, 0x100001b484f0003n, -1n, -(1n << 63n)])
    expect([...apachePassword(id as SessionId)]).toEqual(oracle(id));
});

test('passwords are compared to the last byte and by length', () => {
  const password = apachePassword(5n as SessionId);
  expect(sameSecret(password, password.slice())).toBe(true);
  expect(sameSecret(password, password.slice(0, 15))).toBe(false);
  expect(sameSecret(password, Uint8Array.of(...password, 0))).toBe(false);
  for (let at = 0; at < 16; at++) {
    const wrong = password.slice();
    wrong[at] ^= 1;
    expect(sameSecret(password, wrong)).toBe(false);
  }
});
