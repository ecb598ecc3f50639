// `@corral/core/storage`: an entry point for readers of logs and snapshots, which need not load Zab and the pipeline.

export { readTxnPayload, txnHeaderBytes, writeTxnPayload } from './log/txn-codec.ts';
export { txnKinds } from './log/txn-kinds.ts';
export { appendRawRecord, appendRecord, logFileHeader, logHeaderBytes, recordPrefixBytes } from './log/log-codec.ts';
export { follows, isEpochStart } from './base/continuity.ts';
export { markBytes } from './log/durable-mark.ts';
export { isOwnLog } from './log/own-log.ts';
export { rosterFile } from './log/roster-file.ts';
export { LogScanner } from './log/log-scanner.ts';
export { logFileName, logFilesIn, logsAfter, snapshotFileName, snapshotsIn } from './log/file-names.ts';
export { SnapshotWriter, treeDigestVersion } from './log/snapshot-writer.ts';
export { SnapshotReader } from './log/snapshot-reader.ts';
export { openAclId } from './log/snapshot-node.ts';
export { readSnapshotInto } from './log/load-snapshot.ts';
export { recover } from './log/recovery.ts';
export { RecoveryRefused } from './log/recovery-refused.ts';
export { extendKept, keptDirs } from './log/kept-history.ts';
export { isNewestLog, listedPaths, newestLogFile, newestLogFiles } from './log/newest-log.ts';
export { asideBytes, planDisk, reaching } from './log/disk-plan.ts';
export { RestoredState } from './state/restored-state.ts';
export { AccessError, accessPath, accessSeal, parseAccess, rulesProblem } from './access/document.ts';
export { isDiskFull } from './log/files.ts';
export { parseLimits } from './tree/quota.ts';
export { aclBytes } from './tree/tree-size.ts';
