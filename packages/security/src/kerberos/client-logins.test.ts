import { setImmediate as turn } from 'node:timers/promises';
import type { DeferredSaslStep } from '@corral/protocol';
import { expect, test } from 'vitest';
import { ClientLogins } from './client-logins.ts';

test('a burst is verified a few tokens at a time, in bounded memory, and without closed connections', async () => {
  const logins = new ClientLogins();
  const answers: string[] = [];
  logins.answer = (_, { kind }) => answers.push(kind);
  const calls: ((step: DeferredSaslStep) => void)[] = [];
  const accept = (): Promise<DeferredSaslStep> => new Promise((resolve) => calls.push(resolve));
  const connections = Array.from({ length: 600 }, (_, id) => ({ id, isOpen: true }));
  for (const connection of connections)
    logins.acceptor(accept, undefined).defer!(new Uint8Array(65_536), { connection, xid: 1 });
  expect(answers).toEqual([]);
  await turn();
  expect([calls.length, new Set(answers)]).toEqual([8, new Set(['aborted'])]);
  for (const connection of connections) connection.isOpen = connection.id === 100;
  for (const resolve of calls.splice(0)) resolve({ kind: 'failed', reason: '' });
  await turn();
  expect(calls).toHaveLength(1);
});
