// Proves that each checker can fail, with a history whose first violation is that checker's invariant.

import { describe, expect, it } from 'vitest';
import { begin, historyOf, zxid } from '../testing/staged-history.ts';
import type { StagedHistory } from '../testing/staged-history.ts';
import { formatEnsembleConfig, openAcl } from '@corral/protocol';
import type { EnsembleConfig, SessionId, Zxid } from '@corral/protocol';
import type { RestoredState } from '@corral/core';
import { memberOf } from '../cluster/cluster.ts';
import { plainKnobs } from '../knobs/knobs.ts';
import { memberKind } from '../machine/member-machine.ts';
import * as configs from './configs.ts';
import { checkEphemerals } from './sessions.ts';
import * as epochs from './epochs.ts';
import * as proposals from './proposals.ts';
import * as state from './state.ts';

type Case = readonly [invariant: number, what: string, happens: (h: StagedHistory) => void];

describe('a correct history', () => {
  it('breaks no rule', () => {
    const h = historyOf((each) => {
      begin(each);
      each.lead(2, 2, [1, 3]);
      each.write(2, zxid(2, 1));
    });
    expect(h.ghost.violation).toBeUndefined();
    expect(h.ghost.committed.map((txn) => txn.zxid)).toEqual([zxid(1, 1), zxid(1, 2), zxid(2, 1)]);
  });
});

const elections: readonly Case[] = [
  [3, 'two leaders get a quorum for the same epoch', (h) => {
    h.discover(1, 1, [2]);
    h.writeEpoch(3, 'acceptedEpoch', 1);
    epochs.announced(h.ghost, h.view(3), 1);
    h.view(2).promised = 0;
    epochs.promised(h.ghost, h.view(2), 3, 1, 0, 0);
  }],
  [3, 'a leader is established without a quorum', (h) => {
    h.discover(1, 1, [2]);
    epochs.establish(h.ghost, h.attempt(1, 1));
  }],
  [3, 'two leaders are established in one epoch', (h) => {
    h.lead(1, 1, [2]);
    h.writeEpoch(3, 'acceptedEpoch', 1);
    h.writeEpoch(3, 'currentEpoch', 1);
    epochs.announced(h.ghost, h.view(3), 1);
    epochs.hasHistory(h.ghost, h.view(2), 3, 1);
    epochs.establish(h.ghost, h.attempt(1, 3));
  }],
  [4, 'an epoch is announced before it is on disk', (h) => epochs.announced(h.ghost, h.view(1), 1)],
  [4, 'an epoch is claimed that is not on disk', (h) => epochs.introduced(h.ghost, h.view(1), 1)],
  [4, 'an epoch is promised before it is on disk', (h) => epochs.promised(h.ghost, h.view(2), 1, 1, 0, 0)],
  [4, 'an epoch is promised twice', (h) => {
    h.discover(1, 1, [2]);
    epochs.promised(h.ghost, h.view(2), 1, 1, 0, 0);
  }],
  [5, 'the current epoch is above the accepted one', (h) => {
    h.writeEpoch(1, 'currentEpoch', 1);
    epochs.checkEpochFiles(h.ghost, h.view(1));
  }],
  [5, 'a promise names another current epoch than the disk', (h) => {
    h.writeEpoch(2, 'acceptedEpoch', 1);
    epochs.promised(h.ghost, h.view(2), 1, 1, 7, 0);
  }],
  [5, 'an epoch file goes back', (h) => {
    h.writeEpoch(1, 'acceptedEpoch', 2);
    h.watch.started(1, 0);
    h.writeEpoch(1, 'acceptedEpoch', 1);
    h.watch.afterEvent();
  }],
  [6, 'the epoch is on disk without its history', (h) => {
    h.lead(1, 1, [2]);
    h.write(1, zxid(1, 1), [1, 2]);
    h.discover(2, 1, [2, 3]);
    epochs.currentEpochChanged(h.ghost, h.view(3), 2);
  }],
  [7, 'a history is acknowledged before the epoch is on disk', (h) => {
    h.discover(1, 1, [2]);
    epochs.hasHistory(h.ghost, h.view(2), 1, 1);
  }],
  [7, 'a history is acknowledged that is not there', (h) => {
    h.lead(1, 1, [2]);
    h.write(1, zxid(1, 1), [1, 2]);
    h.discover(2, 1, [2, 3]);
    h.writeEpoch(3, 'currentEpoch', 2);
    epochs.hasHistory(h.ghost, h.view(3), 1, 2);
  }],
  [13, 'a proposal reappears that an intermediate leader did not have', (h) => {
    h.lead(1);
    h.propose(1, zxid(1, 1));
    h.log([1], zxid(1, 1));
    h.lead(2, 2, [3]);
    h.discover(3, 1, [2]);
    h.log([2], zxid(1, 1));
    for (const sid of [1, 2]) h.writeEpoch(sid, 'currentEpoch', 3);
    epochs.hasHistory(h.ghost, h.view(2), 1, 3);
    epochs.establish(h.ghost, h.attempt(3, 1));
  }],
  [14, 'a leader needs a follower whose history is longer', (h) => {
    h.lead(1);
    h.propose(1, zxid(1, 1));
    h.log([2], zxid(1, 1));
    h.discover(2, 1, [2]);
    epochs.sentNewLeader(h.ghost, h.attempt(2, 1));
  }],
  [15, 'a leader lacks a committed transaction', (h) => {
    h.lead(1, 1, [2]);
    h.write(1, zxid(1, 1), [1, 2]);
    h.discover(2, 3, [2]);
    for (const sid of [2, 3]) h.writeEpoch(sid, 'currentEpoch', 2);
    epochs.hasHistory(h.ghost, h.view(2), 3, 2);
    epochs.establish(h.ghost, h.attempt(2, 3));
  }],
  [18, 'a vote has a later zxid than the disk', (h) => epochs.voted(h.ghost, h.view(1), 1, zxid(1, 1), 0)],
  [18, 'a vote has an earlier zxid than the disk', (h) => {
    begin(h);
    epochs.voted(h.ghost, h.view(1), 1, zxid(1, 1), 1);
  }],
  [18, 'a vote names an epoch that is not on disk', (h) => epochs.voted(h.ghost, h.view(1), 1, 0, 3)],
  [24, 'a server that has lost its disk votes', (h) => {
    begin(h);
    h.watch.wiped(3);
    h.disks.get(3)!.wipe();
    epochs.voted(h.ghost, h.view(3), 1, 0, 0);
  }],
]; // prettier-ignore

