// A running member: it hosts the core on sockets, threads and files, and reports its status and metrics.

export { Backfill } from './backfill/backfill.ts';
export { conf, dump, versionDirectory } from './four-letter/format.ts';
export {
  answerFourLetterWord,
  argumentBytesOf,
  matchFourLetterWord,
  wordNames,
  wordsFor,
} from './four-letter/words.ts';
export { collectGarbage } from './host/garbage.ts';
export { EngineHost, moment } from './host/host.ts';
export type { HostParts } from './host/host.ts';
export {
  initializeFile,
  loggedMembers,
  memberParts,
  probeConfigFiles,
  reconcileMembership,
  restoreAsMember,
} from './host/member-parts.ts';
export type { MemberParts } from './host/member-ports.ts';
export { trimHeap } from './host/trim-heap.ts';
export { NoRoomForSnapshot, readState } from './host/uploaded-state.ts';
export { compiledAhead, heapFor, limitHeapGrowth, setV8Flags } from './host/v8-flags.ts';
export { LoadMeter, loadWindowMs } from './load/load-meter.ts';
export { growthOf, trafficOf } from './load/report.ts';
export type { ReportParts } from './load/report.ts';
export { handshakeReporter } from './logging/core-notes.ts';
export { refusalProbe } from './logging/refusal-log.ts';
export { MetricsHistory, metricsFeed, readingOf } from './metrics/history.ts';
export { memberProbe } from './metrics/member-metrics.ts';
export { clientsMax } from './metrics/process-gauges.ts';
export { prometheusProtobuf, protobufContentType } from './metrics/protobuf-format.ts';
export { Metrics } from './metrics/registry.ts';
export { requestLatency, requestProbe } from './metrics/replica-metrics.ts';
export type { Names } from './metrics/source.ts';
export {
  advancedSummaries,
  advancedSummarySets,
  backupGauges,
  counterSets,
  counters,
  gaugeSets,
  gauges,
  histogramSets,
  processMetrics,
  roleGauges,
  stateGauges,
  summaries,
  summarySets,
  tlsGauges,
} from './metrics/table.ts';
export {
  isPrometheusProvider,
  monitorEntries,
  monitorLines,
  prometheusContentType,
  prometheusText,
} from './metrics/text-format.ts';
export { addressesToBind, tryToBind, unboundWarning } from './net/bind-addresses.ts';
export type { BindOptions } from './net/bind-addresses.ts';
export { lacksAddress, retryBind } from './net/bind-retries.ts';
export { checkPortsAreFree } from './net/check-port.ts';
export { ClientListener } from './net/client-listener.ts';
export type { MoveOptions, PortKind } from './net/client-listener.ts';
export { endpointOf } from './net/client.ts';
export type { Client } from './net/client.ts';
export { dialHost } from './net/dial-host.ts';
export { FairReads } from './net/fair-reads.ts';
export { Handshakes } from './net/handshakes.ts';
export type { HandshakeOptions } from './net/handshakes.ts';
export { chooseInternals, usesInternals } from './net/internals.ts';
export { MainSockets } from './net/main-sockets.ts';
export { outputBuffers } from './net/output-buffers.ts';
export type { HeldPorts } from './net/peer-network.ts';
export { acceptTls, dialTls } from './net/tls.ts';
export type { TlsInfo } from './net/tls.ts';
export { inSteps } from './net/write-in-steps.ts';
export { Pace, Scans } from './scans.ts';
export type { Steps } from './scans.ts';
export { SessionHistory } from './sessions/history.ts';
export { SessionLabels } from './sessions/labels.ts';
export { endRefusals, sessionIdOf } from './sessions/reports.ts';
export {
  isAdmitted,
  isSuperuser,
  managesTree,
  mayReadLogs,
  saslIdentities,
  snapshotRefusal,
} from './status/authorization.ts';
export { appliedArchive, cachesOf, isInSync, lastLoggedOf, readCommitted } from './status/committed-log.ts';
export { environment, systemProperties } from './status/environment.ts';
export { HostStatus } from './status/host-status.ts';
export { LiveAccess, pathLengthMax } from './status/live-access.ts';
export type { Instant } from './status/live-access.ts';
export { startIndexing } from './status/log-indexing.ts';
export type {
  AdminListener,
  AdminSocketPlace,
  ConnectionStatus,
  Credential,
  EnsembleStatus,
  LearnerStatus,
  Right,
  ServerStatus,
  TakenSnapshot,
} from './status/server-status.ts';
export { allNames, isWhitelisted, maskedByPath, maskedBySession, noNames } from './status/shown-names.ts';
export { TreeEvidence } from './status/tree-evidence.ts';
export type { RemainingHistory, RestoreRequest, VoteRecovery } from './status/vote-recovery.ts';
export { embedded, historyFields, lacksVote, standalone, vote } from './status/vote-status.ts';
export { ClientThreads } from './threads/client-threads.ts';
export type { ThreadOptions } from './threads/client-threads.ts';
export { Telemetry } from './tracing/telemetry.ts';
