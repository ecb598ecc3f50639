// A server that replaces ZooKeeper keeps its settings and its audit file.

import { basename, dirname, join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { propertyValue, shellQuote } from '../text.ts';
import type { Draft } from './draft.ts';
import { javaSpelling, reasonForDefault } from './java-values.ts';
import { bareKey, meaningOf } from './names.ts';
import { isLost, lessSafe, matters, reasonToIgnore } from './protections.ts';
import type { RawEntry } from './raw-entry.ts';
import { settings } from './settings.ts';
import type { SettingName } from './settings.ts';
import type { Collected, LoadInput } from './sources.ts';

/** Fails startup if a known setting, in a place that this start does not read, would have another value. */
export function checkUnreadSettings(draft: Draft, { entries, unread }: Collected): void {
  const problems = unread.flatMap((entry): string[] => {
    const meaning = meaningOf(entry);
    if (meaning.kind === 'refused' && entry.isShared !== true && reasonToIgnore(draft, entry) === undefined)
      return [`${entry.where}: ${entry.key}: ${meaning.reason}, ${lessSafe}`];
    if (meaning.kind !== 'row') return [];
    const { name, row } = meaning;
    const key = row.isFamily === true ? bareKey(entry.key) : row.key;
    const subject = `${entry.where} is not applied by this way of starting`;
    if (entry.isShared === true)
      return isLost(draft, name, entry.value) ? [`${subject}, ${lessSafe}. Set ${key} in the configuration file`] : [];
    if (row.status === 'later' || !matters(draft.values, name)) return [];
    const used = entries.findLast((other) => sets(other, name, key));
    if (used === undefined)
      return hasValue(draft, name, entry) ? [] : [`${subject}, and sets ${key}. ${lineToAdd(name, key, entry)}`];
    // In ZooKeeper too, zoo.cfg overrides a property. Of two properties, either may have come last.
    if (used.naming !== 'property' || used.value === entry.value || isComputed(entry) || hasValue(draft, name, entry))
      return [];
    return [`${subject}, and gives ${key} another value than ${used.where}. Remove the wrong one`];
  });
  draft.problems.push(...new Set(problems));
}

function sets(entry: RawEntry, name: SettingName, key: string): boolean {
  const meaning = meaningOf(entry);
  return (
    meaning.kind === 'row' && meaning.name === name && (meaning.row.isFamily !== true || bareKey(entry.key) === key)
  );
}

const isComputed = ({ value }: RawEntry): boolean => /[$`]|%\w+%/.test(value);

function hasValue({ values }: Draft, name: SettingName, entry: RawEntry): boolean {
  const { kind, fallback } = settings[name];
  if (kind.secret || isComputed(entry)) return false;
  const text = javaSpelling(name, entry.value);
  const parsed = reasonForDefault(name, text) === undefined ? kind.parse(text) : { value: fallback };
  return parsed !== undefined && isDeepStrictEqual(parsed.value, values[name]);
}

function lineToAdd(name: SettingName, key: string, entry: RawEntry): string {
  const { kind, from } = settings[name];
  const isHidden = kind.secret || isComputed(entry);
  const value = isHidden ? 'VALUE' : (kind.redact?.(entry.value) ?? entry.value);
  const add = isHidden ? 'With its VALUE, add' : 'Add';
  return from === 'plain'
    ? `${add} to java.env, or to the environment of corral server: export SERVER_JVMFLAGS="$SERVER_JVMFLAGS "${shellQuote(`-D${key}=${value}`)}`
    : `${add} to the configuration file: ${key}=${propertyValue(value)}`;
}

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
