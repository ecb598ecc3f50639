// Loads the SASL DIGEST-MD5 users of clients and of members.

import { randomBytes } from 'node:crypto';
import { digestAcceptor, digestSecret, saslServices } from '@corral/protocol';
import type { DigestLogin, SaslAcceptor, SaslService } from '@corral/protocol';
import { requiredSchemes } from '../config/check-security.ts';
import type { ImageLogin } from '../config/image-logins.ts';
import { expand } from '../config/jaas-properties.ts';
import type { Config } from '../config/load.ts';
import { isGarbled, notUtf8, splitLines } from '../text.ts';
import { parseJaas } from './jaas.ts';
import { readSecurityText, unusable } from './watched-files.ts';

/** The DIGEST-MD5 password hash of each SASL user, by name. */
export type Users = ReadonlyMap<string, Uint8Array>;

export interface MemberLogins {
  readonly users: Users;
  /** This member's login for outgoing connections; undefined if it does not authenticate. */
  readonly own: DigestLogin | undefined;
  readonly isRequired: boolean;
}

type Options = ReadonlyMap<string, string>;

const { realm } = saslServices.clients;

export const newNonce = (): string => randomBytes(24).toString('base64');

export const acceptorFor = (service: SaslService, users: () => Users | undefined): SaslAcceptor =>
  digestAcceptor(service, (name) => users()?.get(name), newNonce());

/** A factory for client SASL exchanges; undefined without users. Throws ConfigError if SASL is required but has no users. */
export function clientAcceptor(config: Config, users: () => Users | undefined): (() => SaslAcceptor) | undefined {
  if (users() !== undefined) return () => acceptorFor(saslServices.clients, users);
  if (requiredSchemes(config).join() !== 'sasl') return undefined;
  throw unusable(
    'SASL is required of clients, but there are no users',
    'set sasl.usersFile, or -Djava.security.auth.login.config to a file with a section Server; ' +
      'in a container, set ZOO_SERVER_USERS and ZOO_SERVER_PASSWORDS',
  );
}

/** Loads the SASL users of clients; undefined if client SASL is not configured. Throws ConfigError. */
export function loadClientUsers(config: Config): Users | undefined {
  const { jaasFile, saslSection, usersFile, saslSuperPassword, imageLogins } = config;
  const sources: Users[] = [];
  if (imageLogins?.clients.length) sources.push(usersOf(imageLogins.clients, saslServices.clients));
  if (jaasFile !== undefined) {
    const options = saslSection === undefined ? sectionOf(config, 'Server') : neededSection(config, saslSection);
    if (options !== undefined) sources.push(usersIn(options, saslServices.clients));
  }
  if (usersFile !== undefined) sources.push(readUsersFile(usersFile));
  if (saslSuperPassword !== undefined) {
    const password = saslSuperPassword.reveal();
    if (password === '') throw unusable('SASLAuthenticationProvider.superPassword', 'must not be empty');
    sources.push(new Map([['super', digestSecret({ username: 'super', password }, realm)]]));
  }
  return sources.length === 0 ? undefined : new Map(sources.flatMap((users) => [...users]));
}

/** Loads the quorum SASL users and this member's own login. Throws ConfigError. */
export function loadMemberLogins(config: Config): MemberLogins {
  const members = config.imageLogins?.members;
  if (members !== undefined) {
    const own = config.quorumSaslDials ? revealed(members.own) : undefined;
    return { users: usersOf(members.users, saslServices.quorum), own, isRequired: config.quorumSaslRequired };
  }
  const file = config.jaasFile!;
  const users = usersIn(neededSection(config, config.quorumServerSection), saslServices.quorum);
  if (users.size === 0)
    throw unusable(file, `the section ${config.quorumServerSection} needs user_<name>="<password>"`);
  if (!config.quorumSaslDials) return { users, own: undefined, isRequired: false };
  const options = neededSection(config, config.quorumLearnerSection);
  const [username, password] = [options.get('username'), options.get('password')];
  if (username === undefined || password === undefined)
    throw unusable(file, `the section ${config.quorumLearnerSection} needs username and password`);
  return { users, own: { username, password }, isRequired: config.quorumSaslRequired };
}

const revealed = ({ username, password }: ImageLogin): DigestLogin => ({ username, password: password.reveal() });

const usersOf = (logins: readonly ImageLogin[], service: SaslService): Users =>
  new Map(logins.map((login) => [login.username, digestSecret(revealed(login), service.realm)]));

function sectionOf({ jaasFile: file = '', jaasProperties }: Config, section: string): Options | undefined {
  const modules = parseJaas(file, readSecurityText(file, 'mark')).get(section);
  // Accept PlainLoginModule too: Kafka setups use it, and ZooKeeper reads its options like DigestLoginModule's.
  const other = modules?.find(({ name }) => !/\.(Digest|Plain)LoginModule$/.test(name));
  if (other !== undefined)
    throw unusable(
      file,
      `the section ${section} uses ${other.name}. Corral has DIGEST-MD5 only (DigestLoginModule): the Kerberos library of ` +
        'Node cannot finish GSSAPI as a server. Client certificates are the closest replacement',
    );
  const entries = modules
    ?.flatMap(({ options }) => [...options])
    .filter(([option]) => /^(user_|username$|password$)/.test(option));
  const garbled = entries?.find((entry) => entry.some(isGarbled));
  if (garbled !== undefined) throw unusable(file, `${garbled[0]} in the section ${section} ${notUtf8}`);
  const expanded = entries?.map(([option, value]) => {
    const text = expand(value, jaasProperties);
    // Reject an unresolved `${...}`, which would otherwise become an easily guessed password.
    if (text === undefined)
      throw unusable(file, `${option} in the section ${section}: \${...} names a property that no -D sets`);
    return [option, text] as const;
  });
  return expanded && new Map(expanded);
}

function neededSection(config: Config, section: string): Options {
  const options = sectionOf(config, section);
  if (options === undefined) throw unusable(config.jaasFile!, `has no section ${section}`);
  return options;
}

function usersIn(options: Options, service: SaslService): Users {
  const users = new Map<string, Uint8Array>();
  for (const [option, password] of options) {
    const username = /^user_(.+)/.exec(option)?.[1];
    if (username !== undefined) users.set(username, digestSecret({ username, password }, service.realm));
  }
  return users;
}

/** Lines of `user:realm:secret`, as htdigest writes them. Throws ConfigError. */
export function readUsersFile(file: string): Users {
  const users = new Map<string, Uint8Array>();
  for (const [index, line] of splitLines(readSecurityText(file, 'mark')).entries()) {
    if (/^\s*(#|$)/.test(line)) continue;
    const [, name, lineRealm, secret] = /^([^:]+):([^:]+):([\da-f]{32})$/i.exec(line.trim()) ?? [];
    const where = `${file}:${index + 1}`;
    if (isGarbled(line)) throw unusable(where, notUtf8);
    if (lineRealm !== realm)
      throw unusable(where, `expected user:${realm}:<32 hex digits>, as \`corral users add\` writes it`);
    if (users.has(name)) throw unusable(where, 'duplicate user');
    users.set(name, Buffer.from(secret, 'hex'));
  }
  return users;
}

export const usersFileLine = (login: DigestLogin): string =>
  `${login.username}:${realm}:${Buffer.from(digestSecret(login, realm)).toString('hex')}\n`;
