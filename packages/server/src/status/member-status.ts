// Facts about the role of a member: the part of HostFacts that a standalone server does not have.

import type { InputBody, Probe, ZabNode } from '@corral/core';
import type { EnsembleFacts, GuardFacts, LearnerFacts } from './server-status.ts';
import type { RoleGaugeName } from '../metrics/table.ts';
import type { Metrics } from '../metrics/registry.ts';

export function memberFacts(zab: ZabNode, step: (input: InputBody) => void): EnsembleFacts {
  const { known, leaderSid } = zab;
  const { options, quorums, epochs } = known;
  return {
    sid: options.sid,
    config: quorums.committed.config,
    isVoter: quorums.committed.isVoter(options.sid),
    state: zab.state === 'leaving' ? 'looking' : zab.state,
    phase: phaseOf(zab),
    leader: zab.isServing ? leaderSid : undefined,
    acceptedEpoch: epochs.accepted,
    currentEpoch: epochs.current,
    learners: learnersOf(zab),
    guards: guardFacts(zab, step),
    decision: (zxid) => zab.known.trace.find(zxid as Parameters<typeof zab.known.trace.find>[0]),
  };
}

function guardFacts({ known, guards }: ZabNode, step: (input: InputBody) => void): GuardFacts {
  return {
    status: () => ({
      hasVote: !known.isUnknown && known.quorums.isVoter(known.options.sid),
      hasData: guards.hasData,
      historyId: known.epochs.historyId ?? 0,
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

function phaseOf({ role }: ZabNode): EnsembleFacts['phase'] {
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

function learnersOf(zab: ZabNode): LearnerFacts[] {
  const { role, known } = zab;
  const { now, wall } = known;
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
      // An observer acknowledges nothing: what is decided has been sent to it.
      lastZxid: learner.isObserver && learner.isForwarded ? zab.known.history.committed : learner.acked,
      queuedBytes: learner.link.backlog,
    }));
}

export function memberGauges(zab: ZabNode): Partial<Record<RoleGaugeName, number>> {
  const { committed } = zab.known.quorums;
  const gauges: Partial<Record<RoleGaugeName, number>> = { quorum_size: committed.voters.length };
  if (zab.role?.kind === 'observing' && zab.leaderSid !== undefined) gauges.observer_master_id = zab.leaderSid;
  if (zab.role?.kind !== 'leading' || !zab.isServing) return gauges;
  const learners = learnersOf(zab);
  const synced = learners.filter(({ isSynced }) => isSynced);
  const followers = synced.filter(({ isObserver }) => !isObserver);
  const { stats } = zab.known;
  return {
    ...gauges,
    learners: learners.length,
    synced_followers: followers.length,
    synced_non_voting_followers: followers.filter(({ sid }) => !committed.isVoter(sid)).length,
    synced_observers: synced.length - followers.length,
    pending_syncs: zab.role.broadcast?.pendingSyncs ?? 0,
    leader_uptime: Math.round(zab.known.now - stats.servingSince),
    last_proposal_size: stats.lastProposalBytes,
    max_proposal_size: stats.maxProposalBytes,
    min_proposal_size: stats.minProposalBytes,
  };
}

/** Counters that the core keeps as fields. */
export function copyMemberCounters({ known: { stats } }: ZabNode, metrics: Metrics): void {
  metrics.counter('looking_count').value = stats.elections;
  metrics.counter('proposal_count').value = stats.proposals;
  metrics.counter('prep_processor_request_queued').value = stats.proposals;
  metrics.counter('outstanding_changes_queued').value = stats.proposals;
  metrics.counter('quit_leading_due_to_disloyal_voter').value = stats.disloyalVoters;
  metrics.counter('revalidate_count').value = stats.revalidations;
  metrics.counter('diff_count').value = stats.syncs.DIFF + stats.syncs.TRUNC;
  metrics.counter('snap_count').value = stats.syncs.SNAP;
  metrics.counter('learner_proposal_received_count').value = stats.proposalsReceived;
  metrics.counter('learner_commit_received_count').value = stats.commitsReceived;
}

/** Durations go to the metrics as they come. `self`: number of this server. */
export function memberProbe(metrics: Metrics, self: number): Probe {
  const decided = metrics.advanced('quorum_ack_latency');
  const own = metrics.advanced('proposal_ack_creation_latency');
  const followers = metrics.advancedSet('ack_latency');
  const waited = metrics.advanced('sync_processor_queue_and_flush_time_ms');
  return {
    measured(name, value, key) {
      const whole = Math.round(value);
      if (name === 'learner_handler_qp_size') metrics.summarySet(name).of(String(key)).record(value);
      else if (name === 'learner_handler_qp_time_ms') metrics.advancedSet(name).of(String(key)).record(whole);
      else metrics.summary(name).record(whole);
    },
    accepted(sid, ms) {
      const whole = Math.round(ms);
      if (sid !== self) return followers.of(String(sid)).record(whole);
      own.record(whole);
      waited.record(whole);
    },
    decided: (_sid, ms) => decided.record(Math.round(ms)),
  };
}
