import { afterEach, expect, test, vi } from 'vitest';
import type { Fetch } from '@corral/admin-client';
import type { Target } from '../../connection/target.ts';
import { transferLeader } from './transfer-leader.ts';

afterEach(() => void vi.unstubAllGlobals());

function transfer(request: Fetch, chosen?: number, given: Partial<Target> = {}, admin = 'zk1,zk2,zk3') {
  vi.stubGlobal('fetch', request);
  return transferLeader(
    admin,
    { target: { server: 'zk1', auth: [], tls: undefined, ...given }, timeout: 1000 },
    chosen,
  );
}

/** AdminServers of three servers; server 3 leads until it is asked to hand over, then server 2. */
function ensemble(
  answerOfLeader: object = { handed_over_by: 3, error: null },
  next = 2,
): { request: Fetch; posted: string[] } {
  let leads = 3;
  const posted: string[] = [];
  const request: Fetch = (url, { method, headers }) => {
    const id = Number(/zk(\d)/.exec(url)?.[1]);
    if (method === 'POST') {
      posted.push(`${url} ${(headers as Record<string, string>)['authorization'] ?? ''}`);
      if ('handed_over_by' in answerOfLeader) leads = next;
      return Promise.resolve(Response.json(answerOfLeader));
    }
    return Promise.resolve(Response.json({ is_leader: id === leads, leader_id: leads, error: null }));
  };
  return { request, posted };
}

test('the request goes to the leader, and its successor is reported', async () => {
  const { request, posted } = ensemble();
  expect(await transfer(request)).toMatchObject({ from: 3, to: 2 });
  expect(posted).toEqual(['http://zk3:8080/commands/hand_over ip']);
});

test('the first --auth identity is used, or else the credentials in the URL', async () => {
  const server = 'zk://super:y@zk1';
  for (const [auth, expected] of [
    [[{ scheme: 'digest', id: 'super:x' }], 'super:x'],
    [[], 'super:y'],
  ] as const) {
    const { request, posted } = ensemble();
    await transfer(request, undefined, { server, auth });
    expect(posted).toEqual([`http://zk3:8080/commands/hand_over digest ${expected}`]);
  }
});

test('a refusal quotes the error of the server', async () => {
  const { request } = ensemble({ error: 'Not authorized' });
  await expect(transfer(request)).rejects.toThrow('Not authorized');
});

test('without a leader, the error lists the response of each server', async () => {
  const { request } = ensemble();
  await expect(transfer(request, undefined, {}, 'zk1,zk2')).rejects.toThrow(
    'no leader answers at zk1:8080 (follows), zk2:8080 (follows)',
  );
});

test('with a chosen successor, the request names it', async () => {
  const { request, posted } = ensemble();
  expect(await transfer(request, 2)).toMatchObject({ from: 3, to: 2 });
  expect(posted).toEqual(['http://zk3:8080/commands/hand_over_to?server=2 ip']);
});

test('a chosen server that leads already stays', async () => {
  const { request, posted } = ensemble();
  expect([await transfer(request, 3), posted]).toEqual([{ from: 3, to: 3, ms: 0 }, []]);
});

test.each([
  ['server 1 did not take over; server 2 was elected', ensemble()],
  ['server 3 still leads', ensemble(undefined, 3)],
  ['cannot choose a successor', ensemble({ error: 'Unknown command: hand_over_to' })],
])('another leader than the chosen one is an error: %s', async (message, { request }) => {
  await expect(transfer(request, 1)).rejects.toThrow(message);
});
