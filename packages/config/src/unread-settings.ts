// Settings in places that this start does not read. A takeover must lose none of them, and a later start no protection.
// The advice restores what the replaced server did, which is not always what such a place says.

import { basename, dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { newestLogFile, rosterFile } from '@corral/core';
import { propertyValue, shellQuote } from '@corral/text';
import type { Draft } from './draft.ts';
import { javaSpelling, overlookedByApache, reasonForDefault } from './java-values.ts';
import { bareKey, meaningOf } from './names.ts';
import { isLost, lessSafe, matters, protections, reasonToIgnore } from './protections.ts';
import type { RawEntry } from './raw-entry.ts';
import { settings } from './settings.ts';
import type { SettingName } from './settings.ts';
import type { Collected, LoadInput } from './sources.ts';

type Unread = Collected['unread'][number];

/** An unread entry that would change the server. */
interface Difference {
  readonly entry: Unread;
  readonly name: SettingName;
  readonly key: string;
  /** The property that sets another value. */
  readonly used: RawEntry | undefined;
}

/** Without these, a restored demand for a login would lock every client out. */
const loginSettings: readonly SettingName[] = ['jaasFile', 'saslSection', 'usersFile', 'enforceAuthSchemes'];

export function checkUnreadSettings(draft: Draft, collected: Collected, { listDir }: LoadInput): void {
  const differences = collected.unread.flatMap((entry) => differenceOf(entry, draft, collected) ?? []);
  const lost = differences.filter(({ name, entry }) => isLost(draft, name, entry.value));
  const files = listDir(join(draft.values.dataDir, 'version-2'));
  const hasServed = files.includes(rosterFile) || files.includes(newestLogFile);
  const isTakeover = (entry: Unread): boolean => !hasServed || entry.isInEffect !== undefined;
  const problems: string[] = [];
  for (const entry of collected.unread) {
    const text = unsupported(entry, draft);
    if (text === undefined) continue;
    if (isTakeover(entry)) problems.push(`${text}, ${lessSafe}. ${doWithout(entry)}`);
    else draft.notices.push(text);
  }
  const needed = differences.filter((difference) => {
    const { entry, name } = difference;
    if (lost.includes(difference)) return true;
    return entry.isShared !== true && (isTakeover(entry) || (lost.length > 0 && loginSettings.includes(name)));
  });
  for (const difference of differences) {
    const { entry, key, used } = difference;
    const effect = used === undefined ? `sets ${key}` : `gives ${key} another value than ${used.where}`;
    const text = `${entry.where} is not applied by this way of starting, and ${effect}`;
    if (needed.includes(difference)) problems.push(`${text}. ${adviceOn(difference, collected)}`);
    else draft.notices.push(text);
  }
  draft.problems.push(...new Set(problems));
}

function differenceOf(entry: Unread, draft: Draft, { entries }: Collected): Difference | undefined {
  const meaning = meaningOf(entry);
  if (meaning.kind !== 'row') return undefined;
  const { name, row } = meaning;
  if (row.status === 'later' || !matters(draft.values, name) || hasValue(draft, name, entry)) return undefined;
  if (!isComputed(entry) && !protections.has(name) && overlookedByApache(name, entry.value) !== undefined)
    return undefined;
  const key = row.isFamily === true ? bareKey(entry.key) : row.key;
  const used = entries.findLast((other) => sets(other, name, key));
  // In ZooKeeper too, zoo.cfg overrides a property. Of two properties, either may have come last.
  if (used !== undefined && (used.naming !== 'property' || used.value === entry.value || isComputed(entry)))
    return undefined;
  return { entry, name, key, used };
}

function unsupported(entry: Unread, draft: Draft): string | undefined {
  const meaning = meaningOf(entry);
  if (meaning.kind !== 'refused' || entry.isShared === true || reasonToIgnore(draft, entry) !== undefined)
    return undefined;
  return `${entry.where}: ${entry.key}: ${meaning.reason}`;
}

const doWithout = ({ isInEffect }: Unread): string =>
  `If you can do without it, remove it${isInEffect === true ? ' and restart ZooKeeper' : ' there'}`;

function adviceOn(difference: Difference, { unread, startFile }: Collected): string {
  const { entry, name, key, used } = difference;
  if (entry.isInEffect === false) return 'The running ZooKeeper does not have this value: remove it there';
  if (name === 'requiredScheme')
    return 'ZooKeeper ignores this key: remove it there. Only if every client uses SASL, set sessionRequireClientSASLAuth=true';
  const isCertain = entry.isInEffect === true;
  const doubt = isCertain ? '' : 'If the last server ran without it, only remove it there. Otherwise: ';
  if (entry.isShared === true) return `${doubt}Set ${key} in the configuration file`;
  if (!isComputed(entry) && (parse(name, entry) === undefined || settings[name].status === 'refused'))
    return `Corral does not support this value. ${doWithout(entry)}`;
  const rival =
    used ?? unread.find((other) => other.isShared !== true && sets(other, name, key) && other.value !== entry.value);
  if (rival !== undefined && !isCertain)
    return `Of this value and the other in ${rival.where}, remove the one that the last server did not use`;
  return `${used === undefined ? doubt : `Remove it from ${used.where}. `}${lineToAdd(difference, startFile)}`;
}

function lineToAdd({ name, key, entry }: Difference, startFile: string | undefined): string {
  const { kind, from } = settings[name];
  const isHidden = kind.secret || isComputed(entry) || (kind.redact?.(entry.value) ?? entry.value) !== entry.value;
  const value = isHidden ? 'VALUE' : entry.value;
  const add = isHidden ? 'With its VALUE, add' : 'Add';
  if (from !== 'plain') return `${add} to the configuration file: ${key}=${propertyValue(value)}`;
  const flag = `-D${key}=${value}`;
  const hasSpace = /\s/.test(value);
  // For corral server, SERVER_JVMFLAGS would replace the start files, and so hide their other settings.
  if (startFile === undefined)
    return hasSpace
      ? `${add} to the arguments of corral server: ${shellQuote(flag)}`
      : `${add} to the environment of corral server: ${appending('JVMFLAGS', flag)}`;
  const line = hasSpace ? appending('JDK_JAVA_OPTIONS', `"${flag}"`) : appending('SERVER_JVMFLAGS', flag);
  return `${add} to ${basename(startFile)} in ${dirname(startFile)}: ${line}`;
}

const appending = (variable: string, word: string): string => `export ${variable}="$${variable} "${shellQuote(word)}`;

function sets(entry: RawEntry, name: SettingName, key: string): boolean {
  const meaning = meaningOf(entry);
  return (
    meaning.kind === 'row' && meaning.name === name && (meaning.row.isFamily !== true || bareKey(entry.key) === key)
  );
}

const isComputed = ({ value }: RawEntry): boolean => /[$`]|%\w+%/.test(value);

function parse(name: SettingName, entry: RawEntry): { readonly value: unknown } | undefined {
  const { kind, fallback } = settings[name];
  const text = javaSpelling(name, entry.value);
  return reasonForDefault(name, text) === undefined ? kind.parse(text) : { value: fallback };
}

function hasValue({ values }: Draft, name: SettingName, entry: RawEntry): boolean {
  if (settings[name].kind.secret || isComputed(entry)) return false;
  const parsed = parse(name, entry);
  return parsed !== undefined && isDeepStrictEqual(parsed.value, values[name]);
}
