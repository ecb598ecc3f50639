// ZooKeeper's own audit file has local times without a zone, so records that continue it must use the same zone.

import { basename } from 'node:path';
import type { Draft } from './draft.ts';
import type { RawEntry } from './raw-entry.ts';

export const isZooKeepersAuditFile = (file = ''): boolean => basename(file) === 'zookeeper_audit.log';

/** The value of `-Duser.timezone`, if the audit file needs it. It is then not listed as ignored. */
export function takeAuditTimeZone({ values, ignored }: Draft, entries: readonly RawEntry[]): string | undefined {
  const entry = entries.findLast(({ naming, key }) => naming !== 'cfg' && key === 'user.timezone');
  if (entry === undefined || !isZooKeepersAuditFile(values.auditFile)) return undefined;
  ignored.splice(0, Infinity, ...ignored.filter(({ key }) => key !== entry.key));
  return entry.value;
}
