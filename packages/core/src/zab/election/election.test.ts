import { formatEnsembleConfig, zxidNone } from '@corral/protocol';
import { expect, test } from 'vitest';
import { configOf } from '../testing/configs.ts';
import { looks, open, says } from '../testing/one-election.ts';

test('a looking server broadcasts a vote for itself', () => {
  const { election, take, sent } = open({ config: configOf(3, 1) });
  election.look(0);
  expect(sent[0][1].config).toBe(formatEnsembleConfig(configOf(3, 1)));
  expect(take()).toEqual(['2: looking 1/100 1', '3: looking 1/100 1']);
  expect(election.deadline).toBe(200);
});

test('a better vote is adopted and broadcast; a worse one is answered', () => {
  const { election, take } = open({ sid: 2 });
  election.look(0);
  take();
  election.receive(1, looks(1), 1);
  expect(take()).toEqual(['1: looking 2/100 1']);
  election.receive(3, looks(3), 1);
  expect(take()).toEqual(['1: looking 3/100 1', '3: looking 3/100 1']);
  election.receive(3, looks(3), 1);
  expect(take()).toEqual([]);
});

test('a candidate without weight gets a vote only when another voter backs it', () => {
  const config = { ...configOf(3), groups: new Map([[1, [1, 2, 3]]]), weights: new Map([[3, 0]]) };
  const { election, take } = open({ config });
  election.look(0);
  take();
  election.receive(3, looks(3, 101), 1);
  expect(take()).toEqual([]);
  election.receive(2, looks(3, 101), 2);
  expect(take()).toEqual(['2: looking 3/101 1', '3: looking 3/101 1']);
});

test('a vote with a quorum waits for a better one until the finalize timeout', () => {
  const { election, decided } = open({ sid: 3 });
  election.look(0);
  election.receive(1, looks(3), 10);
  expect(election.deadline).toBe(210);
  election.receive(1, looks(3), 150);
  election.tick(209);
  expect(decided).toEqual([]);
  election.tick(210);
  expect(decided).toEqual([{ leader: 3, zxid: 100, round: 1, peerEpoch: 1 }]);
  expect([election.isLooking, election.deadline]).toEqual([false, Infinity]);
});

test('a unanimous vote ends the election at once', () => {
  const { election, decided } = open({ sid: 3 });
  election.look(0);
  election.receive(1, looks(3), 10);
  election.receive(2, looks(3), 10);
  expect(decided).toHaveLength(1);
});

test('when a leader is lost, a voter that is not connected is not waited for; the candidate itself is', () => {
  const { election, decided } = open({ sid: 1, config: configOf(5), connected: [2, 3, 4] });
  election.look(0);
  for (const sid of [2, 3, 4, 5]) election.receive(sid, looks(5), 0);
  election.settled('following', 5);
  election.established(2);
  election.left();
  decided.length = 0;
  election.look(1000);
  for (const sid of [2, 3]) election.receive(sid, looks(4, 100, 2), 1001);
  expect(decided).toEqual([]);
  election.receive(4, looks(4, 100, 2), 1001);
  expect(decided).toHaveLength(1);
  // That election failed, so the finalize wait applies from now on.
  election.look(1100);
  for (const sid of [2, 3, 4]) election.receive(sid, looks(4, 100, 3), 1101);
  expect(decided).toHaveLength(1);
  election.tick(1301);
  expect(decided).toHaveLength(2);
});

test('a higher round resets the tally and the vote', () => {
  const { election, take, decided } = open({ sid: 2 });
  election.look(0);
  election.receive(3, looks(3, 200), 0);
  take();
  election.receive(1, looks(1, 100, 7), 1);
  expect([election.round, take()]).toEqual([7, ['1: looking 2/100 7', '3: looking 2/100 7']]);
  election.receive(3, looks(3, 200, 6), 2);
  expect(take()).toEqual(['3: looking 2/100 7']);
  election.tick(1000);
  expect(decided).toEqual([]);
});

test('a vote for or from a non-member is ignored, with one warning per sender', () => {
  const { election, notes, decided } = open();
  election.look(0);
  for (const now of [1, 2, 3]) {
    election.receive(2, looks(7, 900), now);
    election.receive(9, looks(9, 900), now);
  }
  expect(notes).toEqual([
    'server 2 votes for server 7, which is not a voter in the local configuration: the two servers may have different server.N lines',
    'server 9 sent a vote but is not in the local configuration: a line server.9 may be missing',
  ]);
  expect(decided).toEqual([]);
});

test('an absurd round is ignored, with one note', () => {
  const { election, take, notes } = open();
  election.look(0);
  take();
  for (const round of [1 + 2 ** 32 + 1, 2 ** 53 - 1]) election.receive(3, looks(3, 100, round), 1);
  expect([election.round, take(), notes.length]).toEqual([1, [], 1]);
  election.receive(3, looks(3, 100, 2 ** 32), 1);
  expect(election.round).toBe(2 ** 32);
});

