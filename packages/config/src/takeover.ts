// A server that replaces ZooKeeper continues its audit file.

import { basename, dirname, join, resolve } from 'node:path';
import type { Draft } from './draft.ts';
import type { LoadInput } from './sources.ts';

const auditName = 'zookeeper_audit.log';
/** Logback keeps at most this many numbered files. */
const logbackFilesMax = 21;

/** Without that file or a rotated one, ZooKeeper's audit records went elsewhere: by default, to standard output. */
export function continueAuditFile(
  { values, sources, notices }: Draft,
  logDir: string | undefined,
  { cwd, listDir }: LoadInput,
): void {
  if (!values.auditEnabled) return;
  if (values.auditFile === undefined && logDir && listDir(logDir).some((name) => name.startsWith(auditName))) {
    values.auditFile = join(logDir, auditName);
    sources.auditFile = "ZooKeeper's log directory";
  }
  if (basename(values.auditFile ?? '') !== auditName || sources.auditFilesKept !== 'default') return;
  // ZooKeeper's retention is unknown. Fewer files would drop its records early, and many more would fill the disk.
  const numbers = listDir(dirname(resolve(cwd, values.auditFile!))).map((name) =>
    Number(/^zookeeper_audit\.log\.(\d{1,3})$/.exec(name)?.[1] ?? 0),
  );
  values.auditFilesKept = Math.max(logbackFilesMax, ...new Set(numbers));
  notices.push(
    `up to ${values.auditFilesKept} rotated files of ${auditName} are kept, whatever logback.xml or log4j.properties says; set audit.filesKept`,
  );
}
