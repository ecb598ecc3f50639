// Apache keys that Corral accepts without effect, grouped by reason. A trailing `.*` matches any suffix.

import type { IgnoredKey, Origin } from './setting.ts';

const group = (
  from: Origin,
  reason: string,
  keys: string,
  asksForSecurity?: IgnoredKey['asksForSecurity'],
): IgnoredKey[] =>
  keys
    .trim()
    .split(/\s+/)
    .map((key) => ({
      key,
      from,
      reason,
      ...(asksForSecurity === undefined ? {} : { asksForSecurity }),
    }));

export const ignoredKeys: readonly IgnoredKey[] = [
  ...group(
    'cfg',
    'configures the JVM pause monitor; Corral always reports event loop stalls',
    'jvm.pause.monitor jvm.pause.info-threshold.ms jvm.pause.warn-threshold.ms jvm.pause.sleep.time.ms',
  ),
  ...group(
    'cfg',
    'sizes threads of the Java metrics provider; Corral answers scrapes without threads',
    'metricsProvider.numWorkerThreads metricsProvider.maxQueueSize metricsProvider.workerShutdownTimeoutMs',
  ),
  ...group('cfg', 'sizes a Java thread pool; Corral has the setting `threads` instead', 'quorum.cnxn.threads.size'),
  ...group(
    'property',
    'configures a Java thread pool or its shutdown; Corral has the setting `threads` instead',
    `nio.numSelectorThreads nio.numWorkerThreads nio.directBufferBytes nio.shutdownTimeout
     commitProcessor.numWorkerThreads commitProcessor.maxReadBatchSize commitProcessor.maxCommitBatchSize
     commitProcessor.shutdownTimeout request_throttler.shutdownTimeout watcherCleanThreadsNum`,
  ),
  ...group(
    'property',
    'selects or tunes a Java network library; Corral uses one for both TLS and plaintext',
    'serverCnxnFactory clientCnxnSocket netty.* ssl.sslProvider ssl.quorum.sslProvider',
  ),
  ...group(
    'cfg',
    'Corral connects to all addresses of a member in parallel and uses the first that succeeds',
    'multiAddress.reachabilityCheckEnabled multiAddress.reachabilityCheckTimeoutMs',
  ),
  ...group('property', 'initLimit bounds both discovery and synchronization', 'leader.maxTimeToWaitForEpoch'),
  ...group(
    'property',
    'learners are synchronized concurrently, and take turns for a SNAP if memory is short',
    'leader.maxConcurrentSnapSyncs leader.maxConcurrentDiffSyncs',
  ),
  ...group(
    'property',
    'a learner is synchronized from memory (commitLogCount) or with a snapshot, never from the log files',
    'snapshotSizeFactor',
  ),
  ...group(
    'property',
    'an observer looks for a leader immediately, then retries with backoff',
    'observer.election.DelayMs observer.reconnectDelayMs',
  ),
  ...group(
    'property',
    'all I/O between members is asynchronous',
    'learner.closeSocketAsync leader.closeSocketAsync learner.asyncSending',
  ),
  ...group('property', 'an unresponsive election connection is replaced', 'quorumCnxnTimeoutMs'),
  ...group('property', 'connections to the leader are retried with backoff', 'leaderConnectDelayDuringRetryMs'),
  ...group('property', 'observers always connect to the leader in this version', 'observerMaster.sizeLimit'),
  ...group('property', 'acknowledgements are in the metrics, not in the log', 'leader.ackLoggingFrequency'),
  ...group(
    'property',
    'the log goes to standard output; LOG_LEVEL sets the level',
    'log.* root.logger console.threshold',
  ),
  ...group('property', 'Corral has no JMX; the AdminServer shows the same', 'jmx.*'),
  ...group(
    'property',
    'an empty member may have lost data, so it votes only after a sync or when all members are empty',
    'db.autocreate',
  ),
  ...group('property', 'the leader checks ACLs, with the same result', 'enableEagerACLCheck'),
  ...group('property', 'tunes the Java HTTP server of the AdminServer', 'admin.httpVersion admin.idleTimeout'),
  ...group(
    'property',
    'group commit is automatic: a batch holds the writes that arrived during the previous fsync',
    'flushDelay maxWriteQueuePollTime maxBatchSize',
  ),
  ...group(
    'property',
    'sizes a cache or buffer that Corral does not need',
    'maxResponseCacheSize maxGetChildrenResponseCacheSize intBufferStartingSizeBytes bitHashCacheSize',
  ),
  ...group(
    'property',
    'Corral has one watch table, with all kinds of watches',
    `watchManagerName watcherCleanThreshold watcherCleanIntervalInSeconds maxInProcessingDeadWatchers`,
  ),
  ...group(
    'property',
    'a debugging aid of the Java server',
    `messageTracker.Enabled messageTracker.BufferSize pathStats.* test.* testingonly.* controllerPort follower.skipLearnerRequestToNextProcessor
     forward_learner_requests_to_commit_processor_disabled`,
  ),
  ...group(
    'property',
    'a client-side setting',
    `disableAutoWatchReset request.timeout client.secure sasl.client sasl.client.* sasl.clientconfig
     server.realm server.principal ssl.client.enable shuffleDnsResponse hostProvider.*`,
  ),
  ...group('property', 'Corral limits only the size of a multiRead', 'multiRead.maxOps'),
  ...group('property', 'Corral has no Java thread that renews tickets', 'kerberos.shutdownTimeoutMs'),
  ...group('property', 'not one of the Kerberos settings that Corral reads', 'kerberos.*'),
  ...group('property', 'Corral runs the kinit on the PATH', 'kinit'),
  ...group('property', 'Corral checks every Kerberos keytab at startup', 'requireKerberosConfig'),
  ...group('property', 'Corral has no EnsembleAuthenticationProvider', 'ensembleAuthName'),
  ...group(
    'property',
    'Corral runs no Java classes; audit.file and audit.format say where the audit log goes',
    'audit.impl.class',
    (name) => !/\.(Slf4j|Log4j)AuditLogger$/.test(name.trim()),
  ),
  ...group('cfg', 'two-server ensembles with an oracle are not supported', 'oraclePath'),
];