test('the winner notifies the voters that did not vote for it', () => {
  const { election, take } = open({ sid: 3, config: configOf(4) });
  election.look(0);
  for (const sid of [1, 2]) election.receive(sid, looks(3), 1);
  take();
  election.tick(1000);
  expect(take()).toEqual(['4: leading 3/100 1']);
});

test('the first LEADING notification of a server resets the resend backoff', () => {
  const { election, take } = open();
  election.look(0);
  while (election.deadline < 10_000) election.tick(election.deadline);
  take();
  const now = election.deadline - 1;
  election.receive(3, says('leading', 3, 200), now);
  expect(election.deadline).toBe(now + 200);
  election.tick(now + 200);
  expect(take()).toEqual(['2: looking 1/100 1', '3: looking 1/100 1']);
  election.receive(3, says('leading', 3, 200), now + 201);
  expect(election.deadline).toBe(now + 601);
});

test('an unanswered vote is resent with exponential backoff', () => {
  const { election, take } = open();
  election.look(0);
  take();
  const asked: number[] = [];
  while (asked.length < 11) {
    const { deadline } = election;
    election.tick(deadline);
    if (take().length === 2) asked.push(deadline);
  }
  expect(asked.slice(0, 4)).toEqual([200, 600, 1400, 3000]);
  expect(asked[10] - asked[9]).toBe(60_000);
});

test('a new connection gets the current vote, and resets the resend backoff', () => {
  const { election, take } = open();
  election.look(0);
  for (let i = 0; i < 6; i++) election.tick(election.deadline);
  take();
  const { deadline } = election;
  election.connected(2, deadline - 5000);
  expect([take(), election.deadline]).toEqual([['2: looking 1/100 1'], deadline - 4800]);
  election.connected(77, 0);
  expect(take()).toEqual([]);
});

test('votes of and for servers that may not vote do not count', () => {
  const { election, decided } = open({ sid: 1, config: configOf(3, 2) });
  election.look(0);
  election.receive(4, looks(1), 0);
  election.receive(5, looks(1), 0);
  election.receive(2, looks(4, 999), 0);
  election.receive(77, looks(1), 0);
  election.tick(5000);
  expect(decided).toEqual([]);
});

test('a server without a vote is answered in every state', () => {
  const { election, take } = open({ sid: 1, config: configOf(3, 1) });
  election.receive(4, looks(3), 0);
  expect(take()).toEqual([]);
  election.look(0);
  take();
  election.receive(4, looks(3), 0);
  election.receive(4, looks(3), 10);
  election.receive(99, looks(3), 10);
  expect(take()).toEqual(['4: looking 1/100 1', '99: looking 1/100 1']);
  election.settled('leading', 1);
  election.receive(4, looks(3), 11);
  expect(take()).toEqual(['4: leading 1/100 -1']);
});

test('a server with a leader answers those that look, with the epoch once it is established', () => {
  const { election, sent, take } = open({ sid: 1 });
  election.look(0);
  election.receive(2, looks(3), 0);
  election.receive(3, looks(3), 0);
  election.settled('following', 3);
  take();
  election.receive(2, looks(2, 100, 9), 1);
  election.receive(3, says('leading', 3, 100), 1);
  expect(take()).toEqual(['2: following 3/100 1']);
  election.established(8);
  expect(sent.map(([to, { peerEpoch }]) => [to, peerEpoch])).toEqual([[2, 8]]);
  take();
  election.receive(2, looks(2, 100, 9), 1);
  expect(sent.map(([to, { peerEpoch }]) => [to, peerEpoch])).toEqual([[2, 8]]);
  election.left();
  take();
  election.receive(2, looks(2, 100, 9), 1);
  expect(take()).toEqual([]);
});

test('a quorum that has a leader is joined, but only when the leader says that it leads', () => {
  const { election, decided } = open({ sid: 1, config: configOf(5) });
  election.look(0);
  for (const sid of [2, 3, 4]) election.receive(sid, says('following', 5, 300, 6, 4), 1);
  expect(decided).toEqual([]);
  election.receive(5, says('leading', 5, 250, 5, 4), 1);
  expect(decided).toEqual([{ leader: 5, zxid: 250, round: 5, peerEpoch: 4 }]);
  expect(election.round).toBe(5);
});

test('members in different epochs are not counted together', () => {
  const { election, decided } = open({ sid: 1 });
  election.look(0);
  election.receive(2, says('following', 3, 100, 1, 4), 1);
  election.receive(3, says('leading', 3, 100, 1, 5), 1);
  expect(decided).toEqual([]);
  election.receive(2, says('following', 3, 100, 9, 5), 1);
  expect(decided).toMatchObject([{ leader: 3, peerEpoch: 5 }]);
});

