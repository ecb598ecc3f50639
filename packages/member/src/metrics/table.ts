// Every metric with its description. The registry, the output formats and docs/reference/metrics.md derive from it.
// Times are milliseconds unless the name says otherwise. As in Apache, ensemble metrics are zero on a standalone
// server. Metrics of Java internals stay at zero, so that existing dashboards keep working.

/** Gauges, computed on each scrape. Their order matches the first lines of `mntr`. */
export const gauges = {
  ephemerals_count: 'Ephemeral nodes.',
  num_alive_connections: 'Open client connections.',
  avg_latency: 'Mean time from reading a request to answering it.',
  outstanding_requests: 'Requests in progress.',
  znode_count: 'Nodes of the tree.',
  global_sessions: 'Sessions known to every server.',
  max_latency: 'Longest time to answer a request.',
  min_latency: 'Shortest time to answer a request.',
  packets_received: 'Requests and four-letter words read.',
  packets_sent: 'Replies and watch events written.',
  uptime: 'Time since the server started serving.',
  session_passwords_keyed: '1 if new sessions get a password that cannot be guessed, else 0. Not in Apache.',
  access_rules_enabled: '1 if access rules are enforced, else 0. Not in Apache.',
  watch_count: 'Watches set.',
  watch_memory_bytes: 'Memory for watches. Not in Apache.',
  client_input_bytes: 'Bytes of requests that have not arrived completely. Not in Apache.',
  client_output_bytes: 'Bytes of replies and events that clients have not read. Not in Apache.',
  approximate_data_size: 'Bytes of paths and data in the tree.',
  tree_memory_bytes: 'Memory that the tree occupies, including tree_unused_bytes. Not in Apache.',
  tree_unused_bytes: 'Memory of deleted nodes and replaced values that awaits reuse or compaction. Not in Apache.',
  tree_size_bytes: 'Size of the tree as treeBytesMax counts it: nodes, paths, data and distinct ACLs. Not in Apache.',
  tree_limit_bytes: "This server's treeBytesMax; 0 means no limit. Not in Apache.",
  tree_capacity_bytes: "Size of the tree that this server's memory allows: the default of treeBytesMax. Not in Apache.",
  local_sessions: 'Sessions known to this server only.',
  open_file_descriptor_count: 'Open files and sockets of the process.',
  max_file_descriptor_count: 'Files and sockets the process may open.',
  connection_drop_probability: 'Chance that the connection throttle refuses a connection.',
  last_client_response_size: 'Bytes of the last reply.',
  max_client_response_size: 'Bytes of the largest reply.',
  min_client_response_size: 'Bytes of the smallest reply.',
  outstanding_tls_handshake: 'TLS handshakes in progress.',
  auth_failed_count: 'Authentications that failed.',
  stalled: '1 while the disk is stalled. A member then refuses clients, unless it is the only voter.',
  disk_stall_ms: 'Time for which a write to the transaction log or an epoch file has made no progress.',
  snapshot_stall_ms: 'Time for which a snapshot write has made no progress.',
  log_pending_bytes: 'Bytes of transactions that wait for the local disk.',
  txns_too_long_count:
    'Writes refused because their transaction would exceed jute.maxbuffer plus jute.maxbuffer.extrasize.',
  non_mtls_remote_conn_count: 'Connections from other machines without a client certificate.',
  non_mtls_local_conn_count: 'Connections from this machine without a client certificate.',
  history_reach_seconds: 'Age of the oldest state that the snapshots and logs can rebuild. Not in Apache.',
  history_bytes: 'Disk space of snapshots, logs and client labels. Not in Apache.',
  history_limit_bytes: 'The limit of history_bytes, from history.maxSizeInMb. Not in Apache.',
  set_aside_bytes: 'Disk space of the directories damaged-*, differing-* and discarded-*. Not in Apache.',
  disk_space_low:
    '1 if a data volume has under 20 % and under 20 GiB free, or no space for two snapshots, else 0. Not in Apache.',
  disk_free_bytes: 'Free space on the data volume that is low, or else fuller; -1 if unknown. Not in Apache.',
  disk_used_percent: 'Used share of the volume of disk_free_bytes. Not in Apache.',
  sequence_used_percent: 'Highest sequence counter of any node, in percent of 2^31, where it stops. Not in Apache.',
} as const;

