// The doctor's check of the retained history.

import { logFilesIn, newestLogFiles } from '@corral/core/storage';
import { describeGap, directoryArchive, gapsOf } from '@corral/history';
import type { Gap } from '@corral/history';
import { NodeFiles } from '@corral/storage';
import { reachFindings } from './doctor.ts';
import type { Diagnosis, Finding } from './doctor.ts';

/** Names the gaps in the history of a data directory, or else how far back it reaches. */
export async function historyFindings(diagnosis: Diagnosis): Promise<Finding[]> {
  const { snapDir, logDir } = diagnosis;
  const archive = await directoryArchive({ snapDir, logDir }, Infinity);
  const gaps = await gapsOf(archive);
  if (gaps.length === 0) return reachFindings(diagnosis);
  const files = new NodeFiles();
  const oldestLive = logFilesIn(files.list(logDir)).at(0)?.zxid ?? Infinity;
  const isApache = newestLogFiles(files, diagnosis).length === 0;
  // A SNAP leaves a gap before the live logs, or under Apache between them. A restore skips one zxid.
  const isRoutine = ({ after, upTo }: Gap): boolean =>
    upTo < oldestLive ||
    ((isApache || upTo === after + 1) && archive.snapshots.some(({ zxid }) => zxid > after && zxid <= upTo));
  return gaps.map((gap) => ({
    level: isRoutine(gap) ? 'note' : 'problem',
    file: logDir,
    text: `the history has ${describeGap(gap)}; another member or a backup may have these transactions`,
  }));
}