test('those that follow this server make it lead, in its own round only', () => {
  const { election, decided } = open({ sid: 1 });
  election.look(0);
  for (const sid of [2, 3]) election.receive(sid, says('following', 1, 100, 3), 1);
  expect(decided).toEqual([]);
  for (const sid of [2, 3]) election.receive(sid, says('following', 1, 100, 1), 1);
  expect(decided).toMatchObject([{ leader: 1 }]);
});

test('an observer has no vote, says so, and follows whom the voters elect', () => {
  const { election, take, decided } = open({ sid: 4, config: configOf(3, 1), connected: [1, 2, 3, 4] });
  election.look(0);
  expect(take()).toEqual(['1: looking -/- 1', '2: looking -/- 1', '3: looking -/- 1']);
  election.receive(1, looks(3), 1);
  election.receive(2, looks(3), 1);
  expect(decided).toEqual([]);
  election.tick(201);
  expect(decided).toMatchObject([{ leader: 3 }]);
});

test('a joining server reports its last zxid, but names no candidate', () => {
  const { election, take } = open({ sid: 9 });
  election.look(0);
  expect(take()[0]).toBe('1: looking -/100 1');
});

test('a server that may have lost what it acknowledged takes no part, and follows', () => {
  const { election, take, decided } = open({ sid: 2, zxid: undefined });
  election.look(0);
  expect(take()).toEqual(['1: looking 2/-1 1', '3: looking 2/-1 1']);
  election.receive(3, looks(3), 1);
  expect(take()).toEqual([]);
  election.tick(199);
  expect(decided).toEqual([]);
  election.receive(1, looks(3), 199);
  election.tick(399);
  expect(decided).toMatchObject([{ leader: 3 }]);
});

test('a wiped server does not lead just because others still follow it', () => {
  const { election, decided } = open({ sid: 3, zxid: undefined });
  election.look(0);
  for (const sid of [1, 2]) election.receive(sid, looks(3, 100), 1);
  for (const sid of [1, 2]) election.receive(sid, says('following', 3, 100), 1);
  election.tick(10_000);
  expect(decided).toEqual([]);
});

test('a wiped server gets no votes, but is sent those of the others', () => {
  const { election, take, decided } = open({ sid: 1, config: configOf(2) });
  election.look(0);
  take();
  election.receive(2, looks(2, zxidNone), 1);
  expect(take()).toEqual(['2: looking 1/100 1']);
  election.tick(5000);
  expect(decided).toEqual([]);
});

test('a voter with damaged data is not empty', () => {
  const { election, state, own } = open({ sid: 1, zxid: undefined });
  election.look(0);
  for (const sid of [2, 3]) election.receive(sid, looks(sid, zxidNone, 1, 4), 1);
  expect(state.newEnsembles).toBe(0);
  own.zxid = zxidNone;
  election.look(1);
  for (const sid of [2, 3]) election.receive(sid, looks(sid, zxidNone, 1, 0), 1);
  expect(state.newEnsembles).toBe(0);
});

test('a winner that sends votes but is unreachable gets no vote while another can win', () => {
  const { election, take, decided } = open({ sid: 1 });
  election.didNotLead(3, false);
  election.look(0);
  take();
  election.receive(3, looks(3, 900), 10);
  expect(take()).toEqual([]);
  election.receive(2, looks(2), 20);
  expect(take()).toEqual(['2: looking 2/100 1', '3: looking 2/100 1']);
  election.tick(220);
  expect(decided).toMatchObject([{ leader: 2 }]);
  // The exclusion ends, because it may be the only server that can lead.
  election.look(1000);
  take();
  election.receive(3, looks(3, 900, 2), 1000);
  election.tick(3000);
  expect(take(), 'Apache repeats its vote only in a new round').toContain('3: looking 1/100 3');
  election.receive(3, looks(3, 900, 3), 3000);
  expect(take()[0]).toBe('2: looking 3/900 3');
});

test('a winner that did not lead twice is passed over for a while, so that a majority can do without it', () => {
  const { election, take } = open({ sid: 4, config: configOf(5) });
  election.didNotLead(5, true);
  election.look(0);
  take();
  election.receive(5, looks(5), 0);
  expect(take()[0]).toBe('1: looking 5/100 1');
  election.didNotLead(5, true);
  election.look(1);
  take();
  election.receive(5, looks(5, 100, 2), 1);
  expect(take().filter((line) => line.includes('looking 5/'))).toEqual([]);
});

test('a server that leads again and again without this one is passed over too', () => {
  const { election, take } = open({ sid: 4, config: configOf(5) });
  election.look(0);
  for (const round of [1, 2]) {
    election.receive(5, looks(5, 100, round), round);
    election.receive(5, says('leading', 5, 100, round), round);
  }
  take();
  election.receive(5, looks(5, 100, 3), 3);
  expect(take().filter((line) => line.includes('looking 5/'))).toEqual([]);
});

test('a leader designated by a reconfiguration is advertised without an election', () => {
  const { election, take } = open({ sid: 1 });
  election.settled('following', 2);
  election.receive(3, looks(3), 0);
  expect(take()).toEqual(['3: following 2/100 -1']);
});
