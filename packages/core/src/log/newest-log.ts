// The path of the latest log file, in a small file beside the snapshots. Without it, a start could not notice that a
// log was deleted or is in another place, and the server would continue from an older state. Apache ignores this file
// and continues with its own log files, so it counts only while there is nothing newer.

import { decodeText, encodeText } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { logFilesIn } from './file-names.ts';
import type { NamedFile } from './file-names.ts';
import { logHeaderBytes } from './log-codec.ts';
import type { Files, HistoryDirs } from './files.ts';
import { RecoveryRefused } from './recovery-refused.ts';

export const newestLogFile = 'newestLog';

export const newestLogContent = (path: string): Uint8Array => encodeText(`${path}\n`);

/** Call this before log files are removed on purpose. If that is interrupted, the next start must not miss them. */
export function forgetNewestLog(files: Files, { snapDir }: HistoryDirs): void {
  if (files.list(snapDir).includes(newestLogFile)) files.remove(`${snapDir}/${newestLogFile}`);
}

/** Whether this is the latest log whose first batch was durable, in whichever directory it is now. */
export const isNewestLog = (files: Files, snapDir: string, path: string): boolean =>
  readNewestLog(files, snapDir).endsWith(path.slice(path.lastIndexOf('/')));

/** Empty when none is recorded. */
function readNewestLog(files: Files, snapDir: string): string {
  if (!files.list(snapDir).includes(newestLogFile)) return '';
  const text = files.read(`${snapDir}/${newestLogFile}`, 0, 4096);
  return decodeText(text, 0, text.length).trim();
}

/** Throws RecoveryRefused when transactions were logged behind `last`, and neither their log nor a later state is there. */
export function checkNewestLog(files: Files, { snapDir, logDir }: HistoryDirs, last: Zxid): void {
  const file = `${snapDir}/${newestLogFile}`;
  const path = readNewestLog(files, snapDir);
  const at = path.lastIndexOf('/');
  const [dir, name] = [path.slice(0, at), path.slice(at + 1)];
  const [expected] = logFilesIn([name]);
  if (expected === undefined || expected.zxid <= last) return;
  const standsIn = (log: NamedFile): boolean =>
    log.zxid === expected.zxid || (log.zxid > expected.zxid && files.size(`${logDir}/${log.name}`) > logHeaderBytes);
  if (logFilesIn(files.list(logDir)).some(standsIn)) return;
  if (dir !== logDir && files.list(dir).includes(name)) {
    throw new RecoveryRefused({
      file: path,
      problem: `the newest transactions of this server are here, and it was started with ${logDir} for its logs`,
      lostFrom: expected.zxid,
      advice: 'set dataLogDir as it was, or move the log files to the new directory',
    });
  }
  throw new RecoveryRefused({
    file: path,
    isDamage: true,
    problem: 'the newest transaction log of this server is gone',
    lostFrom: expected.zxid,
    advice:
      'put the file back, or restore a backup; in an ensemble: empty this directory and let the server fetch its data; ' +
      `to go on without these transactions, delete ${file}`,
  });
}