const broadcasts: readonly Case[] = [
  [1, 'a zxid has two contents', (h) => {
    begin(h);
    h.propose(1, zxid(1, 2), 'other');
  }],
  [2, 'a counter is left out', (h) => {
    begin(h);
    h.propose(1, zxid(1, 4));
  }],
  [2, 'a counter is too high', (h) => {
    h.ghost.counterMax = 1;
    h.ghost.counterSlack = 0;
    begin(h);
  }],
  [8, 'an acknowledged proposal is not on disk', (h) => {
    h.lead(1);
    h.propose(1, zxid(1, 1));
    proposals.acknowledged(h.ghost, h.view(2), zxid(1, 1));
  }],
  [8, 'the predecessor of an acknowledged proposal is not on disk', (h) => {
    h.lead(1);
    for (const counter of [1, 2]) h.propose(1, zxid(1, counter));
    h.log([1], zxid(1, 1));
    h.ghost.servers.get(2)!.history.added = undefined;
    h.log([2], zxid(1, 2));
    proposals.acknowledged(h.ghost, h.view(2), zxid(1, 2));
  }],
  [8, 'an ACK has no proposal', (h) => proposals.acknowledged(h.ghost, h.view(2), zxid(1, 1))],
  [8, 'a message is sent before its disk operation completes', (h) => h.watch.brokenFence(1, 5, 4)],
  [9, 'a transaction is committed with only one copy on disk', (h) => {
    h.lead(1);
    h.propose(1, zxid(1, 1));
    h.log([1], zxid(1, 1));
    proposals.committed(h.ghost, h.attempt(1, 1), zxid(1, 1));
  }],
  [9, 'a transaction is committed before its predecessor', (h) => {
    h.lead(1);
    for (const counter of [1, 2]) h.propose(1, zxid(1, counter));
    for (const counter of [1, 2]) h.log([1, 2, 3], zxid(1, counter));
    proposals.committed(h.ghost, h.attempt(1, 1), zxid(1, 2));
  }],
  [9, 'a commit has no proposal', (h) => {
    h.lead(1);
    proposals.committed(h.ghost, h.attempt(1, 1), zxid(1, 1));
  }],
  [11, 'a log record has no proposal', (h) => h.log([1], zxid(1, 1))],
  [11, 'something is logged that no leader has proposed', (h) => {
    proposals.proposed(h.ghost, 2, h.txn(zxid(1, 1)), h.payload(zxid(1, 1)), 'logged');
  }],
  [17, 'a log has a hole', (h) => {
    h.lead(1);
    for (const counter of [1, 2, 3]) h.propose(1, zxid(1, counter));
    h.log([2], zxid(1, 1));
    h.log([2], zxid(1, 3));
  }],
]; // prettier-ignore

