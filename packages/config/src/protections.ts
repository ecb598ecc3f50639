// A misspelled or misplaced setting is ignored with a warning, unless ignoring it would weaken security.

import { hasClientTls, hasMetricsPort, hasMetricsTls, requiredSchemes, usesQuorumStores } from './check-security.ts';
import type { Draft, Values } from './draft.ts';
import { bareKey, byKey, meaningOf, nearestKey } from './names.ts';
import type { RawEntry } from './raw-entry.ts';
import { settings } from './settings.ts';
import type { SettingName } from './settings.ts';
import { rows } from './sources.ts';
import type { Collected } from './sources.ts';

export const lessSafe = 'and starting without it would be less safe than what was asked for';

/** For a protection that ZooKeeper overlooks too, so that its clients may not be ready for it. */
export const removeOrCorrect = 'Remove it to serve the same clients as ZooKeeper; correct it only if all are ready';

const tlsIsOff = 'the value is unusable, but TLS is off';

const tlsProtections = ['serverTrustStore', 'crl', 'crlFile', 'ocsp', 'enabledProtocols', 'cipherSuites'] as const;

/** Security settings: any non-default value restricts the server, except the values in `permissive`. */
export const protections: ReadonlySet<SettingName> = new Set<SettingName>([
  ...tlsProtections.flatMap((name) => [`ssl.${name}`, `ssl.quorum.${name}`] as const),
  ...(['secureClientPort', 'ssl.verifiesCallers', 'sslQuorum', 'auditEnabled'] as const),
  ...(['metricsHttpsPort', 'metricsProvider.ssl.enabledProtocols', 'metricsProvider.ssl.cipherSuites'] as const),
  ...(['requiresSasl', 'requiredScheme', 'enforceAuthEnabled', 'digestAuthEnabled'] as const),
  ...(['quorumSasl', 'quorumSaslDials', 'quorumSaslRequired', 'quorumAllowedAddresses'] as const),
  ...(['adminEnabled', 'adminForceHttps', 'adminNeedClientAuth', 'trustsLoopback'] as const),
  ...(['adminSnapshotEnabled', 'adminRestoreEnabled', 'consoleMode', 'consoleUsers', 'consoleMask'] as const),
]);
const permissive: Partial<Record<SettingName, string>> = { consoleMode: 'write', quorumAllowedAddresses: 'any' };

/** Fails startup if a security setting would be ignored. */
export function checkLostProtections(draft: Draft, { entries, overridden }: Collected): void {
  for (const entry of entries) {
    const meaning = meaningOf(entry);
    if (meaning.kind === 'ignored' && meaning.meant !== undefined && isLost(draft, meaning.meant, entry.value))
      draft.problems.push(
        `${entry.where}: ${entry.key} has no effect (${meaning.reason}), ${lessSafe}. ${removeOrCorrect}`,
      );
  }
  for (const entry of overridden) {
    const meaning = meaningOf(entry);
    if (meaning.kind !== 'row' || !isLost(draft, meaning.name, entry.value)) continue;
    // The variables that list the users have no effect either.
    const lacksUsers =
      meaning.name === 'requiresSasl' && (draft.values.usersFile ?? draft.values.jaasFile) === undefined;
    const keys = lacksUsers ? `${meaning.row.key} and ${settings.usersFile.key}` : meaning.row.key;
    draft.problems.push(
      `${entry.where}: has no effect with a configuration file, ${lessSafe}. Set ${keys} in the file if all clients are ready; otherwise remove the variable`,
    );
  }
}

