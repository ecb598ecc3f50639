// Converts Kubernetes Secrets to the server's PEM key stores and JAAS file.

import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { UsageError } from '../../lib/exit-codes.ts';
import { superUser } from './mounted.ts';
import type { Mounted } from './mounted.ts';

const prefixes = { 'clients-tls': 'ssl', 'members-tls': 'ssl.quorum' } as const;

export class Keys {
  readonly #mounted: Mounted;
  readonly #dir: string;
  readonly #written = new Map<string, string>();

  /** `dir` receives the generated key stores and JAAS file. */
  constructor(mounted: Mounted, dir: string) {
    this.#mounted = mounted;
    this.#dir = dir;
  }

  /** Writes the key stores whose Secrets have changed. Returns the lines of zoo.cfg that name all of them. */
  writeStores(): string[] {
    const mounted = this.#mounted;
    return Object.entries(prefixes).flatMap(([name, prefix]) => {
      if (!mounted.has(name)) return [];
      const store = this.#write(
        `${name}.pem`,
        `${mounted.text(`${name}/tls.key`)}\n${mounted.text(`${name}/tls.crt`)}`,
      );
      return [
        `${prefix}.keyStore.location=${store}`,
        `${prefix}.trustStore.location=${mounted.path(`${name}/ca.crt`)}`,
      ];
    });
  }

  /** Returns the path of the JAAS file. Throws UsageError when users and passwords do not match. */
  writeLogins(): string {
    const mounted = this.#mounted;
    const users = [[superUser, mounted.password('super-password')] as const, ...clientLogins(mounted)];
    const sections = [section('Server', ...users.map(([user, password]) => [`user_${user}`, password] as const))];
    if (mounted.has('member-user')) {
      const [user, password] = [mounted.text('member-user'), mounted.password('member-password')];
      sections.push(
        section('QuorumServer', [`user_${user}`, password]),
        section('QuorumLearner', ['username', user], ['password', password]),
      );
    }
    return this.#write('jaas.conf', sections.join(''));
  }

  #write(name: string, text: string): string {
    const file = join(this.#dir, name);
    if (this.#written.get(name) === text) return file;
    writeFileSync(`${file}.part`, text, { mode: 0o600 });
    renameSync(`${file}.part`, file);
    this.#written.set(name, text);
    return file;
  }
}

function clientLogins(mounted: Mounted): (readonly [user: string, password: string])[] {
  if (!mounted.has('client-users')) return [];
  const users = mounted.text('client-users').split(',');
  const passwords = mounted.password('client-passwords').split(',');
  if (passwords.length !== users.length || passwords.includes(''))
    throw new UsageError(`expected ${users.length} passwords, separated by commas, for the users ${users.join(', ')}`);
  if (new Set([superUser, ...users]).size <= users.length)
    throw new UsageError(`each of the users ${users.join(', ')} needs a unique name, and "${superUser}" is taken`);
  return users.map((user, at) => [user, passwords[at]]);
}

const quoted = (text: string): string => `"${text.replace(/["\\]/g, '\\$&')}"`;

function section(name: string, ...options: readonly (readonly [key: string, value: string])[]): string {
  const list = options.map(([key, value]) => `${quoted(key)}=${quoted(value)}`).join(' ');
  return `${name} { org.apache.zookeeper.server.auth.DigestLoginModule required ${list}; };\n`;
}
