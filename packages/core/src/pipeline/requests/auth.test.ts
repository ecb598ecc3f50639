// SASL tokens that the host verifies later.

import { errorCodes } from '@corral/protocol';
import type { DeferredSaslStep, DeferredToken } from '@corral/protocol';
import { expect, test } from 'vitest';
import { MemoryReplica } from '../../testing/memory-replica.ts';

const proven = { kind: 'proven', token: null, user: 'alice' } as const;

/** A client that has sent a token, and a request directly after it. */
function waitingClient() {
  const requests: DeferredToken[] = [];
  const defer = (_: Uint8Array, request: DeferredToken): boolean => requests.push(request) > 0;
  const accept = () => Object.assign(() => ({ kind: 'failed' }) as const, { defer });
  const sasl = { accept, superUsers: [], anyUser: undefined, allowsFailed: false };
  const server = new MemoryReplica({ sasl, requiredSchemes: ['sasl'] });
  const client = server.connect();
  client.submit('sasl', { token: new Uint8Array(1) });
  client.submit('exists', { path: '/', watch: false });
  server.settle();
  const answer = (step: DeferredSaslStep, request = requests[0]): number[] => {
    server.step({ kind: 'saslAnswered', request, step });
    server.settle();
    return client.replies().map(({ err }) => err);
  };
  return { client, answer };
}

test.each([
  [proven, [0, 0], false],
  [{ kind: 'failed', reason: '' }, [errorCodes.SessionClosedRequireAuth], true],
  [{ kind: 'aborted', reason: '' }, [], true],
] as const)('later requests wait for the result %j', (step, codes, isClosed) => {
  const { client, answer } = waitingClient();
  expect([client.replies(), client.isClosed]).toEqual([[], false]);
  expect([answer(step), client.isClosed]).toEqual([codes, isClosed]);
});

test('the result for an earlier connection with the same id is dropped', () => {
  const { client, answer } = waitingClient();
  expect(answer(proven, { connection: { id: client.id, isOpen: false }, xid: 1 })).toEqual([]);
});
