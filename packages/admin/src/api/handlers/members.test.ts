import { noRates } from '@corral/api';
import type { LoadView, SessionSummary } from '@corral/api';
import { expect, it } from 'vitest';
import type { AskMembers, SessionPage } from '../operations/questions.ts';
import { memberHandlers } from './members.ts';
import type { MembersCall } from './members.ts';

const request = <Q>(query: Q) => ({
  query,
  params: undefined,
  body: undefined,
  ifMatch: undefined,
  ifNoneMatch: undefined,
});

/** A call whose members give these answers to every question. */
function callWith(answers: readonly object[], chroot = '') {
  const asked: string[] = [];
  const askMembers: AskMembers = ({ path, parse }) => {
    asked.push(path);
    return Promise.resolve({ answers: answers.map(parse), unheard: [] });
  };
  return { asked, call: { askMembers, tree: { chroot } } as MembersCall };
}

function loadOn(server: number, path: string, reads: number): LoadView {
  const [rates, client, place] = [
    { ...noRates(), reads },
    { session: `0x${server}`, client: null },
    { path, below: false },
  ];
  return {
    server,
    members: 3,
    zxid: '0x1',
    windowMs: 10_000,
    total: rates,
    clients: [{ ...client, server, ...rates, top: { ...place, ...rates } }],
    paths: [{ ...place, ...rates, top: { ...client, ...rates } }],
    growth: {
      windowMs: server,
      partial: false,
      subtrees: ['/', '/app/a', '/apple'].map((at) => ({ path: at, nodes: server, bytes: 0 })),
    },
  };
}

it('ranks the clients of all members, and shows only the paths within the chroot', async () => {
  const { call } = callWith([loadOn(1, '/app/a', 5), loadOn(2, '/apple', 9), loadOn(3, '/app', 7)], '/app');
  const load = await memberHandlers['GET /load'](request({ by: 'reads', limit: 10 } as const), call);
  expect(load.clients.map(({ server, top }) => [server, top.path])).toEqual([
    [2, null],
    [3, '/'],
    [1, '/a'],
  ]);
  expect(load.paths.map(({ path }) => path)).toEqual(['/', '/a']);
  expect(load.growth.subtrees).toEqual([{ path: '/a', nodes: 3, bytes: 0 }]);
});

const session: SessionSummary = {
  id: '0x1',
  timeoutMs: 4000,
  local: false,
  startedAt: 0,
  end: null,
  connected: true,
  server: null,
  address: '10.0.0.1:1',
  identities: [],
  ephemerals: 2,
  lost: ['/app/lock', '/other/lock'].map((path) => ({ path, wasFirst: null })),
  watches: 0,
  inFlight: 0,
  latencyMs: null,
};

const listOn = (server: number, role: string, recordingSince: number): SessionPage => ({
  server,
  role,
  recordingSince,
  now: 100,
  sessions: [session],
  total: 2,
  next: `${server}0`,
});

const lists = [listOn(1, 'looking', 1), listOn(2, 'leader', 50), listOn(3, 'follower', 20)];
const live = { state: 'live', limit: 1 } as const;

it('takes the sessions from the member of the quorum that has run longest', async () => {
  expect((await memberHandlers['GET /sessions'](request(live), callWith(lists).call)).server).toBe(3);
});

it("does not pass one member's connections off as those of all", async () => {
  const connected = request({ ...live, state: 'connected' } as const);
  await expect(memberHandlers['GET /sessions'](connected, callWith(lists).call)).rejects.toThrow('use live');
});

it('continues a list of sessions only on the member that began it', async () => {
  const { next } = await memberHandlers['GET /sessions'](request(live), callWith(lists.slice(0, 2)).call);
  const [second, { call, asked }] = [request({ ...live, cursor: next! }), callWith(lists)];
  expect((await memberHandlers['GET /sessions'](second, call)).server).toBe(2);
  expect(asked).toEqual(['/sessions?state=live&limit=1&cursor=20']);
  await expect(memberHandlers['GET /sessions'](second, callWith([lists[2]]).call)).rejects.toThrow(
    'load the list again',
  );
});

it('confines lost nodes and a filter by path to the chroot, and escapes the filter', async () => {
  const { call, asked } = callWith(lists, '/app');
  const page = await memberHandlers['GET /sessions'](request({ ...live, filter: '/a&scope=ensemble#' }), call);
  expect(page.sessions[0].lost).toEqual([{ path: '/lock', wasFirst: null }]);
  expect(asked).toEqual(['/sessions?state=live&limit=1&filter=%2Fapp%2Fa%26scope%3Densemble%23']);
});