const states: readonly Case[] = [
  [10, 'a server applies an uncommitted transaction', (h) => {
    begin(h);
    h.propose(1, zxid(1, 3));
    h.view(2).servesOn = 1;
    state.applied(h.ghost, h.view(2), zxid(1, 3), 1n);
  }],
  [12, 'the applied zxid decreases', (h) => {
    begin(h);
    h.view(2).servesOn = 1;
    state.applied(h.ghost, h.view(2), zxid(1, 2), 2n);
    state.applied(h.ghost, h.view(2), zxid(1, 1), 1n);
  }],
  [16, 'a committed transaction is on too few disks', (h) => {
    begin(h);
    h.view(2).history.shrunk = h.view(3).history.shrunk = undefined;
    for (const sid of [2, 3]) h.disks.get(sid)!.wipe();
    state.checkDurability(h.ghost);
  }],
  [17, 'a server starts with less than its disk has', (h) => {
    begin(h);
    state.checkStart(h.ghost, h.view(1), zxid(1, 1));
  }],
  [19, 'a committed transaction disappears from a disk', (h) => {
    begin(h);
    h.loseLog(3, '/data/log.100000001');
    void h.view(3).history.last;
  }],
  [19, 'a truncation removes a transaction that only a snapshot held', (h) => {
    h.view(3).heldAtTrunc = zxid(1, 1);
    h.watch.truncatedTo(3, zxid(1, 1));
  }],
  [19, 'a snapshot past the truncation point remains', (h) => {
    for (const at of ['100000001', '100000002']) h.files(3).writeDurably(`/data/snapshot.${at}`, new Uint8Array(4));
    h.watch.truncatedTo(3, zxid(1, 1));
  }],
  [19, 'a truncation is not durable', (h) => {
    h.lead(1);
    h.propose(1, zxid(1, 1));
    h.log([3], zxid(1, 1));
    h.disks.get(3)!.truncate('/data/log.100000001', 20);
    h.watch.truncatedTo(3, zxid(1, 1));
  }],
  [20, 'a snapshot holds an uncommitted transaction', (h) => {
    begin(h);
    state.snapshotTaken(h.ghost, h.view(1), zxid(1, 3), undefined);
  }],
  [20, 'a snapshot holds another tree', (h) => {
    begin(h);
    h.view(2).servesOn = 1;
    state.applied(h.ghost, h.view(2), zxid(1, 2), 2n);
    state.snapshotTaken(h.ghost, h.view(1), zxid(1, 2), 3n);
  }],
  [20, 'a restart would find another tree', (h) => {
    begin(h);
    state.applied(h.ghost, h.view(2), zxid(1, 2), 2n);
    state.checkRestart(h.ghost, 1, zxid(1, 2), 3n);
  }],
  [21, 'a snapshot cannot be read', (h) => state.unreadable(h.ghost, h.view(1), zxid(1, 1), 'it is empty')],
  [21, 'there is a gap between the snapshot and the log', (h) => {
    begin(h);
    h.write(1, zxid(1, 3), [1, 2]);
    h.ghost.servers.get(3)!.history.added = h.ghost.servers.get(3)!.history.shrunk = undefined;
    h.loseLog(3, '/data/log.100000001');
    h.log([3], zxid(1, 3));
    state.checkRestorable(h.ghost, h.view(3));
  }],
  [22, 'two servers have different trees', (h) => {
    begin(h);
    for (const sid of [2, 3]) {
      h.view(sid).servesOn = sid;
      state.applied(h.ghost, h.view(sid), zxid(1, 2), BigInt(sid));
    }
  }],
  [22, 'two servers have different sessions', (h) => {
    for (const sid of [2, 3]) checkEphemerals(h.ghost, sid, stateOf({ sessions: [1, sid], ephemeralOf: 1 }));
  }],
  [34, 'an ephemeral has no session', (h) => {
    checkEphemerals(h.ghost, 2, stateOf({ sessions: [1], ephemeralOf: 2 }));
  }],
]; // prettier-ignore

