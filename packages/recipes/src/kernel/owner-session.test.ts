import { expect, test } from 'vitest';
import { OwnerSession } from './owner-session.ts';

function disconnected(forRecipes) {
  const zk = { state: 'connected', sessionDeadline: 5000, clock: { now: () => 0 }, forRecipes };
  // oxlint-disable-next-line typescript/no-unsafe-class-instance-assignment -- only these members are read
  const owner = new OwnerSession(zk, 1n, 'keep');
  expect(owner.msLeft).toBe(5000);
  Object.assign(zk, { state: 'suspended', sessionDeadline: 6000 });
  return { zk, owner };
}

test('while the client authenticates, only the handshake of a writable server extends a hold', () => {
  let confirmed = 5000;
  const { zk, owner } = disconnected({ writableDeadline: () => confirmed, keepWatch: () => undefined });
  confirmed = 6000;
  zk.sessionDeadline = 8000;
  expect(owner.msLeft).toBe(6000);
  confirmed = 8000;
  expect(owner.msLeft).toBe(8000);
});