export const stateGauges = {
  serving: '1 if the server serves reads and writes, else 0. Not in Apache.',
} as const;

/** Values that exist only in some roles; a server reports those of its present role. */
export const roleGauges = {
  members_unauthenticated: '1 if members connect over a non-loopback network without certificates or SASL.',
  quorum_size: 'Voting members.',
  reconfig_enabled: '1 with reconfigEnabled=true, else 0. Not in Apache.',
  can_store_config:
    '0 if reconfiguration is enabled, but the directory of zoo.cfg is read-only, else 1. Not in Apache.',
  observer_master_id: 'Id of the server that this observer replicates from.',
  learners: 'Followers and observers connected to this leader.',
  synced_followers: 'Followers in sync with this leader.',
  synced_non_voting_followers: 'Non-voting followers in sync.',
  synced_observers: 'Observers in sync.',
  pending_syncs: 'Pending sync operations.',
  leader_uptime: 'Time since this server became leader.',
  last_proposal_size: 'Bytes of the last proposal.',
  max_proposal_size: 'Bytes of the largest proposal.',
  min_proposal_size: 'Bytes of the smallest proposal.',
} as const;

/** Gauges per namespace (top-level znode). */
export const gaugeSets = {
  quota_count_limit_per_namespace: 'Limit on the number of nodes.',
  quota_bytes_limit_per_namespace: 'Limit on the bytes of data.',
  quota_count_usage_per_namespace: 'Nodes counted against a limit.',
  quota_bytes_usage_per_namespace: 'Bytes counted against a limit.',
  tree_growth_per_namespace:
    'From 80 % of treeBytesMax: the bytes that the fastest growing subtree gained in ten minutes. Not in Apache.',
} as const;

