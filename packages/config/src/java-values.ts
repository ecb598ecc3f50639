// Values that ZooKeeper starts with although they are invalid, or reads differently than their author may expect.

import { protections } from './protections.ts';
import type { Setting } from './setting.ts';
import { settings } from './settings.ts';
import type { SettingName } from './settings.ts';

/** Corral-only properties. They are parsed strictly, since no ZooKeeper setup depends on an invalid value. */
const ownKey = /^(threads|leader\.epochTxnsMax|admin\.trustLoopback|\w+BytesMax)$|^(auth\.|slow\.|audit\.file)/;

/** Invalid values with which ZooKeeper starts, besides any text for a numeric or boolean system property. */
const tolerated: Partial<Record<SettingName, RegExp>> = {
  clientPortListenBacklog: /^-?\d+$/,
  observerMasterPort: /^-\d+$/,
  adminPort: /[^\d-]/,
  metricsPort: /^\D*$/,
  metricsHttpsPort: /^(-1)?$/,
  snapshotCompression: /./,
  'ssl.protocol': /^(SSL|SSLv3|TLSv1|TLSv1\.1)$/i,
  'ssl.quorum.protocol': /^(SSL|SSLv3|TLSv1|TLSv1\.1)$/i,
};

const meansOff = /^(no|off|0|(["'])false\2|false\s+#.*)$/i;

/** Keys whose type accepts an empty string, although it is not a usable value. */
const neverEmptyKey =
  /\.(superDigest|superPassword|superUser|serverconfig|authProvider|class|enabledProtocols|ciphersuites)$/;

/** Boolean keys of zoo.cfg for which ZooKeeper tolerates any text, as it does for system properties. */
const lenientKeys = ['sslQuorum', 'portUnification', 'multiAddress.enabled', 'metricsProvider.exportJvmInfo'];

const isLenient = ({ from, key }: Setting<unknown>): boolean =>
  (from !== 'cfg' || lenientKeys.includes(key) || key.startsWith('metricsProvider.ssl.')) &&
  !/^(console|otel|budget)\./.test(key);

/** Rewrites a value to the valid spelling that matches ZooKeeper's interpretation, if there is one. */
export function javaSpelling(name: SettingName, text: string): string {
  const row: Setting<unknown> = settings[name];
  const { key, kind, fallback } = row;
  if (name === 'adminCommandUrl' && /\w/.test(text)) return `/${text.replace(/^\/+|\/+$/g, '')}`;
  if (kind.parse(text) !== undefined || ownKey.test(key)) return text;
  // A Java long beyond our integers, such as Long.MAX_VALUE, is no limit.
  if (name === 'multiReadBytesMax' && /^[+-]?[1-9]\d{15,18}$/.test(text)) return '0';
  if (kind.name === 'address' && text === '') return '127.0.0.1';
  if (kind.name === 'port' || name === 'electionAlg') return text.replace(/^\+?0*(?=\d+$)/, '');
  if (/^(minSessionTimeout|initLimit|syncLimit)$/.test(key) && /^-\d+$/.test(text)) return '0';
  if (!isLenient(row)) return text;
  if (kind.name === 'integer') return text.replace(/^#(?=[\da-f]+$)/i, '0x');
  if (kind.name === 'decimal' && /^[\d.]+(e-?\d+)?[fd]?$/i.test(text)) return String(parseFloat(text));
  if (kind.name !== 'boolean' || fallback !== true) return text;
  // Java reads anything but "true" as false. Follow that only where it cannot disable a check by accident.
  return meansOff.test(text) || (protections.has(name) && name !== 'adminEnabled') ? 'false' : text;
}

/** The reason to use the default instead of an invalid value. Undefined if the value is valid or must fail startup. */
export function reasonForDefault(name: SettingName, text: string): string | undefined {
  const { key, kind, fallback }: Setting<unknown> = settings[name];
  if (kind.parse(text) === undefined && tolerated[name]?.test(text) === true) return `expected ${kind.expects}`;
  if (!isLenient(settings[name])) return undefined;
  // As in ZooKeeper, only yes and no count, so forceSync=false has no effect. Corral accepts them in any case.
  if (kind.name === 'yes/no') return /^(yes|no)$/i.test(text) ? undefined : 'expected yes or no';
  if (text === '' && neverEmptyKey.test(key)) return 'the value is empty';
  if (kind.parse(text) !== undefined) return undefined;
  const isGuarded = protections.has(name) && name !== 'adminEnabled';
  if (text === '') return isGuarded && fallback !== false && !name.endsWith('Store') ? undefined : 'the value is empty';
  if (ownKey.test(key) || (isGuarded && !meansOff.test(text))) return undefined;
  return ['boolean', 'integer', 'decimal'].includes(kind.name) ? `expected ${kind.expects}` : undefined;
}

/** A warning for a valid value that takes effect in Corral but is ignored by ZooKeeper. */
export function overlookedByApache(name: SettingName, text: string): string | undefined {
  const { kind, fallback }: Setting<unknown> = settings[name];
  if (kind.parse(text)?.value === fallback) return undefined;
  if (name === 'requiredScheme') return 'clients without SASL are refused; ZooKeeper ignores this key';
  const isCapitalized = kind.name === 'yes/no' && text !== text.toLowerCase();
  return isCapitalized ? 'this takes effect; ZooKeeper ignores it unless it is in lower case' : undefined;
}

/** A warning if the value contains shell or YAML syntax, which a properties file takes literally. */
export function literalSyntax({ kind }: Setting<unknown>, text: string): string | undefined {
  if (/\s#/.test(text)) return 'the # and what follows are part of the value; a comment needs its own line';
  if (/^(["']).*\1$/.test(text)) return 'the quotes are part of the value';
  if (kind.name !== 'path') return undefined;
  if (/^~|\$[{A-Z]/.test(text)) return '~ and variables are not expanded';
  return /^[A-Za-z]:[^\\/]/.test(text) ? 'a single backslash is an escape; write / or \\\\' : undefined;
}
