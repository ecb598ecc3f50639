// The TLS and Kerberos properties of a Java client. Most have the names of the server's settings, and pass the same checks.

import type { ConnectionOptions } from 'node:tls';
import { quote } from '../config/draft.ts';
import { Secret, boolean } from '../config/value-types.ts';
import { ConfigError, parseSettings } from '../config/load.ts';
import { bareKey, meaningOf } from '../config/names.ts';
import { PropertySyntaxError, parseProperties } from '../config/properties.ts';
import { saslSettings, tlsSettingsOf } from '../config/settings-security.ts';
import { readSection } from './jaas-section.ts';
import { clientOptionsOf } from './tls-context.ts';

const secureKey = 'zookeeper.client.secure';

/**
 * TLS options from a properties file; undefined if it does not enable TLS. Throws ConfigError if it is invalid or
 * ambiguous.
 */
export function javaClientTls(text: string): ConnectionOptions | undefined {
  const properties = propertiesOf(text);
  if (!isSecure(properties)) return undefined;
  const entries = [...properties]
    .filter(isTlsProperty)
    .map(([key, value]) => ({ naming: 'argument', key, value, where: `-D${key}` }) as const);
  // Reject an empty store path: without a trust store, the client would silently trust the public CAs.
  const empty = entries.find(({ value }) => value === '');
  if (empty !== undefined) throw new ConfigError([`${quote(empty.key)}=: expected a path`]);
  const settings = tlsSettingsOf(parseSettings(entries), 'ssl');
  if (settings.crl && settings.crlFile === undefined) throw new ConfigError(['ssl.crl=true: needs ssl.crl.location']);
  return clientOptionsOf(settings);
}

/** The Kerberos login that these properties select in a JAAS file; undefined if there is none. Throws ConfigError. */
export function javaClientKerberos(
  text: string,
):
  | Partial<Record<'principal' | 'keytab' | 'ticketCache' | 'servicePrincipal' | 'configFile', string | undefined>>
  | undefined {
  const properties = new Map([...propertiesOf(text)].filter(([, value]) => value !== ''));
  const location = properties.get('java.security.auth.login.config');
  if (location === undefined || properties.get('zookeeper.sasl.client')?.toLowerCase() === 'false') return undefined;
  const jaasFile = saslSettings.jaasFile.kind.parse(location)?.value;
  const jaasProperties = Object.fromEntries([...properties].map(([key, value]) => [key, new Secret(value)]));
  const login = readSection({ jaasFile, jaasProperties }, properties.get('zookeeper.sasl.clientconfig') ?? 'Client');
  const service = properties.get('zookeeper.sasl.client.username') ?? 'zookeeper';
  const servicePrincipal = properties.get('zookeeper.server.principal') ?? `${service}/_HOST`;
  return (
    login?.kerberos && { ...login.kerberos, servicePrincipal, configFile: properties.get('java.security.krb5.conf') }
  );
}

function propertiesOf(text: string): ReadonlyMap<string, string> {
  if (text.includes('\0')) throw new ConfigError(['expected a properties file in UTF-8']);
  try {
    return new Map(parseProperties(text).map(({ key, value }) => [key, value]));
  } catch (error) {
    throw error instanceof PropertySyntaxError ? new ConfigError([`line ${error.line}: ${error.message}`]) : error;
  }
}

function isSecure(properties: ReadonlyMap<string, string>): boolean {
  const text = properties.get(secureKey);
  if (text === undefined) {
    const hint = [...properties.keys()].find((key) => /ssl|tls|secure|client\.s[ec]/i.test(key));
    if (hint === undefined) return false;
    throw new ConfigError([`${quote(hint)} suggests TLS, but ${secureKey} is not set; set it to true or false`]);
  }
  const parsed = boolean.parse(text);
  if (parsed === undefined) throw new ConfigError([`${secureKey}=${quote(text)}: expected ${boolean.expects}`]);
  return parsed.value;
}

function isTlsProperty([key, value]: readonly [string, string]): boolean {
  if (value === '' && !key.endsWith('trustStore.location')) return false;
  if (/^ssl\.(quorum\.|authProvider|clientAuth)/.test(bareKey(key))) return false; // server-only keys
  return /^ssl\./i.test(bareKey(key)) || meaningOf({ naming: 'argument', key, value, where: '' }).kind === 'refused';
}