const configurations: readonly Case[] = [
  [23, 'a configuration is committed without a quorum of its voters', (h) => {
    begin(h);
    h.ghost.pendingConfigs.set(zxid(1, 3), configOf(zxid(1, 3), [1, 2, 4, 5]));
    h.write(1, zxid(1, 3));
  }],
  [23, 'a configuration is proposed while another is pending', (h) => {
    begin(h);
    for (const counter of [3, 4]) h.propose(1, zxid(1, counter), configOf(zxid(1, counter), [1, 2]));
  }],
  [23, 'a leader brings a configuration that no majority of it has', (h) => {
    h.discover(1, 1, [2]);
    h.attempt(1, 1).config = configOf(zxid(1, 0), [1, 4, 5]);
    for (const sid of [1, 2]) h.writeEpoch(sid, 'currentEpoch', 1);
    epochs.hasHistory(h.ghost, h.view(2), 1, 1);
    epochs.establish(h.ghost, h.attempt(1, 1));
  }],
  [23, 'a server activates an uncommitted configuration', (h) => {
    begin(h);
    configs.activated(h.ghost, h.view(2), configOf(zxid(1, 3), [1, 2]));
  }],
  [23, 'a server goes back to an older configuration', (h) => {
    h.ghost.configure(configOf(zxid(1, 2), [1, 2, 3]));
    for (const counter of [2, 1]) configs.activated(h.ghost, h.view(2), configOf(zxid(1, counter), [1, 2, 3]));
  }],
  [23, 'a member has another configuration in the end', (h) => {
    h.ghost.configure(configOf(zxid(1, 2), [1, 2, 3]));
    const old = formatEnsembleConfig(configOf(zxid(1, 1), [1, 2, 3]));
    configs.checkConfigs(h.ghost, [{ sid: 2, inMemory: old, onDisk: old }]);
  }],
  [23, 'a member has another configuration on disk than in memory', (h) => {
    const config = configOf(zxid(1, 2), [1, 2, 3]);
    h.ghost.configure(config);
    configs.checkConfigs(h.ghost, [{ sid: 2, inMemory: formatEnsembleConfig(config), onDisk: 'no file' }]);
  }],
]; // prettier-ignore

function configOf(version: number, voters: readonly number[]): EnsembleConfig {
  return { version: version as Zxid, members: new Map(voters.map((sid) => [sid, memberOf(sid, 'participant')])) };
}

/** A state at 1.2 with these sessions, one of which has an ephemeral. */
function stateOf(what: { readonly sessions: readonly number[]; readonly ephemeralOf: number }): RestoredState {
  const target = memberKind.emptyState(1, plainKnobs);
  target.tree.addSystemNodes();
  for (const id of what.sessions) target.session(BigInt(id) as SessionId, 4000);
  const header = { clientId: BigInt(what.ephemeralOf) as SessionId, cxid: 1, zxid: zxid(1, 2) as Zxid, time: 0 };
  const create = {
    kind: 'create',
    code: 1,
    path: '/e',
    data: null,
    acl: openAcl,
    ephemeral: true,
    parentCversion: 1,
    ttlMs: 0,
  } as const;
  target.tree.apply(header, create);
  target.tree.lastZxid = header.zxid;
  return target;
}

describe('rules of elections', () => {
  it.each(elections)('%i is broken when %s', (invariant, _what, happens) => {
    expect(historyOf(happens).broken).toBe(invariant);
  });
});

describe('rules of the broadcast', () => {
  it.each(broadcasts)('%i is broken when %s', (invariant, _what, happens) => {
    expect(historyOf(happens).broken).toBe(invariant);
  });
});

describe('rules of the state', () => {
  it.each(states)('%i is broken when %s', (invariant, _what, happens) => {
    expect(historyOf(happens).broken).toBe(invariant);
  });
});

describe('rules of configurations', () => {
  it.each(configurations)('%i is broken when %s', (invariant, _what, happens) => {
    expect(historyOf(happens).broken).toBe(invariant);
  });
});

it('a configuration proposed by a deposed leader is not pending', () => {
  const h = historyOf((each) => {
    begin(each);
    each.lead(2, 2, [3]);
    each.propose(1, zxid(1, 3), configOf(zxid(1, 3), [1, 4, 5]));
    each.write(2, zxid(2, 1), [2, 3]);
  });
  expect(h.ghost.proposals.has(zxid(1, 3))).toBe(true);
  expect(h.broken).toBeUndefined();
});

it("a leader's configuration is committed once a quorum has its history, even without an announcement", () => {
  const config = configOf(zxid(1, 0), [1, 2, 3]);
  const startedBy = (followers: readonly number[]): StagedHistory =>
    historyOf((h) => {
      h.discover(1, 1, [2, 3]);
      h.attempt(1, 1).config = config;
      for (const sid of [1, ...followers]) h.writeEpoch(sid, 'currentEpoch', 1);
      for (const sid of followers) epochs.hasHistory(h.ghost, h.view(sid), 1, 1);
      configs.activated(h.ghost, h.view(2), config);
    });
  expect(startedBy([2]).broken).toBeUndefined();
  expect(startedBy([2]).ghost.config).toBe(config);
  expect(startedBy([]).broken).toBe(23);
});

it('a configuration is committed once both quorums have it on disk, even without a COMMIT', () => {
  const config = configOf(zxid(1, 3), [1, 2, 3]);
  const onDisksOf = (sids: readonly number[]): StagedHistory =>
    historyOf((h) => {
      begin(h);
      h.propose(1, zxid(1, 3), config);
      h.log(sids, zxid(1, 3), config);
      configs.activated(h.ghost, h.view(1), config);
    });
  expect(onDisksOf([1, 2]).broken).toBeUndefined();
  expect(onDisksOf([1, 2]).ghost.config).toEqual(config);
  expect(onDisksOf([1]).broken).toBe(9);
});
