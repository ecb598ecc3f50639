// Maps the core's request statistics to metrics.

import type { Latency } from '@corral/admin-client';
import { treeCapacity } from '@corral/config';
import type { ServerMode } from '@corral/config';
import type { EngineView, Probe, ReplicaStats } from '@corral/core';
import { eventTypes, opNames, opcodes } from '@corral/protocol';
import type { GaugeName, SummaryName } from './table.ts';
import type { Metrics } from './registry.ts';

const firedNames = new Map<number, SummaryName>([
  [eventTypes.nodeCreated, 'node_created_watch_count'],
  [eventTypes.nodeDeleted, 'node_deleted_watch_count'],
  [eventTypes.nodeDataChanged, 'node_changed_watch_count'],
  [eventTypes.nodeChildrenChanged, 'node_children_watch_count'],
]);

/** Records durations and sizes as the core reports them. */
export function requestProbe(metrics: Metrics): Probe {
  const updateWait = metrics.advanced('write_commitproc_time_ms');
  const local = metrics.advanced('local_write_committed_time_ms');
  const forwarded = metrics.advanced('server_write_committed_time_ms');
  const propagation = metrics.advanced('propagation_latency');
  const released = metrics.summary('reads_issued_from_session_queue');
  return {
    replied(ms) {
      local.record(ms);
      updateWait.record(ms);
    },
    released: (reads) => released.record(reads),
    applied: (by, ms) => (by === 'leader' ? forwarded : propagation).record(ms),
    fired(type, count) {
      const name = firedNames.get(type);
      if (name !== undefined) metrics.summary(name).record(count);
    },
  };
}

/** The latency of reads and writes together since the last reset, in ms; null before the first request. */
export function requestLatency(metrics: Metrics): Latency | null {
  const parts = [metrics.advanced('readlatency').sinceMark, metrics.advanced('updatelatency').sinceMark];
  const [reads, writes] = parts;
  if (reads.count + writes.count === 0) return null;
  return {
    min: Math.min(...parts.filter(({ count }) => count > 0).map(({ min }) => min)),
    avg: (reads.sum + writes.sum) / (reads.count + writes.count),
    max: Math.max(reads.max, writes.max),
  };
}

/** The mean latency of the requests of the last minutes; 0 if there were none. */
export function recentLatency(metrics: Metrics): number {
  const [reads, writes] = [metrics.advanced('readlatency').recent, metrics.advanced('updatelatency').recent];
  return (reads.sum + writes.sum) / Math.max(1, reads.count + writes.count);
}

export const treeGauges = (
  { tree: { memory, sizeBytes }, options }: EngineView,
  mode: ServerMode,
): Record<Extract<GaugeName, `tree_${string}`>, number> => ({
  tree_size_bytes: sizeBytes,
  tree_limit_bytes: options.treeBytesMax ?? 0,
  tree_capacity_bytes: treeCapacity(mode === 'standalone' ? mode : 'member'),
  tree_memory_bytes: memory.heldBytes,
  tree_unused_bytes: memory.unusedBytes,
});

/** Copies the replica's request counters into the metrics registry. Called on each scrape. */
export function copyRequestCounters(stats: ReplicaStats, metrics: Metrics): void {
  metrics.counter('connection_request_count').value = stats.connectionRequests;
  metrics.counter('connection_revalidate_count').value = stats.revalidations;
  metrics.counter('stale_sessions_expired').value = stats.staleSessionsExpired;
  metrics.counter('sessionless_connections_expired').value = stats.sessionlessExpired;
  metrics.counter('commit_count').value = stats.commits;
  metrics.counter('digest_mismatches_count').value = stats.digestMismatches;
  metrics.counter('outstanding_changes_removed').value = stats.commits;
  metrics.counter('bytes_received_count').value = stats.bytesReceived;
  metrics.counter('response_bytes').value = stats.bytesSent;
  metrics.counter('watch_bytes').value = stats.eventBytes;
  metrics.counter('ttl_node_created_count').value = stats.ttlNodesCreated;
  metrics.counter('ttl_node_deleted_count').value = stats.ttlNodesDeleted;
  metrics.counter('connection_drop_count').value = stats.hungUp + stats.cutOff;
  metrics.counter('greedy_connections_cut').value = stats.cutOff;
  metrics.counter('cached_reads').value = stats.cachedReads;
  metrics.counter('tree_growth_refused').value = stats.growthRefused;
  metrics.counter('large_replies').value = stats.largeReplies;
  metrics.counter('watches_refused').value = stats.watchesRefused;
  metrics.counter('cnxn_closed_without_zk_server_running').value = stats.closedWithoutLeader;
  metrics.counter('large_requests_rejected').value = stats.tooLarge + stats.throttled.largeRequests;
  metrics.counter('throttled_ops').value = stats.throttled.wait + stats.throttled.budget;
  metrics.counter('budget_exceeded_count').value = stats.throttled.budget;
  metrics.counter('budget_delay_count').value = stats.budgetDelays;
  metrics.counter('auth_attempts_refused').value = stats.throttled.failures;
  metrics.counter('request_throttle_wait_count').value = stats.throttleWaits;
  let total = 0;
  for (const name of opNames) {
    const count = stats.operations(opcodes[name]);
    metrics.operation(name).value = count;
    total += count;
  }
  metrics.counter('op_count_total').value = total;
}