export const counters = {
  snapshot_error_count: 'Snapshots over HTTP that failed.',
  snapshot_rate_limited_count: 'Snapshots over HTTP refused because the last was too recent.',
  restore_error_count: 'Restores over HTTP that failed.',
  restore_rate_limited_count: 'Restores over HTTP refused because the last was too recent.',
  looking_count: 'Elections entered.',
  diff_count: 'DIFF and TRUNC syncs of learners.',
  snap_count: 'SNAP syncs of learners.',
  commit_count: 'Transactions committed.',
  connection_request_count: 'Session requests received.',
  connection_rejected: 'Connections refused because of a limit.',
  bytes_received_count: 'Bytes read from clients.',
  unrecoverable_error_count: 'Errors after which the server stops.',
  add_dead_watcher_stall_time: 'Corral has no WatchManagerOptimized: always 0.',
  dead_watchers_queued: 'Corral has no WatchManagerOptimized: always 0.',
  dead_watchers_cleared: 'Corral has no WatchManagerOptimized: always 0.',
  response_packet_cache_hits: 'Corral has no response cache: always 0.',
  response_packet_cache_misses: 'Corral has no response cache: always 0.',
  response_packet_get_children_cache_hits: 'Corral has no response cache: always 0.',
  response_packet_get_children_cache_misses: 'Corral has no response cache: always 0.',
  ensemble_auth_success: 'Corral has no ensemble authentication provider: always 0.',
  ensemble_auth_fail: 'Corral has no ensemble authentication provider: always 0.',
  ensemble_auth_skip: 'Corral has no ensemble authentication provider: always 0.',
  prep_processor_request_queued: 'Requests prepared by this leader.',
  outstanding_changes_queued: 'Changes prepared and not yet applied, total.',
  outstanding_changes_removed: 'Prepared changes that were applied.',
  revalidate_count: 'Sessions revalidated for a learner.',
  connection_drop_count: 'Connections closed by the server.',
  connection_revalidate_count: 'Sessions that moved here from another server.',
  sessionless_connections_expired: 'Connections closed because they established no session in time.',
  stale_sessions_expired: 'Sessions expired.',
  request_commit_queued: 'Committed transactions that were applied.',
  throttled_ops: 'Requests refused because they waited too long or exceeded a budget.',
  budget_exceeded_count: 'Requests refused because they exceeded a budget.',
  budget_delay_count: 'Times that a connection had to wait because it exceeded a budget.',
  auth_attempts_refused: 'Logins refused unchecked, after too many wrong passwords from their address.',
  audit_events_lost: 'Events that could not be written to the audit log.',
  learner_proposal_received_count: 'Proposals received from a leader.',
  learner_commit_received_count: 'Commits received from a leader.',
  sync_processor_request_queued: 'Transactions handed to the log.',
  proposal_count: 'Proposals made by this leader.',
  quit_leading_due_to_disloyal_voter: 'Times this leader stepped down because a voter had a later epoch or history.',
  stale_requests: 'Requests are discarded when their connection closes: always 0.',
  stale_requests_dropped: 'Requests are discarded when their connection closes: always 0.',
  stale_replies: 'Replies are discarded when their connection closes: always 0.',
  request_throttle_wait_count: 'Times that a client waited for request_throttle_max_requests.',
  large_requests_rejected: 'Large requests refused.',
  digest_mismatches_count: 'Transactions after which the digest of the tree differed.',
  unsuccessful_handshake: 'Failed TLS handshakes of clients, and failed TLS or SASL handshakes of members.',
  insecure_admin_count: 'Connections without TLS to an AdminServer that offers it.',
  tls_handshake_exceeded: 'TLS handshakes evicted at the limit of pending handshakes.',
  cnxn_closed_without_zk_server_running: 'Connections closed because the server was not serving.',
  skip_learner_request_to_next_processor_count: 'Specific to an option of the Java server: always 0.',
  requests_not_forwarded_to_commit_processor: 'Specific to an option of the Java server: always 0.',
  response_bytes: 'Bytes of replies.',
  watch_bytes: 'Bytes of watch events.',
  ttl_node_created_count: 'TTL nodes created.',
  ttl_node_deleted_count: 'TTL nodes deleted on expiry.',
  op_count_total: 'Operations answered.',
  greedy_connections_cut:
    'Connections closed because they held most of the memory for requests or replies. Not in Apache.',
  slow_requests_count: 'Requests that took slow.thresholdMs or longer, whether logged or not. Not in Apache.',
  spans_exported_count: 'Spans that the collector accepted. Not in Apache.',
  spans_dropped_count: 'Spans that were lost because the collector refused them or was too slow. Not in Apache.',
  traces_skipped_count: 'Requests that were not traced because of otel.tracesPerSecond. Not in Apache.',
  tree_growth_refused: 'Writes that this leader refused because of treeBytesMax. Not in Apache.',
  large_replies: 'Replies above 80 % of 1 MiB, which is the most that a Java client accepts by default. Not in Apache.',
  watches_refused: 'Requests refused because of a limit of watches. Not in Apache.',
  cached_reads: 'Reads that client threads have answered from their caches. Not in Apache.',
  strangers_refused: 'Connections at the quorum and election ports from non-member addresses. Not in Apache.',
} as const;

/** Counters per namespace (top-level znode). */
export const counterSets = {
  quota_exceeded_error_per_namespace: 'Writes refused because of a quota.',
} as const;

/** Reported only if the server uses TLS. */
export const tlsGauges = {
  certificate_days_left: 'Whole days until the first certificate or revocation list in use expires.',
  client_certificate_days_left: 'Whole days until the first certificate of a connected client expires, if one has any.',
  client_cas: 'CAs in the trust store of the client port.',
  client_cas_hash: 'A hash of their subjects and keys, which is equal on members that trust the same CAs.',
  client_revocations: 'Certificates that the revocation lists of the client port revoke.',
  client_revocations_hash: 'A hash of their issuers and serial numbers.',
  member_cas: 'Like client_cas, for the quorum and election ports.',
  member_cas_hash: 'Like client_cas_hash, for the quorum and election ports.',
  member_revocations: 'Like client_revocations, for the quorum and election ports.',
  member_revocations_hash: 'Like client_revocations_hash, for the quorum and election ports.',
} as const;

