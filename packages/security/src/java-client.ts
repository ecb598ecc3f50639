// The TLS and Kerberos properties of a Java client. Most have the names of the server's settings, and pass the same checks.

import type { ConnectionOptions } from 'node:tls';
import {
  ConfigError,
  PropertySyntaxError,
  Secret,
  bareKey,
  boolean,
  expand,
  meaningOf,
  parseProperties,
  parseSettings,
  quote,
  readTextFile,
  saslSettings,
  tlsSettingsOf,
} from '@corral/config';
import { readSection } from './jaas-section.ts';
import type { Section } from './jaas-section.ts';
import { clientOptionsOf } from './tls-context.ts';

const secureKey = 'zookeeper.client.secure';

/**
 * TLS options from a properties file, which overrides the `system` properties; undefined if they do not enable TLS.
 * Throws ConfigError if they are invalid or ambiguous.
 */
export function javaClientTls(text: string, system = ''): ConnectionOptions | undefined {
  const properties = new Map([...propertiesOf(system), ...propertiesOf(text)]);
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

/** How a Java client logs in with Kerberos. */
export interface JavaKerberosLogin {
  /** The first that yields a ticket is used. */
  readonly credentials: readonly Partial<Record<'principal' | 'keytab' | 'ticketCache', string | undefined>>[];
  readonly servicePrincipal: string;
  /** Whether `_HOST` is the server's name by reverse DNS. */
  readonly canonicalizes: boolean;
  readonly configFile: string | undefined;
  /** A default realm and its KDCs, which override krb5.conf. */
  readonly realm: string | undefined;
  readonly kdcs: readonly string[];
}

/** The SASL login for these system properties and this client configuration; undefined if off. Throws ConfigError. */
export function javaClientLogin(
  system: ReadonlyMap<string, string>,
  configuration: string,
): JavaKerberosLogin | { readonly username: string; readonly password: string } | undefined {
  // The JVM's own properties have no effect in the file, so they must not override the real ones.
  const own = [...system].filter(([key]) => !key.startsWith('zookeeper.'));
  const properties = withoutEmpty([...system, ...propertiesOf(configuration), ...own]);
  if (!isOn(properties, 'zookeeper.sasl.client')) return undefined;
  const section = clientSection(properties, loginDefaults(properties));
  if (section?.candidates !== undefined)
    return {
      credentials: section.candidates,
      ...serviceOf(properties),
      canonicalizes:
        isOn(properties, 'zookeeper.sasl.client.canonicalize.hostname') &&
        !properties.has('zookeeper.server.principal'),
      realm: properties.get('java.security.krb5.realm'),
      kdcs: properties.get('java.security.krb5.kdc')?.split(/:(?!\d+(?::|$))/) ?? [],
    };
  const [username, password] = ['username', 'password'].map((key) => section?.passwords.get(key));
  if (username !== undefined && password !== undefined) return { username, password };
  throw new ConfigError([
    `${properties.get(jaasKey)} has no section ${sectionName(properties)} with a username and password, or a Kerberos login`,
  ]);
}

type Properties = ReadonlyMap<string, string>;

const jaasKey = 'java.security.auth.login.config';
const withoutEmpty = (entries: [string, string][]): Properties => new Map(entries.filter(([, value]) => value !== ''));
const isOn = (properties: Properties, key: string): boolean => (properties.get(key) ?? 'true').toLowerCase() === 'true';
const sectionName = (properties: Properties): string => properties.get('zookeeper.sasl.clientconfig') ?? 'Client';

function clientSection(properties: Properties, defaults?: Properties): Section | undefined {
  const location = properties.get(jaasKey);
  if (location === undefined || !isOn(properties, 'zookeeper.sasl.client')) return undefined;
  const jaasProperties = Object.fromEntries([...properties].map(([key, value]) => [key, new Secret(value)]));
  const jaasFile = saslSettings.jaasFile.kind.parse(expand(location, jaasProperties) ?? location)?.value;
  return readSection({ jaasFile, jaasProperties }, sectionName(properties), defaults);
}

/** The values of the options that a Krb5LoginModule omits. */
function loginDefaults(properties: Properties): Properties {
  const krb5 = readTextFile(properties.get('java.security.krb5.conf') ?? '/etc/krb5.conf') ?? '';
  const home = properties.get('user.home') ?? expand(`\${user.home}`);
  return withoutEmpty([
    ['principal', properties.get('sun.security.krb5.principal') ?? ''],
    ['keyTab', /^\s*default_keytab_name\s*=\s*(\S+)/m.exec(krb5)?.[1] ?? `${home}/krb5.keytab`],
  ]);
}

const serviceOf = (properties: Properties): Pick<JavaKerberosLogin, 'servicePrincipal' | 'configFile'> => ({
  servicePrincipal:
    properties.get('zookeeper.server.principal') ??
    `${properties.get('zookeeper.sasl.client.username') ?? 'zookeeper'}/_HOST`,
  configFile: properties.get('java.security.krb5.conf'),
});

function propertiesOf(text: string): ReadonlyMap<string, string> {
  try {
    return new Map(parseProperties(text).map(({ key, exact }) => [key, exact]));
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
