// Loads the SASL users and Kerberos logins of clients and of members.

import { randomBytes } from 'node:crypto';
import { requiredSchemes } from '@corral/config';
import type { Config, ImageLogin } from '@corral/config';
import type { Credentials } from '@corral/kerberos';
import { digestAcceptor, digestSecret, saslServices, trim } from '@corral/protocol';
import type { DigestLogin, SaslAcceptor, SaslService } from '@corral/protocol';
import { isGarbled, notUtf8, splitLines } from '@corral/text';
import { neededSection, readSection, serviceKeyOf } from './jaas-section.ts';
import type { Section } from './jaas-section.ts';
import type { Kerberos } from './kerberos/kerberos.ts';
import { readSecurityText, unusable } from './watched-files.ts';

/** The DIGEST-MD5 password hash of each SASL user, by name. */
export type Users = ReadonlyMap<string, Uint8Array>;

export interface MemberLogins {
  readonly users: Users;
  /** This member's login for outgoing connections; undefined if it does not authenticate. */
  readonly own: DigestLogin | Credentials | undefined;
  /** If set, incoming connections use Kerberos with this key, instead of `users`. */
  readonly key?: Credentials | undefined;
  readonly kerberos: Kerberos;
  readonly isRequired: boolean;
}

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

/** Loads the DIGEST-MD5 users of clients; undefined if that mechanism is not configured. Throws ConfigError. */
export function loadClientUsers(config: Config): Users | undefined {
  const { jaasFile, saslSection, usersFile, saslSuperPassword, imageLogins } = config;
  const sources: Users[] = [];
  if (imageLogins?.clients.length) sources.push(usersOf(imageLogins.clients, saslServices.clients));
  if (jaasFile !== undefined) {
    const section = saslSection === undefined ? readSection(config, 'Server') : neededSection(config, saslSection);
    if (section !== undefined && section.kerberos === undefined) sources.push(usersIn(section, saslServices.clients));
  }
  if (usersFile !== undefined) sources.push(readUsersFile(usersFile));
  if (saslSuperPassword !== undefined) {
    const password = saslSuperPassword.reveal();
    if (password === '') throw unusable('SASLAuthenticationProvider.superPassword', 'must not be empty');
    sources.push(new Map([['super', digestSecret({ username: 'super', password }, realm)]]));
  }
  return sources.length === 0 ? undefined : new Map(sources.flatMap((users) => [...users]));
}

/** The key for clients that use Kerberos; undefined if that mechanism is not configured. Throws ConfigError. */
export const loadClientKey = (config: Config): Credentials | undefined =>
  serviceKeyOf(config, config.saslSection ?? 'Server');

/** Loads the quorum SASL users and this member's own login. Throws ConfigError. */
export function loadMemberLogins(config: Config): Omit<MemberLogins, 'kerberos'> {
  const members = config.imageLogins?.members;
  if (members !== undefined) {
    const own = config.quorumSaslDials ? revealed(members.own) : undefined;
    return { users: usersOf(members.users, saslServices.quorum), own, isRequired: config.quorumSaslRequired };
  }
  const file = config.jaasFile!;
  const users = usersIn(neededSection(config, config.quorumServerSection), saslServices.quorum);
  const key = serviceKeyOf(config, config.quorumServerSection);
  if (users.size === 0 && key === undefined)
    throw unusable(file, `the section ${config.quorumServerSection} needs user_<name>="<password>"`);
  if (!config.quorumSaslDials) return { users, key, own: undefined, isRequired: false };
  const { passwords, kerberos } = neededSection(config, config.quorumLearnerSection);
  if (kerberos !== undefined) return { users, key, own: kerberos, isRequired: config.quorumSaslRequired };
  const [username, password] = [passwords.get('username'), passwords.get('password')];
  if (username === undefined || password === undefined)
    throw unusable(file, `the section ${config.quorumLearnerSection} needs username and password`);
  return { users, key, own: { username, password }, isRequired: config.quorumSaslRequired };
}

const revealed = ({ username, password }: ImageLogin): DigestLogin => ({ username, password: password.reveal() });

const usersOf = (logins: readonly ImageLogin[], service: SaslService): Users =>
  new Map(logins.map((login) => [login.username, digestSecret(revealed(login), service.realm)]));

function usersIn({ passwords }: Section, service: SaslService): Users {
  const users = new Map<string, Uint8Array>();
  for (const [option, password] of passwords) {
    const username = /^user_(.+)/s.exec(option)?.[1];
    if (username !== undefined) users.set(username, digestSecret({ username, password }, service.realm));
  }
  return users;
}

/** Lines of `user:realm:secret`, as htdigest writes them. Throws ConfigError. */
export function readUsersFile(file: string): Users {
  const users = new Map<string, Uint8Array>();
  for (const [index, line] of splitLines(readSecurityText(file)).entries()) {
    if (/^(#|$)/.test(trim(line))) continue;
    const [, name, lineRealm, secret] = /^([^:]+):([^:]+):([\da-f]{32})$/i.exec(trim(line)) ?? [];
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
