// Maps a configuration entry to its row in the settings table, or explains why it has none.

import { editDistance } from '@corral/text';
import { ignoredKeys } from './settings-ignored.ts';
import { metricsTlsSettings } from './settings-metrics-tls.ts';
import { auditSettings, kerberosSettings, saslSettings, tlsSettings } from './settings-security.ts';
import { settings } from './settings.ts';
import type { SettingName } from './settings.ts';
import type { Setting } from './setting.ts';
import { rows } from './sources.ts';
import type { RawEntry } from './raw-entry.ts';

export type Meaning =
  | { readonly kind: 'row'; readonly name: SettingName; readonly row: Setting<unknown> }
  | { readonly kind: 'server' }
  /** `meant` is the setting of a key that is misspelled or in the wrong place. */
  | { readonly kind: 'ignored'; readonly reason: string; readonly meant: SettingName | undefined }
  /** The entry requests a security feature that Corral lacks. `unknown` is set if the key only looks like one. */
  | { readonly kind: 'refused'; readonly reason: string; readonly unknown?: 'misspelled' | 'tls' };

const prefix = 'zookeeper.';

export const byKey = new Map(rows.map(([name, row]) => [row.key, name]));

/** Security keys. A misspelling of one fails startup, so that the server never runs without the protection. */
const securityKeys = new Set(
  Object.entries({ ...tlsSettings, ...saslSettings, ...auditSettings, ...metricsTlsSettings })
    .filter(([name]) => !Object.hasOwn(kerberosSettings, name))
    .map(([, { key }]) => key),
);

/** Matches any key in the TLS namespaces, including keys that newer ZooKeeper versions add. */
const tlsKey = /^((admin|metricsProvider|quorum)\.)?(ssl|tls)\./i;

const families = rows.flatMap(([name, { key, isFamily }]) =>
  isFamily === true ? [{ name, start: `${key.replace(/\.\*$/, '')}.` }] : [],
);

const nameOf = (key: string): SettingName | undefined =>
  byKey.get(key) ?? families.find(({ start }) => key.startsWith(start))?.name;

const byAlias = new Map(rows.flatMap(([name, { alias }]) => (alias === undefined ? [] : [[alias, name]])));

/** As in Apache, an extra key in zoo.cfg is treated as the system property `zookeeper.<key>`. */
export function meaningOf(entry: RawEntry): Meaning {
  switch (entry.naming) {
    case 'row':
      return rowMeaning(entry.key as SettingName);
    case 'cfg':
      return meaningInFile(entry);
    case 'property':
    case 'argument':
      return meaningOfProperty(entry);
  }
}

function meaningInFile(entry: RawEntry): Meaning {
  const { key } = entry;
  if (key.startsWith('server.') || /^(group|weight)[^.]*\.[+-]?\d+$/.test(key)) return { kind: 'server' };
  const bare = bareKey(key);
  if (bare !== key && isKnown(bare))
    return ignored(`in a configuration file the key is ${bare}, without "${prefix}"`, nameOf(bare));
  const name = nameOf(key);
  const origin = name === undefined ? undefined : settings[name].from;
  if (origin === 'plain') return ignored(`this key works only as a system property; start with -D${key}=…`);
  return name === undefined || origin === 'start' ? withoutRow(entry, key) : rowMeaning(name);
}

function meaningOfProperty(entry: RawEntry): Meaning {
  const { key } = entry;
  const alias = byAlias.get(key);
  if (alias !== undefined) return rowMeaning(alias);
  const bare = bareKey(key);
  const name = nameOf(bare);
  const origin = name === undefined ? undefined : settings[name].from;
  if (name === undefined || origin === 'start') return withoutRow(entry, bare);
  if (entry.naming === 'argument' && origin !== 'plain') return rowMeaning(name);
  if (origin === 'cfg') return ignored(`not a system property: this key works only in a configuration file`, name);
  const right = origin === 'plain' ? bare : `${prefix}${bare}`;
  return key === right ? rowMeaning(name) : ignored(`the system property is ${right}`, name);
}

function withoutRow(entry: RawEntry, bare: string): Meaning {
  const known = ignoredKeyOf(bare);
  if (known?.asksForSecurity?.(entry.value) === true) return { kind: 'refused', reason: known.reason };
  if (known === undefined && entry.naming === 'property' && bare === entry.key)
    return ignored('not a system property of ZooKeeper');
  if (known !== undefined) return ignored(known.reason);
  const nearest = nearestKey(bare);
  if (nearest === undefined && tlsKey.test(bareKey(bare)) && entry.value.toLowerCase() !== 'false')
    return { kind: 'refused', reason: 'this version has no such TLS setting', unknown: 'tls' };
  if (nearest === undefined) return ignored('unknown key');
  if (securityKeys.has(nearest))
    return { kind: 'refused', reason: `unknown key (did you mean ${nearest}?)`, unknown: 'misspelled' };
  return ignored(`unknown key; did you mean ${nearest}?`, byKey.get(nearest));
}

export const bareKey = (key: string): string => (key.startsWith(prefix) ? key.slice(prefix.length) : key);

const rowMeaning = (name: SettingName): Meaning => ({ kind: 'row', name, row: settings[name] });
const ignored = (reason: string, meant?: SettingName): Meaning => ({ kind: 'ignored', reason, meant });
const isKnown = (key: string): boolean => nameOf(key) !== undefined || ignoredKeyOf(key) !== undefined;

function ignoredKeyOf(key: string): (typeof ignoredKeys)[number] | undefined {
  return ignoredKeys.find((row) => (row.key.endsWith('.*') ? key.startsWith(row.key.slice(0, -1)) : row.key === key));
}

/** True if the key's value must be masked. Unknown keys are judged by name, erring toward masking. */
export function isSecretKey(key: string): boolean {
  const bare = bareKey(key);
  const name = byKey.get(bare);
  if (name !== undefined) return settings[name].kind.secret;
  return /passw|secret|token|credential|digest|private/i.test(bare);
}

/** The closest known key, for typo hints. */
export function nearestKey(key: string): string | undefined {
  if (key.length > 80) return undefined;
  const limit = Math.max(1, Math.min(3, Math.floor(key.length / 4)));
  let best: { readonly key: string; readonly distance: number } | undefined;
  for (const [, row] of rows) {
    const distance = editDistance(key.toLowerCase(), row.key.toLowerCase());
    if (distance <= limit && (best === undefined || distance < best.distance)) best = { key: row.key, distance };
  }
  return best?.key;
}
