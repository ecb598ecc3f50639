// The ensemble status of a member: its role, its learners, and what keeps it out of a quorum.

import type { InputBody, ZabNode } from '@corral/core';
import type { EnsembleStatus, GuardStatus, LearnerStatus } from './server-status.ts';
import type { RoleGaugeName } from '../metrics/table.ts';

export function memberStatus(zab: ZabNode, step: (input: InputBody) => void): EnsembleStatus {
  const { local, leaderSid, role } = zab;
  const { options, quorums, epochs } = local;
  return {
    sid: options.sid,
    config: quorums.committed.config,
    isVoter: quorums.committed.isVoter(options.sid),
    isConfigReadOnly: options.isConfigReadOnly === true,
    state: zab.state === 'leaving' ? 'looking' : zab.state,
    phase: phaseOf(zab),
    leader: zab.isServing ? leaderSid : undefined,
    leaderHeardAt:
      role === undefined || role.kind === 'leading' ? undefined : local.wall - (local.now - role.timeout.heardAt),
    acceptedEpoch: epochs.accepted,
    currentEpoch: epochs.current,
    learners: learnersOf(zab),
    interruption: local.stats.lastInterruption,
    guards: guardStatus(zab, step),
    decision: (zxid) => zab.local.trace.find(zxid as Parameters<typeof zab.local.trace.find>[0]),
  };
}

function guardStatus({ local, guards }: ZabNode, step: (input: InputBody) => void): GuardStatus {
  return {
    status: () => ({
      hasVote: local.vote.isHeld && local.quorums.isVoter(local.options.sid),
      hasData: local.hasData,
      historyId: local.epochs.historyId ?? 0,
      lastLogged: local.history.last,
      nextConfig: local.quorums.lastSeen?.config,
      obstacles: guards.obstacles,
    }),
    initialize(emptyObservers, dryRun) {
      const refusal = guards.whyNotInitialize(emptyObservers);
      if (refusal === undefined && !dryRun) step({ kind: 'initialize', emptyObservers });
      return refusal;
    },
    acceptConfig(version) {
      const offered = guards.offered(version);
      if (typeof offered === 'string') return offered;
      step({ kind: 'acceptConfig', version });
      return undefined;
    },
  };
}

function phaseOf({ role }: ZabNode): EnsembleStatus['phase'] {
  switch (role?.phase) {
    case undefined:
      return 'election';
    case 'connecting':
    case 'discovery':
      return 'discovery';
    case 'broadcast':
    case 'serving':
      return 'broadcast';
    default:
      return 'synchronization';
  }
}

function learnersOf(zab: ZabNode): LearnerStatus[] {
  const { role, local } = zab;
  const { now, wall } = local;
  if (role?.kind !== 'leading') return [];
  return [...role.learners.values()]
    .filter(({ sid, isGone }) => sid >= 0 && !isGone)
    .map((learner) => ({
      sid: learner.sid,
      address: learner.link.address,
      isObserver: learner.isObserver,
      isSynced: learner.hasHistory && learner.isForwarded,
      sync: learner.sync,
      connectedAt: Math.round(wall - (now - learner.since)),
      heardAt: wall - (now - learner.heardAt),
      // Observers send no ACKs, so report the last commit sent to them.
      lastZxid: learner.isObserver && learner.isForwarded ? zab.local.history.committed : learner.acked,
      queuedBytes: learner.queue.backlog,
      queuedMs: Math.round(Math.max(0, now - learner.queuedSince)),
    }));
}

export function memberGauges(zab: ZabNode): Partial<Record<RoleGaugeName, number>> {
  const { committed } = zab.local.quorums;
  const gauges: Partial<Record<RoleGaugeName, number>> = {
    quorum_size: committed.voters.length,
    reconfig_enabled: Number(zab.local.options.reconfigEnabled),
    can_store_config: Number(zab.local.options.isConfigReadOnly !== true),
  };
  if (zab.role?.kind === 'observing' && zab.leaderSid !== undefined) gauges.observer_master_id = zab.leaderSid;
  if (zab.role?.kind !== 'leading' || !zab.isServing) return gauges;
  const learners = learnersOf(zab);
  const synced = learners.filter(({ isSynced }) => isSynced);
  const followers = synced.filter(({ isObserver }) => !isObserver);
  const { stats } = zab.local;
  return {
    ...gauges,
    learners: learners.length,
    synced_followers: followers.length,
    synced_non_voting_followers: followers.filter(({ sid }) => !committed.isVoter(sid)).length,
    synced_observers: synced.length - followers.length,
    pending_syncs: zab.role.broadcast?.pendingSyncs ?? 0,
    leader_uptime: Math.round(zab.local.now - stats.servingSince),
    last_proposal_size: stats.lastProposalBytes,
    max_proposal_size: stats.maxProposalBytes,
    min_proposal_size: stats.minProposalBytes,
  };
}
