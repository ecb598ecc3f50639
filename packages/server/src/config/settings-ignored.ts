// Keys of Apache's that Corral accepts without effect, by reason. A key that ends in `.*` stands for all that begin so.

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
    'it tunes the Java virtual machine; Corral reports pauses of its event loop without being asked',
    'jvm.pause.monitor jvm.pause.info-threshold.ms jvm.pause.warn-threshold.ms jvm.pause.sleep.time.ms',
  ),
  ...group(
    'cfg',
    'it sizes threads of the Java metrics provider; Corral answers scrapes without threads',
    'metricsProvider.numWorkerThreads metricsProvider.maxQueueSize metricsProvider.workerShutdownTimeoutMs',
  ),
  ...group('cfg', 'it sizes a Java thread pool; Corral has the setting `threads` instead', 'quorum.cnxn.threads.size'),
  ...group(
    'property',
    'it sizes a Java thread pool or its shutdown; Corral has the setting `threads` instead',
    `nio.numSelectorThreads nio.numWorkerThreads nio.directBufferBytes nio.shutdownTimeout
     commitProcessor.numWorkerThreads commitProcessor.maxReadBatchSize commitProcessor.maxCommitBatchSize
     commitProcessor.shutdownTimeout request_throttler.shutdownTimeout watcherCleanThreadsNum`,
  ),
  ...group(
    'property',
    'it chooses or tunes a Java network library; Corral has one, which does both TLS and plain connections',
    'serverCnxnFactory clientCnxnSocket netty.* ssl.sslProvider ssl.quorum.sslProvider',
  ),
  ...group(
    'cfg',
    'all addresses of a member are dialled at once, and the first that answers is taken',
    'multiAddress.reachabilityCheckEnabled multiAddress.reachabilityCheckTimeoutMs',
  ),
  ...group(
    'property',
    'a new leader waits for followers, and brings each up to date, within initLimit',
    'leader.maxTimeToWaitForEpoch',
  ),
  ...group(
    'property',
    'members are brought up to date in small pieces, side by side, from one thread',
    'leader.maxConcurrentSnapSyncs leader.maxConcurrentDiffSyncs',
  ),
  ...group(
    'property',
    'a member that is behind gets what memory holds (commitLogCount), or a snapshot; logs are not read for it',
    'snapshotSizeFactor',
  ),
  ...group(
    'property',
    'an observer looks for a leader at once, and ever more rarely while there is none',
    'observer.election.DelayMs observer.reconnectDelayMs',
  ),
  ...group(
    'property',
    'no connection between members makes another one wait',
    'learner.closeSocketAsync leader.closeSocketAsync learner.asyncSending',
  ),
  ...group('property', 'an election connection that does not answer is replaced', 'quorumCnxnTimeoutMs'),
  ...group(
    'property',
    'a member that cannot reach the leader tries again after a wait that grows',
    'leaderConnectDelayDuringRetryMs',
  ),
  ...group('property', 'observers follow the leader itself in this version', 'observerMaster.sizeLimit'),
  ...group('property', 'acknowledgements are in the metrics, not in the log', 'leader.ackLoggingFrequency'),
  ...group(
    'property',
    'the log goes to standard output; LOG_LEVEL chooses what',
    'log.* root.logger console.threshold',
  ),
  ...group('property', 'Corral has no JMX; the AdminServer shows the same', 'jmx.*'),
  ...group(
    'property',
    'a member that is empty may have lost what it acknowledged: it votes only when all are, or after it was brought up to date',
    'db.autocreate',
  ),
  ...group('property', 'the leader checks access, with the same answer', 'enableEagerACLCheck'),
  ...group('property', 'it tunes the Java HTTP server of the AdminServer', 'admin.httpVersion admin.idleTimeout'),
  ...group(
    'property',
    'Corral writes to the log in groups by itself: a group is what arrived during the previous fsync',
    'flushDelay maxWriteQueuePollTime maxBatchSize',
  ),
  ...group(
    'property',
    'it sizes a cache or buffer that Corral does not need',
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
    'it belongs to clients',
    `disableAutoWatchReset request.timeout client.secure sasl.client sasl.client.* sasl.clientconfig
     server.realm server.principal ssl.client.enable`,
  ),
  ...group('property', 'Corral has no Kerberos', 'kerberos.* kinit requireKerberosConfig security.auth_to_local'),
  ...group('cfg', 'Corral has no Kerberos', 'quorum.auth.kerberos.servicePrincipal'),
  ...group('property', 'it belongs to a Java class, EnsembleAuthenticationProvider', 'ensembleAuthName'),
  ...group(
    'property',
    'Corral runs no Java classes; audit.file and audit.format say where the audit log goes',
    'audit.impl.class',
    (name) => !/\.(Slf4j|Log4j)AuditLogger$/.test(name.trim()),
  ),
  ...group(
    'cfg',
    'the metrics port has no TLS; with admin.forceHttps the AdminServer serves /metrics over TLS',
    'metricsProvider.httpsPort',
    (port) => port !== '',
  ),
  ...group('cfg', 'two-server ensembles with an oracle are not supported', 'oraclePath'),
];
