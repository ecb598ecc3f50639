// The files of a data directory: logs, snapshots, indexes, locks and purges.

export { Autopurge } from './autopurge.ts';
export { BackupPositions } from './backup-positions.ts';
export { DataDirInUse, dataDirHolder, lockDataDir, lockDataDirs } from './data-lock.ts';
export { guardFiles } from './deleted-files.ts';
export { damagedName, measureDisk, measureVolumes, volumeStates } from './disk-usage.ts';
export { DynamicConfig, isMountPoint, whyConfigIsReadOnly } from './dynamic-config-files.ts';
export { LabelFiles, labelsInDirectory } from './label-files.ts';
export { formatLabels, labelBlockOf, parseLabels, zxidsPerBlock } from './label-format.ts';
export type { LabelRecord } from './label-format.ts';
export { LabelIndex } from './label-index.ts';
export type { ClientLabels } from './label-index.ts';
export { lastRestoreFile, readLastRestore, writeLastRestore } from './last-restore.ts';
export { LogFileReader } from './log-file-reader.ts';
export { indexFileOf, isIndexName, readIndex } from './log-index-file.ts';
export { isDamage } from './log-index.ts';
export type { LogFile } from './log-index.ts';
export { LogReader } from './log-reader.ts';
export { areRecords, fieldAt, longAt, noRecords, recordEnd, recordsOf, runsIn, viewOf } from './log-records.ts';
export type { LogPiece, Loss, Run, Span } from './log-records.ts';
export { makeRoom } from './make-room.ts';
export {
  NodeFiles,
  errorCode,
  missingDirs,
  readFully,
  temporaryName,
  temporaryPrefix,
  unlessMissing,
} from './node-files.ts';
export { NodeStorage } from './node-storage.ts';
export {
  FilterBuilder,
  anyPathKey,
  failureKey,
  keyOf,
  keysMax,
  parseSelection,
  selectedIn,
  selectionText,
} from './path-filter.ts';
export type { Selection } from './path-filter.ts';
export { PlannedFiles } from './planned-files.ts';
export { Purger, startPurging } from './purge.ts';
export {
  dataDirs,
  dirArguments,
  ensureDirs,
  provideDirs,
  realMeans,
  recoveryOptions,
  reportRestored,
  restore,
  writeMemberConfig,
  writeMyId,
} from './restore.ts';
export type { RecoveryMeans } from './restore.ts';
export {
  awaitsTakeover,
  diskPolicy,
  historyReach,
  isPurging,
  purgeAsideCommand,
  purgeCommand,
  reachOf,
} from './retention.ts';
export { snapshotChunks } from './snapshot-chunks.ts';
export { appendFile, onSnapshotDisk, readChunks, readdir, rm, stat } from './snapshot-disk.ts';
export { checkSnapshot, openSnapshot } from './snapshot-files.ts';
export { takenOverFiles } from './takeover-files.ts';
export { promised } from './task.ts';
