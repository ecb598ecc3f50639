export type * from './log/txn.ts';
export { defaultThresholds } from './base/thresholds.ts';
export type { Thresholds } from './base/thresholds.ts';
export type { Files } from './log/files.ts';
export { SnapshotNode } from './log/snapshot-node.ts';
// Transaction logs, snapshots and recovery.
export * from './storage.ts';
export type { TxnRecord } from './log/txn-codec.ts';
export type { LogEnd, LogRecord } from './log/log-scanner.ts';
export type { NamedFile } from './log/file-names.ts';
export type { SnapshotSink, SnapshotSummary } from './log/snapshot-reader.ts';
export type { RecoveryOptions, RecoveryResult, RecoveryTarget } from './log/recovery-types.ts';
export type { RefusalFacts } from './log/recovery-refused.ts';
export { epochMarks, readHistoryIdFile, restoreEpochs, writeEpochFile } from './log/epoch-files.ts';
export { isSetAside, setAside } from './log/set-aside.ts';
export type { HistoryDirs } from './log/files.ts';
export { rosterFile } from './log/roster-file.ts';
export { decidePurge } from './log/purge.ts';
export type { DiskPlan, DiskPolicy, DiskUsage, MeasuredAside, MeasuredFile, Volume } from './log/disk-plan.ts';
// Startup, and the code that connects the core to a disk, a clock and a network.
export { bootMember, bootStandalone, secureStart } from './hosting/boot.ts';
export type { MemberBoot, Restored } from './hosting/boot.ts';
export { compactHistory } from './hosting/compact.ts';
export { ConfigFiles } from './hosting/config-files.ts';
export { Disk } from './hosting/disk.ts';
export { DiskBudget } from './hosting/disk-budget.ts';
export type { BudgetEvent, BudgetParts } from './hosting/disk-budget.ts';
export { SnapshotCancelled } from './contract/effects.ts';
export { ValuesDropped } from './tree/slab.ts';
export { LogWriter } from './hosting/log-writer.ts';
export { MemoryDisk } from './hosting/memory-disk.ts';
export { PlainFiles, PlainStorage } from './hosting/plain-disk.ts';
export type { PlainDisk, Schedule } from './hosting/plain-disk.ts';
export { goodSnapshots, obsoleteFiles, purge } from './hosting/purge.ts';
export { Shell } from './hosting/shell.ts';
export { run } from './hosting/steps.ts';
export type { Task } from './hosting/steps.ts';
export type { LogFile, NewFile, Storage, Time } from './hosting/storage.ts';
export { writeAtomically, writeSnapshot } from './hosting/atomic-file.ts';
export type { Compression, StoredFile } from './hosting/atomic-file.ts';
// The server engines.
export type { Engine, EngineView } from './engine/engine.ts';
export { Replica } from './engine/replica.ts';
export { Member } from './engine/member.ts';
export type { Recovered } from './engine/member.ts';
export type { LeaderAccess } from './contract/clients.ts';
export type { EnsembleOptions, IncomingSnapshot, Proposer, Role } from './zab/zab.ts';
export type { RoleParts, Roles } from './zab/role-parts.ts';
export type { ZabNode } from './zab/zab-node.ts';
export type { Obstacle } from './zab/election/safety/obstacles.ts';
export { RepeatedNotes } from './zab/throttled-log.ts';
export type { Decision } from './zab/decision-trace.ts';
export { QuorumVerifier } from './zab/quorum.ts';
export { votersOf } from './zab/leading/reconfiguration.ts';
export { snapshotBytesOf, snapshotOf } from './state/snapshots.ts';
export type {
  CachedAnswers,
  ClientOrigin,
  DiskOp,
  EnsembleHost,
  Input,
  InputBody,
  Limit,
  Link,
  Moment,
  Note,
  PeerAddress,
  PeerLink,
  PeerPort,
  SizeLimit,
  SnapshotSource,
} from './contract/effects.ts';
export { defaultReplicaOptions } from './contract/options.ts';
export type { ReplicaOptions, Tuning } from './contract/options.ts';
export { TreeMeter } from './state/tree-meter.ts';
export { nodeBytes } from './tree/tree-size.ts';
export { isKeyedId } from './sessions/session-id.ts';
export type { AccessDocument, AccessRole } from './access/document.ts';
export { AccessRules } from './access/rules.ts';
export { base64 } from './acl/base64.ts';
export { Permissions } from './acl/permissions.ts';
export { makeSchemes, superIdentity } from './acl/schemes.ts';
export type { Identity } from './acl/schemes.ts';
export { Throttle } from './limits/throttle.ts';
export type { Budgets } from './limits/tenant-budgets.ts';
export type { HandshakeLimits } from './limits/throttle.ts';
export type {
  AnsweredRead,
  AppliedWrite,
  AuditEvent,
  ClientRefusal,
  Caller,
  Closer,
  LabelProbe,
  LabelSource,
  Probe,
  SessionProbe,
} from './contract/probe.ts';
export { originOf, stamped } from './contract/effects.ts';
export type { ReplicaStats } from './contract/stats.ts';
export { shownIdentity } from './pipeline/context/audit.ts';
export { watchBytes, watchKinds } from './watches/watch-table.ts';
export type { Connection } from './pipeline/connection/connection.ts';
// Client threads, which own sockets and cache replies.
export { ClientThread, Versions } from './threads/index.ts';
export type { Served } from './threads/index.ts';
export { ThreadHub } from './threads/thread-hub.ts';
export type { CacheSource, ThreadChannel } from './threads/thread-hub.ts';
export type { LinkEvents, ThreadLink } from './threads/thread-link.ts';
export { ChurnMap } from './base/churn-map.ts';
export { cutLog } from './log/log-cut.ts';
export { repairCommand } from './log/log-faults.ts';
export { logEndBytes } from './log/log-codec.ts';
export { isMove } from './pipeline/writes/moves.ts';
