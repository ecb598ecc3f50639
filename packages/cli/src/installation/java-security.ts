// Security settings of the JVM itself: the default places of the JAAS file, TLS restrictions and the security manager.

import { existsSync, readFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { delimiter, join } from 'node:path';
import type { JavaOption, JavaOptions } from '@corral/config';
import type { ProcessState } from '../lib/context.ts';
import { physical, textOf, locate } from './files.ts';
import { propertiesOf } from './java-options.ts';

const jaasKey = 'java.security.auth.login.config';

/** The ZooKeeper setting that replaces each TLS restriction of the JVM. */
const tlsRestrictions = Object.entries({
  'jdk.tls.disabledAlgorithms': 'enabledProtocols',
  'jdk.tls.server.protocols': 'enabledProtocols',
  'jdk.tls.server.cipherSuites': 'ciphersuites',
  'com.sun.net.ssl.checkRevocation': 'crl',
});

/** Translates these settings into further options. `home` is the home directory of the JVM's user, if known. */
export function securityOptions(
  options: readonly JavaOption[],
  { env, cwd }: ProcessState,
  home: string | undefined,
  doubts: string[],
): JavaOptions {
  const properties = propertiesOf(options);
  if (!/^(dis)?allow$/.test(properties.get('java.security.manager') ?? 'allow'))
    doubts.push('-Djava.security.manager: Corral cannot enforce a Java security policy; remove the option');
  const file = properties.get('java.security.properties')?.replace(/^=?(file:)?/, '');
  const overrides = entriesOf(file ? textOf(locate(cwd, file), doubts) : '');
  const security = new Map([...entriesOf(securityFileOfJava(env)), ...overrides]);
  if (!(security.get('login.configuration.provider') ?? '.ConfigFile').endsWith('.ConfigFile'))
    doubts.push(
      `login.configuration.provider in ${file ?? 'java.security'}: Corral runs no Java classes; use a JAAS file`,
    );
  const unread = tlsRestrictions.flatMap(([where, key]) => {
    const value = overrides.get(where) ?? properties.get(where);
    return value
      ? ['ssl', 'ssl.quorum'].map((scope) => ({ text: `-Dzookeeper.${scope}.${key}=${value}`, where, isShared: true }))
      : [];
  });
  const [named, url] = [properties.get(jaasKey), security.get('login.config.url.1')];
  if (url !== undefined && !named?.startsWith('=') && (named !== undefined || security.has('login.config.url.2')))
    doubts.push(`login.config.url.1 in ${file ?? 'java.security'}: Corral reads one JAAS file; merge them`);
  if (named !== undefined) return { applied: [], unread };
  if (url !== undefined) return { applied: [{ text: `-D${jaasKey}=${url}`, where: file ?? 'java.security' }], unread };
  const dir = properties.get('user.home') ?? home;
  const personal = dir === undefined ? [] : [locate(cwd, dir, '.java.login.config')].filter(existsSync);
  return { applied: personal.map((where) => ({ text: `-D${jaasKey}=${where}`, where })), unread };
}

/** Adds the settings that options in unread places select indirectly, such as a JAAS file through `user.home`. */
export function withImplied(options: readonly JavaOption[], cwd: string): JavaOption[] {
  const { applied, unread } = securityOptions(options, { env: {}, cwd }, undefined, []);
  return [...options, ...applied.map(({ text }) => ({ ...options[0], text })), ...unread];
}

/** Java takes it from the password database, where a container's user may have no entry. */
export function ownHome(): string | undefined {
  try {
    return userInfo().homedir;
  } catch {
    return undefined;
  }
}

function securityFileOfJava(env: ProcessState['env']): string {
  const dirs = [...(env['JAVA_HOME'] ? [join(env['JAVA_HOME'], 'bin')] : []), ...(env['PATH']?.split(delimiter) ?? [])];
  const java = dirs.map((dir) => join(dir, 'java')).find(existsSync);
  if (java === undefined) return '';
  const places = ['conf', 'lib', 'jre/lib'].map((dir) => join(physical(java), '../..', dir, 'security/java.security'));
  const file = places.find(existsSync);
  return file === undefined ? '' : readFileSync(file, 'latin1');
}

const entriesOf = (text: string): Map<string, string> =>
  new Map(
    [...text.replace(/^[ \t]*[#!].*|\\\r?\n\s*/gm, '').matchAll(/^[ \t]*([\w.]+)[ \t]*[=: \t](.*)/gm)].map(
      ([, key, value]) => [key, value.trim().replace(/\\(.)/g, '$1')],
    ),
  );
