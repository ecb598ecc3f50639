// Answers of the AdminServer for a member in each role; keys and words are those of ZooKeeper 3.9.5.

import { describe, expect, it } from 'vitest';
import { allNames, conf, dump, monitorLines } from '@corral/member';
import type { EnsembleStatus, ServerStatus } from '@corral/member';
import { parseEnsembleConfig } from '@corral/protocol';
import * as commands from './ensemble-commands.ts';
import { fakeStatus } from '../../../member/src/status/testing/fake-status.ts';

const config = parseEnsembleConfig(
  [
    'server.1=zk1:2888:3888:participant;0.0.0.0:2181',
    'server.2=[::1]:2888:3888:participant;[::1]:2181',
    'server.3=zk3:2888:3888:observer;0.0.0.0:2181',
    'version=100000000',
  ].join('\n'),
);
const observer = {
  sid: 3,
  address: '10.0.0.3:51000',
  isObserver: true,
  isSynced: true,
  sync: 'SNAP',
  connectedAt: 1000,
  lastZxid: 0x100000004,
  queuedBytes: 12,
};

function member(changes: Partial<EnsembleStatus>, mode: 'leader' | 'follower' | 'looking'): ServerStatus {
  const ensemble: EnsembleStatus = {
    sid: 2,
    config,
    isVoter: true,
    state: 'leading',
    phase: 'broadcast',
    leader: 2,
    acceptedEpoch: 1,
    currentEpoch: 1,
    learners: [observer, { ...observer, sid: 1, isObserver: false, sync: 'DIFF' }],
    guards: {
      status: () => ({
        hasVote: true,
        hasData: true,
        historyId: 1,
        lastLogged: 0,
        nextConfig: undefined,
        obstacles: [],
      }),
      initialize: () => 'refused',
      acceptConfig: () => 'refused',
    },
    decision: (zxid) =>
      zxid === 0x100000002
        ? {
            zxid: zxid as never,
            proposed: { by: 2, at: 10 },
            accepted: [{ by: 1, at: 12, afterMs: 2 }],
            decided: undefined,
          }
        : undefined,
    ...changes,
  };
  return fakeStatus([], { ensemble: () => ensemble, mode: () => mode, lastZxid: () => 0x100000004 });
}

const leading = member({}, 'leader');
const following = member({ state: 'following', leader: 1, learners: [] }, 'follower');
const looking = member({ state: 'looking', phase: 'election', leader: undefined, learners: [] }, 'looking');

describe('of a member', () => {
  it('every member with a leader reports its id and address', () => {
    expect(commands.leader(leading)).toEqual({ is_leader: true, leader_id: 2, leader_ip: '::1' });
    expect(commands.leader(following)).toEqual({ is_leader: false, leader_id: 1, leader_ip: 'zk1' });
    expect(commands.leader(looking)).toEqual({ error: 'server is not initialized' });
  });

  it('voting_view lists only voters', () => {
    const two = {
      server_addresses: ['[::1]:2888'],
      election_addresses: ['[::1]:3888'],
      client_address: '[::1]:2181',
      learner_type: 'participant',
    };
    expect(commands.votingView(following)).toEqual({
      current_config: new Map([
        ['1', expect.objectContaining({ learner_type: 'participant' })],
        ['2', two],
      ]),
    });
  });

  it('zabstate reports phase, vote and epochs, even without a leader', () => {
    expect(commands.zabState(leading)).toMatchObject({ is_leader: true, voting: true, zabstate: 'broadcast' });
    expect(commands.zabState(leading)).toMatchObject({ zab_epoch: 1, zab_counter: 4, leader_id: 2, current_epoch: 1 });
    expect(commands.zabState(looking)).toMatchObject({ is_leader: false, zabstate: 'election', leader_id: -1 });
    expect(commands.zabState(leading)).toMatchObject({ quorum_address: { one: '[::1]:2888', all_ports: [2888] } });
  });

  it('observers and learners are those of the leader', () => {
    expect(commands.observers(leading)).toMatchObject({ synced_observers: 1, observers: [{ sid: 3 }] });
    expect(commands.observers(following)).toEqual({ synced_observers: 0, observers: [] });
    expect(commands.learners(leading)).toMatchObject({
      learners: [
        { sid: 3, type: 'observer', synchronised_by: 'SNAP', last_zxid: '0x100000004', queued_bytes: 12 },
        { sid: 1, type: 'follower', synchronised_by: 'DIFF' },
      ],
    });
  });

  it('a decision has its three phases, and what is not known is null', () => {
    expect(commands.decision(leading, { zxid: '0x100000002' })).toEqual({
      zxid: '0x100000002',
      asked_server: 2,
      prepare: { proposed_by: 2, at: 10 },
      accept: [{ accepted_by: 1, at: 12, after_ms: 2 }],
      decide: null,
    });
    expect(commands.decision(leading, { zxid: '0x1' })).toEqual({
      error: expect.stringContaining('has no record of 0x1'),
    });
    expect(commands.decision(leading, { zxid: '17' })).toEqual({ error: expect.stringContaining('hexadecimal') });
    expect(commands.decision(fakeStatus(), { zxid: '0x1' })).toEqual({ error: expect.stringContaining('standalone') });
  });
});

describe('words of a member', () => {
  it('conf includes the membership', () => {
    const lines = conf(following).join('');
    expect(lines).toMatch(/electionAlg=3\nelectionPort=3888\nquorumPort=2888\npeerType=0\nmembership: \nserver\.1=/);
    expect(lines.endsWith('version=100000000')).toBe(true);
  });

  it('dump shows expiry times only on the leader', () => {
    expect([...dump(leading, allNames)].join('')).toContain('Session Sets (2)/(2):');
    expect([...dump(following, allNames)].join('')).toContain('Global Sessions(2):\n0x100001b484f0003\n');
  });

  it('mntr names state and phase', () => {
    expect([...monitorLines(following, allNames)].slice(1, 3)).toEqual([
      'zk_server_state\tfollower\n',
      'zk_peer_state\tfollowing - broadcast\n',
    ]);
  });
});