/** The reason why an invalid entry is safe to ignore, or undefined if it must fail startup. */
export function reasonToIgnore(
  { values, sources }: Pick<Draft, 'values' | 'sources'>,
  entry: RawEntry,
): string | undefined {
  if (isUnusedTls(values, entry)) return tlsIsOff;
  const key = bareKey(entry.key);
  if (/^admin\.(forceHttps|needClientAuth|serverPort|serverAddress|commandURL)$/.test(key) && !values.adminEnabled)
    return 'the AdminServer is off';
  if (/^metricsProvider\.http(Host|s?Port)$/.test(key) && !hasMetricsPort(values)) return 'the metrics port is off';
  if (key === 'audit.impl.class' && !values.auditEnabled) return 'the audit log is off';
  if (/^ssl\.(ocsp|crl)$/.test(key) && values['ssl.clientAuth'] === 'none')
    return 'clients are not asked for a certificate';
  const meaning = meaningOf(entry);
  if (meaning.kind !== 'refused' || meaning.unknown === undefined) return undefined;
  const meant = byKey.get(nearestKey(key) ?? '');
  const asksNothing = /^(false)?$/i.test(entry.value) || /^ssl\..*(password|type|algorithm)$/i.test(key);
  const isSetToo =
    meant !== undefined &&
    sources[meant] !== 'default' &&
    String(values[meant]) === String(settings[meant].kind.parse(entry.value)?.value);
  return asksNothing || isSetToo ? meaning.reason : undefined;
}

/** True for a TLS setting while TLS is off, where a mistake cannot weaken the server. */
function isUnusedTls(values: Values, entry: RawEntry): boolean {
  const key = bareKey(entry.key);
  if (!/^ssl\./i.test(key)) return false;
  const meaning = meaningOf(entry);
  if (meaning.kind === 'row')
    return !matters(values, key.startsWith('ssl.quorum.') ? 'ssl.quorum.keyStore' : 'ssl.keyStore');
  return nearestKey(key) !== 'sslQuorum' && !matters(values, 'ssl.keyStore') && !matters(values, 'ssl.quorum.keyStore');
}

/** Classifies a running ZooKeeper's settings: security settings that Corral would lose, and those safe to ignore. */
export function classifyReported(entries: readonly RawEntry[]): {
  lost: RawEntry[];
  unused: Map<RawEntry, string | undefined>;
} {
  const values = Object.fromEntries(rows.map(([name, row]) => [name, row.fallback])) as Values;
  const sources = Object.fromEntries(rows.map(([name]) => [name, 'default'])) as Draft['sources'];
  for (const entry of entries) {
    const meaning = meaningOf(entry);
    if (meaning.kind !== 'row') continue;
    sources[meaning.name] = entry.where;
    Object.assign(values, { [meaning.name]: meaning.row.kind.parse(entry.value)?.value ?? meaning.row.fallback });
  }
  // ZooKeeper does not report whether TLS is on, so infer it from the key store.
  const hasStore = (scope: string): boolean =>
    entries.some(({ key, value }) => value !== '' && key === `zookeeper.${scope}.keyStore.location`);
  values.clientPortUnification ||= hasStore('ssl');
  values.quorumPortUnification ||= hasStore('ssl.quorum');
  const lost = entries.filter((entry) => {
    const meaning = meaningOf(entry);
    return (
      meaning.kind === 'ignored' &&
      meaning.meant !== undefined &&
      isLost({ values, sources }, meaning.meant, entry.value)
    );
  });
  return { lost, unused: new Map(entries.map((entry) => [entry, reasonToIgnore({ values, sources }, entry)])) };
}

export function isLost(
  { values, sources }: Pick<Draft, 'values' | 'sources'>,
  name: SettingName,
  text: string,
): boolean {
  if (!protections.has(name) || sources[name] !== 'default' || text === '' || !matters(values, name)) return false;
  const parsed = settings[name].kind.parse(text);
  return parsed === undefined || ![String(values[name]), permissive[name]].includes(String(parsed.value));
}

/** False if the setting belongs to a feature that is off, or another setting has its effect. */
export function matters(values: Values, name: SettingName): boolean {
  if (name.startsWith('ssl.quorum.')) return usesQuorumStores(values);
  if (name.startsWith('metricsProvider.ssl.')) return hasMetricsTls(values);
  if (name.startsWith('ssl.')) return hasClientTls(values);
  if (name === 'auditFile') return values.auditEnabled;
  if (name === 'requiresSasl' || name === 'requiredScheme') return requiredSchemes(values).join() !== 'sasl';
  return values.adminEnabled || !/^(admin|console)/.test(name);
}
