import { expect, test } from 'vitest';
import { Player } from '../lab/player.ts';
import { runScenario } from '../scenario/run.ts';

const sessions = 'boot A B C; settle; connect p @A timeout 2s; connect q @B';
const start = `${sessions}; create locks by q; create items by q; create taken by q; enqueue a by q; settle`;
const failureOf = (statements: string) => runScenario(`# A test.\n${start}; ${statements}`).failure;

test.each(['move p @B', 'kill C'])('lock and queue survive "%s" at any point of a request', (fault) => {
  for (let events = 1; events < 60; events += 6) {
    const broken = `step ${events}; ${fault}; run 1s; start C`;
    const lock = `acquire by p; ${broken}; expect client p holding within 2s; settle; expect 1 ephemeral in AB;
      acquire by q; unlock by p; ${broken}; expect client q holding within 2s`;
    const queue = `take by p; ${broken}; expect client p working on a within 2s; take by q; ack by p; ${broken};
      expect client p idle within 2s; expect client q waiting within 2s; expect 0 ephemerals in AB`;
    expect([failureOf(lock), failureOf(queue)], broken).toEqual([undefined, undefined]);
  }
});

test('a waiter sets its watch again after a reconnect', () => {
  const waiting = 'acquire by q; run 50ms; acquire by p; expect client p waiting for q within 1s';
  expect(failureOf(`${waiting}; move p @C; run 1s; unlock by q; expect client p holding within 1s`)).toBeUndefined();
});

test('the ack of an expired session leaves the next claim alone', () => {
  const late = 'take by p; run 50ms; take by q; pause A; ack by p; stop p; kill A';
  const after = 'expect client q working on a within 4s; again p @B; expect client p expired within 2s; run 1s';
  expect(failureOf(`${late}; ${after}; expect 1 ephemeral in BC`)).toBeUndefined();
});

test.each([
  ['acquire by p', 'write "create /locks" first'],
  ['enqueue a by p', 'write "create /items" first'],
  ['ack by p', 'p is idle, but "ack" needs a client that is working'],
  ['create locks; acquire by p; acquire by p', 'p is busy'],
  ['stop p; take by p', 'p is not connected'],
  ['unlock by z', 'there is no session z'],
  ['create locks; acquire by q; run 50ms; acquire by p; run 50ms; expect client p waiting for p', 'not met'],
])('"%s" fails with its cause', (statements, message) => {
  expect(new Player().load(`${sessions}; ${statements}`)).toContain(message);
});

test('a lock whose parent can have no children fails instead of retrying', () => {
  const player = new Player();
  player.load(`${sessions}; create locks ephemeral by q; acquire by p; run 200ms`);
  expect(player.view().state.clients[0].recipe?.state).toBe('failed');
});
