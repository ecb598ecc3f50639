// Error texts for faults in the transaction log that prevent a start.

import { formatZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import type { LogEnd, LogRecord } from './log-scanner.ts';
import type { RefusalFacts } from './recovery-refused.ts';

/** A server adds its directories. */
export const repairCommand = 'corral doctor --repair';
/** Ends the advice in a recovery error if a repair can keep the transactions before the damage. */
export const orRepair = `or accept the older data with \`${repairCommand}\`; --dry-run shows what would be lost`;

/** Describes missing transactions between the zxid `last` and this record. */
export const gap = (file: string, { offset, zxid }: LogRecord, last: Zxid): RefusalFacts => ({
  file,
  offset,
  lostFrom: (last + 1) as Zxid,
  lostBefore: zxid,
  problem: `transaction ${formatZxid(zxid)} comes right after ${formatZxid(last)}: the transactions between them are missing`,
  advice: `restore the missing log file, ${orRepair}`,
});

/** Describes a zxid gap within one log file: its writer skipped the zxid or lost the transaction. */
export const leftOut = (file: string, { offset, zxid }: LogRecord, last: Zxid): RefusalFacts => ({
  file,
  offset,
  problem:
    `transaction ${formatZxid(zxid)} comes right after ${formatZxid(last)} in the same file. Both are ` +
    'intact: Apache before 3.9.4 skips zxids after requests that it cannot decode, but also when it loses ' +
    'transactions, and the two cases look the same',
  advice:
    'in an ensemble: empty this directory and let the server fetch its data; standalone: start the release that wrote ' +
    'it once more, so that it writes a new snapshot after this gap, and use that',
});

export const outOfOrder = (file: string, { offset, zxid }: LogRecord, previous: number): RefusalFacts => ({
  file,
  offset,
  lostFrom: zxid,
  problem: `transaction ${formatZxid(zxid)} comes after ${formatZxid(previous)}: the log has two histories`,
  advice: `empty this directory and let the server fetch its data from the ensemble, ${orRepair}`,
});

/** An unknown transaction type is not damage, so nothing must be truncated or set aside. */
export const unknownKind = (file: string, { offset, zxid }: LogRecord, reason: string): RefusalFacts => ({
  file,
  offset,
  isDamage: false,
  problem: `transaction ${formatZxid(zxid)} is intact, but its type is unknown to this version (${reason})`,
  advice:
    'start the version of the software that wrote it; in an ensemble, this directory can also be emptied ' +
    'so that the server fetches its data from the others',
});

export const damaged = (
  file: string,
  { offset, reason, next }: LogEnd & { kind: 'damaged' },
  last: Zxid,
): RefusalFacts => ({
  file,
  offset,
  lostFrom: (last + 1) as Zxid,
  ...(next && { lostBefore: next.zxid }),
  problem: next
    ? `${reason}, and good transactions follow from offset ${next.offset} (${formatZxid(next.zxid)})`
    : `${reason}, and no interrupted write explains it`,
  advice:
    'in an ensemble: empty this directory and let the server fetch its data; standalone: restore a backup, ' + orRepair,
});

/** Describes a newest log that has lost all its records. `first` is the zxid in its file name. */
export const emptied = (file: string, first: Zxid): RefusalFacts => ({
  file,
  offset: 0,
  lostFrom: first,
  problem: 'the newest transaction log of this server has lost all its transactions',
  advice: `restore the file from a backup, ${orRepair}`,
});

export const cutShort = (file: string, offset: number, durableTo: number, last: Zxid): RefusalFacts => ({
  file,
  offset,
  lostFrom: (last + 1) as Zxid,
  problem: `the log ends here, but its header records that it was durable up to offset ${durableTo}`,
  advice: `restore the whole file, ${orRepair}`,
});

export const missing = (file: string): RefusalFacts => ({
  file,
  problem: 'this file is part of the recorded history, but is missing or empty, so transactions may be lost',
  advice: `put the file back, ${orRepair}`,
});
