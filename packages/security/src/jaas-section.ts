// Interprets one section of a JAAS file: either DIGEST-MD5 passwords or a Kerberos login.

import { expand } from '@corral/config';
import type { Config } from '@corral/config';
import type { Credentials } from '@corral/kerberos';
import { parseJaas } from './jaas.ts';
import type { LoginModule } from './jaas.ts';
import { readSecurityText, unusable } from './watched-files.ts';

type Source = Pick<Config, 'jaasFile' | 'jaasProperties'>;

export interface Section {
  /** `user_*`, `username` and `password`. As in ZooKeeper, they are ignored beside a Kerberos login. */
  readonly passwords: ReadonlyMap<string, string>;
  readonly kerberos?: Credentials;
  /** All credentials of the Kerberos login, in Java's order: the ticket cache, then the keytab. */
  readonly candidates?: readonly Credentials[];
}

const kerberosModule = 'com.sun.security.auth.module.Krb5LoginModule';

/** Undefined if there is no such section. `defaults` are options of a Kerberos login. Throws ConfigError. */
export function readSection(
  source: Source,
  section: string,
  defaults: ReadonlyMap<string, string> = new Map(),
): Section | undefined {
  const { jaasFile: file } = source;
  if (file === undefined) return undefined;
  const modules = parseJaas(file, readSecurityText(file)).get(section);
  if (modules === undefined) return undefined;
  // Accept PlainLoginModule too: Kafka setups use it, and ZooKeeper reads its options like DigestLoginModule's.
  const other = modules.find(({ name }) => name !== kerberosModule && !/\.(Digest|Plain)LoginModule$/.test(name));
  if (other !== undefined)
    throw unusable(
      file,
      `the section ${section} uses ${other.name}. Corral runs no Java classes: use DigestLoginModule or ${kerberosModule}`,
    );
  const logins = modules.filter(({ name }) => name === kerberosModule);
  if (logins.length === 0) return { passwords: optionsOf(source, section, modules, /^(user_|username$|password$)/) };
  if (logins.length > 1) throw unusable(file, `the section ${section} has more than one Krb5LoginModule`);
  const options = optionsOf(
    source,
    section,
    logins,
    /^(principal|keyTab|ticketCache|useKeyTab|useTicketCache|isInitiator)$/,
  );
  const candidates = credentialsOf(new Map([...defaults, ...options]));
  const kerberos = candidates.at(-1);
  if (kerberos === undefined)
    throw unusable(
      file,
      `the section ${section} needs useKeyTab=true with keyTab and principal, or useTicketCache=true`,
    );
  return { passwords: new Map(), kerberos, candidates };
}

export function neededSection(source: Source, name: string): Section {
  const section = readSection(source, name);
  if (section === undefined) throw unusable(source.jaasFile!, `has no section ${name}`);
  return section;
}

/** The Kerberos login of a section that accepts connections. Throws ConfigError unless it names one key. */
export function serviceKeyOf(source: Source, name: string): Credentials | undefined {
  const key = readSection(source, name)?.kerberos;
  if (key === undefined || (key.keytab !== undefined && key.principal !== '*')) return key;
  throw unusable(source.jaasFile!, `the section ${name} needs useKeyTab=true, keyTab and principal="service/host"`);
}

function credentialsOf(options: ReadonlyMap<string, string>): Credentials[] {
  const isOn = (option: string): boolean => options.get(option)?.toLowerCase() === 'true';
  const [principal, keytab, ticketCache] = ['principal', 'keyTab', 'ticketCache'].map((key) => options.get(key));
  const onlyAccepts = options.has('isInitiator') && !isOn('isInitiator');
  const found: Credentials[] = isOn('useTicketCache') ? [{ principal, ticketCache }] : [];
  if (isOn('useKeyTab') && keytab && principal)
    found.push({ principal, keytab: keytab.replace(/^file:/i, ''), ...(onlyAccepts && { onlyAccepts }) });
  return found;
}

function optionsOf(
  { jaasFile: file = '', jaasProperties }: Source,
  section: string,
  modules: readonly LoginModule[],
  wanted: RegExp,
): ReadonlyMap<string, string> {
  const entries = modules.flatMap(({ options }) => [...options]).filter(([option]) => wanted.test(option));
  const expanded = entries.map(([option, value]) => {
    const text = expand(value, jaasProperties);
    // Reject an unresolved `${...}`, which would otherwise become an easily guessed password.
    if (text === undefined)
      throw unusable(file, `${option} in the section ${section}: \${...} names a property that no -D sets`);
    return [option, text] as const;
  });
  return new Map(expanded);
}