/** Reported once a backup has told this server of its success. */
export const backupGauges = {
  backup_last_success_timestamp_seconds: 'Unix time at which corral backup run last succeeded. Not in Apache.',
} as const;

/** Summaries without percentiles: count, sum, minimum and maximum. */
export const summaries = {
  fsynctime: 'Time of an fsync of the log.',
  snapshottime: 'Time to write a snapshot.',
  restore_time: 'Time to restore from a snapshot.',
  dbinittime: 'Time to load the tree at start.',
  follower_sync_time: 'Time of a follower to catch up.',
  observer_sync_time: 'Time of an observer to catch up.',
  election_time: 'Time of an election.',
  connection_token_deficit: 'Not measured (see connection_rejected): always 0.',
  inflight_snap_count: 'SNAP syncs in progress, sampled when one starts.',
  inflight_diff_count: 'DIFF syncs in progress, sampled when one starts.',
  node_created_watch_count: 'Watches fired by one creation.',
  node_deleted_watch_count: 'Watches fired by one deletion.',
  node_changed_watch_count: 'Watches fired by one change of data.',
  node_children_watch_count: 'Watches fired by one change of children.',
  prep_processor_queue_size: 'Requests are prepared on arrival: always 0.',
  prep_process_time: 'Counted in updatelatency: always 0.',
  proposal_process_time: 'Far below a millisecond, and not measured: always 0.',
  unavailable_time: 'Time without a leader.',
  leader_unavailable_time: 'Time without a leader, as the new leader saw it.',
  requests_in_session_queue: 'Specific to the queues of the Java CommitProcessor: always 0.',
  pending_session_queue_size: 'Specific to the queues of the Java CommitProcessor: always 0.',
  reads_after_write_in_session_queue: 'Specific to the queues of the Java CommitProcessor: always 0.',
  reads_issued_from_session_queue: 'Reads served together after waiting for a write of their session.',
  session_queues_drained: 'Specific to the queues of the Java CommitProcessor: always 0.',
  time_waiting_empty_pool_in_commit_processor_read_ms:
    'Specific to the thread pool of the Java CommitProcessor: always 0.',
  write_batch_time_in_commit_processor: 'Counted in updatelatency: always 0.',
  concurrent_request_processing_in_commit_processor:
    'Specific to the thread pool of the Java CommitProcessor: always 0.',
  read_commit_proc_req_queued: 'Reads wait only for writes of their own session: always 0.',
  write_commit_proc_req_queued: 'Writes waiting to be applied, sampled on each log append.',
  commit_commit_proc_req_queued: 'Committed transactions applied between two log appends.',
  read_commit_proc_issued: 'Reads wait only for writes of their own session: always 0.',
  write_commit_proc_issued: 'Committed writes applied between two log appends.',
  commit_process_time: 'Committed transactions are applied immediately: always 0.',
  startup_txns_loaded: 'Transactions read from the log at start.',
  startup_txns_load_time: 'Counted in dbinittime: always 0.',
  startup_snap_load_time: 'Counted in dbinittime: always 0.',
  sync_processor_queue_size: 'Transactions waiting for the log.',
  sync_process_time: 'Time to write a batch of transactions and make it durable.',
  sync_processor_batch_size: 'Transactions made durable by one fsync.',
  netty_queued_buffer_capacity: 'Specific to Netty: always 0.',
  learner_request_processor_queue_size: 'Requests of members are prepared on arrival: always 0.',
  socket_closing_time: 'Sockets close asynchronously: always 0.',
} as const;

export const summarySets = {
  write_per_namespace: 'Bytes of path and data per create, setData and delete, by top-level node. Sampled.',
  read_per_namespace: 'Bytes of path, result and Stat per getData, getChildren and exists, by top-level node. Sampled.',
  learner_handler_qp_size: 'Bytes queued for a learner, sampled on each ping.',
} as const;

