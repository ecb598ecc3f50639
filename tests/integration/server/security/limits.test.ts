import { errorCodes } from '@corral/protocol';
import { expect, it } from 'vitest';
import type { MemoryReplica } from '../../../../packages/core/src/testing/memory-replica.ts';
import type { TestClient } from '../../../../packages/core/src/testing/test-client.ts';
import { replicaOf } from '../settings/core.ts';
import { WireClient } from '../wire.ts';
import { adminPort, alice, idle, jaas, securePort, started, stores } from './fixtures.ts';
import { logIn } from './sasl-login.ts';

const { ThrottledOp, AuthFailed } = errorCodes;
const write = { path: '/', data: null, version: -1 };

function from(replica: MemoryReplica, address: string): TestClient {
  const client = replica.open(address);
  client.greet({});
  replica.settle();
  client.greeting();
  return client;
}

it('a spent budget refuses in order, changes nothing, spares pings and other addresses, and comes back', () => {
  const replica = replicaOf({ 'budget.perAddress': 2, 'budget.mode': 'refuse' });
  const greedy = replica.connect();
  for (let count = 0; count < 4; count++) greedy.submit('setData', write);
  greedy.submit('ping', undefined as never, -2);
  replica.settle();
  expect(greedy.replies().map(({ err }) => err)).toEqual([0, 0, ThrottledOp, ThrottledOp, 0]);
  expect(from(replica, '10.0.0.2').exists('/').result.stat.version).toBe(2);
  replica.pass(500);
  expect([greedy.exists('/').err, greedy.exists('/').err]).toEqual([0, ThrottledOp]);
});

it('an invented identity adds no budget', () => {
  const client = replicaOf({ 'budget.perIdentity': 1, 'budget.mode': 'refuse' }).connect();
  const codes = ['a:a', 'b:b'].map(
    (credential) => client.authenticate('digest', credential).err || client.exists('/').err,
  );
  expect(codes).toEqual([0, ThrottledOp]);
});

it('an address that guesses passwords is throttled, and others are not', () => {
  const replica = replicaOf({ ...jaas({ Server: 'user_bob="secret"' }), 'auth.failuresPerMinute': 2 });
  expect(['a', 'b'].map((guess) => logIn(replica.connect(), 'bob', guess))).toEqual([AuthFailed, AuthFailed]);
  const third = replica.connect();
  third.submit('sasl', { token: new Uint8Array(0) });
  replica.settle();
  expect([third.isClosed, third.replies()]).toEqual([true, []]);
  expect(logIn(from(replica, '10.0.0.2'), 'bob', 'secret')).toBe(0);
  replica.pass(30_000);
  expect(logIn(replica.connect(), 'bob', 'secret')).toBe(0);
});

it('each limit has a metric that moves, and a line in the log', async () => {
  await using running = await started({
    ...securePort,
    ...adminPort,
    ...stores('ssl.quorum'),
    'admin.portUnification': true,
    'netty.server.outstandingHandshake.limit': 1,
    'budget.perAddress': 2,
    'budget.mode': 'refuse',
    'auth.failuresPerMinute': 1,
    request_throttle_max_requests: 1,
  });
  await idle(running.server.securePort!);
  const client = await running.client(alice);
  client.socket.cork();
  const writes = Array.from({ length: 100 }, () => client.set('/', ''));
  client.socket.uncork();
  const guesses = [1n, 2n].map((sessionId) =>
    WireClient.open(running.server.port, { sessionId, password: new Uint8Array(16) }),
  );
  await Promise.allSettled([...writes, ...guesses]);
  const metrics = await (await fetch(`${running.adminUrl.replace('https', 'http')}/metrics`)).text();
  const names = [
    'auth_attempts_refused',
    'budget_exceeded_count',
    'insecure_admin_count',
    'request_throttle_wait_count',
    'throttled_ops',
    'tls_handshake_exceeded',
    'unsuccessful_handshake',
  ];
  expect(names.filter((name) => !new RegExp(`^${name} [1-9]`, 'm').test(metrics))).toEqual([]);
  for (const text of ['more than 1 handshakes are unfinished', 'auth.failuresPerMinute', 'budget.perAddress'])
    await expect.poll(running.log, { timeout: 30_000 }).toContain(text);
});
