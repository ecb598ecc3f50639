// Maps the Zab statistics of an ensemble member to metrics.

import type { Probe, ZabNode } from '@corral/core';
import type { Metrics } from './registry.ts';

/** Copies the Zab node's counters into the metrics registry. Called on each scrape. */
export function copyMemberCounters({ local: { stats } }: ZabNode, metrics: Metrics): void {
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

/** Records durations as the core reports them. `self` is this server's id. */
export function memberProbe(metrics: Metrics, self: number): Probe {
  const committed = metrics.advanced('quorum_ack_latency');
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
    decided: (_sid, ms) => committed.record(Math.round(ms)),
  };
}