/** Summaries with percentiles. */
export const advancedSummaries = {
  readlatency: 'Time to answer a read.',
  updatelatency: 'Time to answer a write.',
  propagation_latency: 'Time from the proposal of a write to applying it here, by the clocks of both servers.',
  dead_watchers_cleaner_latency: 'Corral has no WatchManagerOptimized: always 0.',
  prep_processor_queue_time_ms: 'Requests are prepared on arrival: always 0.',
  close_session_prep_time: 'Counted in updatelatency: always 0.',
  read_commitproc_time_ms: 'Time a read waits before it is served.',
  write_commitproc_time_ms: 'Time a write waits for its commit.',
  local_write_committed_time_ms: 'Time until commit for writes of local clients.',
  server_write_committed_time_ms: 'Time until commit for writes forwarded to the leader.',
  om_proposal_process_time_ms: 'Corral has no observer masters: always 0.',
  om_commit_process_time_ms: 'Corral has no observer masters: always 0.',
  read_final_proc_time_ms: 'Counted in readlatency: always 0.',
  write_final_proc_time_ms: 'Counted in updatelatency: always 0.',
  proposal_latency: 'Requests are prepared and proposed on arrival: always 0.',
  proposal_ack_creation_latency: 'Time from the proposal to its acknowledgement.',
  commit_propagation_latency: 'Committed transactions are applied immediately: always 0.',
  sync_processor_queue_and_flush_time_ms: 'Time until a proposal of this leader is durable on its own disk.',
  sync_processor_queue_time_ms: 'Counted in sync_processor_queue_and_flush_time_ms: always 0.',
  sync_processor_queue_flush_time_ms: 'Time to make a batch of transactions durable.',
  quorum_ack_latency: 'Time until a quorum has acknowledged.',
  request_throttle_queue_time_ms: 'Not measured (see request_throttle_wait_count): always 0.',
  jvm_pause_time_ms: 'Event loop stalls, measured as the delay of each tick.',
} as const;

export const advancedSummarySets = {
  learner_handler_qp_time_ms: 'Age of the data queued for a learner, sampled on each ping.',
  ack_latency: 'Time until a member has acknowledged, per member.',
} as const;

/** Process and disk metrics. Names that end in `_total` are counters; the others are gauges. */
export const processMetrics = {
  corral_build_info: 'Always 1; its labels are the version of Corral and that of Node.',
  event_loop_active_seconds_total: 'Time in which the main thread was busy, in seconds. Not in Apache.',
  process_cpu_seconds_total: 'CPU time used, in seconds.',
  process_start_time_seconds: 'Start of the process, in seconds since 1970.',
  process_resident_memory_bytes: 'Memory of the process.',
  process_open_fds: 'Open files and sockets.',
  process_max_fds: 'Files and sockets the process may open.',
  nodejs_heap_size_total_bytes: 'Size of the JavaScript heap.',
  nodejs_heap_size_used_bytes: 'Used part of the JavaScript heap.',
  nodejs_external_memory_bytes: 'Memory outside the JavaScript heap, including the tree.',
  corral_disk_free_bytes: 'Free space on the disk of dataDir or dataLogDir, by the label directory.',
  corral_disk_size_bytes: 'Size of the disk of dataDir or dataLogDir, by the label directory.',
} as const;

/** Histograms with one label. Apache has none. */
export const histogramSets = {
  corral_request_duration_seconds: {
    label: 'op',
    meaning: 'Seconds from receiving a request to writing its reply to the socket, by operation (the label op).',
  },
} as const;

export type HistogramSetName = keyof typeof histogramSets;
export type ProcessMetricName = keyof typeof processMetrics;
export type GaugeName = keyof typeof gauges;
export type RoleGaugeName = keyof typeof roleGauges;
export type GaugeSetName = keyof typeof gaugeSets;
export type CounterName = keyof typeof counters;
export type CounterSetName = keyof typeof counterSets;
export type SummaryName = keyof typeof summaries;
export type SummarySetName = keyof typeof summarySets;
export type AdvancedSummaryName = keyof typeof advancedSummaries;
export type AdvancedSummarySetName = keyof typeof advancedSummarySets;

/** The name of the counter of one operation, as in `op_count_get_data`. */
export const operationCounter = (operation: string): string =>
  `op_count_${operation.replace(/[A-Z]/g, (capital) => `_${capital.toLowerCase()}`)}`;
