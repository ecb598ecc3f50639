// Settings of the HTTP API and the console: a part of the table in settings.ts.

import { trim } from '@corral/protocol';
import { Secret, boolean, integer, list, word } from './value-types.ts';
import type { Kind } from './value-types.ts';
import { property } from './setting.ts';

/** Access levels of the web console. Each includes the permissions of those before it. */
export const consoleLevels = ['none', 'read', 'write', 'admin'] as const;
export type ConsoleLevel = (typeof consoleLevels)[number];

/** The levels of `console.users` by `scheme:id`; undefined when the text is not such a list. */
export function parseConsoleUsers(text: string): ReadonlyMap<string, ConsoleLevel> | undefined {
  const users = new Map<string, ConsoleLevel>();
  for (const entry of text.split(';').filter((part) => part.trim() !== '')) {
    const [, name, identity] = /^(\w+) +(digest:[^:]+:\S{20,}|sasl:.+|x509:.+=.+)$/s.exec(trim(entry)) ?? [];
    const level = consoleLevels.find((known) => known === name);
    if (level === undefined || users.has(identity)) return undefined;
    users.set(identity, level);
  }
  return users;
}

const secretIf = (name: string, expects: string, isValid: (text: string) => boolean): Kind<Secret> => ({
  name,
  expects,
  secret: true,
  parse: (text) => (isValid(text) ? { value: new Secret(text) } : undefined),
});

/** Rejects globs that can never match, because they would expose the data they are meant to mask. */
const globs: Kind<readonly string[]> = {
  ...list,
  expects: 'globs separated by commas; one with a slash starts with / or *, and has no empty name',
  parse: (text) =>
    list.parse(text)!.value.some((glob) => /^[^/*].*\/|\/\/|.\/$/.test(glob)) ? undefined : list.parse(text),
};

/** The address of a member's admin server, by the entries of `console.members`. */
export const memberUrlOf = (entries: readonly string[], sid: number): string | undefined =>
  entries.find((entry) => entry.startsWith(`${sid}=`))?.replace(/^\d+=/, '');

/** One `id=URL` entry of console.members. Plain HTTP is allowed only for loopback: remote callers need HTTPS. */
const memberEntry =
  /^(0|[1-9]\d*)=(https:\/\/([\w.-]+|\[[\da-f:.]+\])|http:\/\/(localhost|127(\.\d+){3}|\[::1\]))(:\d+)?$/;

const memberUrls: Kind<readonly string[]> = {
  ...list,
  expects: 'entries such as "1=https://zk1:8080, 2=https://zk2:8080", each id once; http only for this machine',
  parse(text) {
    const entries = list.parse(text)?.value ?? [];
    const isValid = entries.every((entry) => memberEntry.test(entry) && URL.canParse(entry.split('=')[1]));
    const ids = new Set(entries.map((entry) => entry.split('=')[0]));
    return isValid && ids.size === entries.length ? { value: entries } : undefined;
  },
};

export const consoleSettings = {
  consoleMode: property(
    'console.mode',
    word(['off', 'read', 'write']),
    'read',
    'Default access level for the console (/ui) and the HTTP API (/api/v1); ACLs also apply. Remote callers ' +
      'need TLS and a login. Not in Apache.',
    { flag: '--console' },
  ),
  trustsLoopback: property(
    'admin.trustLoopback',
    boolean,
    true,
    'Admin commands, four-letter words and the API treat callers from a loopback address as local, except from 127.0.0.6 ' +
      '(the sidecar of Istio). Set it to false behind a proxy or sidecar that connects from 127.0.0.1. Not in Apache.',
  ),
  consoleUsers: property(
    'console.users',
    // Mask values that contain a digest identity, because it includes a password hash.
    secretIf(
      'secret',
      `entries such as "write sasl:alice; admin digest:bob:<hash>; read x509:CN=carol", each identity once`,
      (text) => parseConsoleUsers(text) !== undefined,
    ),
    undefined,
    'Per-identity overrides of console.mode: none, read, write or admin. For example: write sasl:alice; ' +
      'admin x509:CN=ops.',
  ),
  consoleToken: property(
    'console.token',
    secretIf('secret', 'at least 16 letters, digits or characters of -._~+/=', (text) =>
      /^[\w.~+/=-]{16,1024}$/.test(text),
    ),
    undefined,
    'A token that logs in with the level admin. It does not bypass ACLs.',
  ),
  consoleLinkPort: property(
    'console.linkPort',
    integer({ min: 1, max: 65535 }),
    undefined,
    "For a container: the port of the host's 127.0.0.1 at which the admin port is published. Each start prints a link " +
      'with a new token, which opens the console there without TLS. ACLs and required logins still apply.',
    { flag: '--console-link' },
  ),
  consoleMembers: property(
    'console.members',
    memberUrls,
    [] as readonly string[],
    'Admin server URLs of the members, such as 1=https://zk1:8080, 2=https://zk2:8080. The API queries them for ' +
      'session history; over HTTPS it logs in with console.token.',
  ),
  consoleMask: property(
    'console.mask',
    globs,
    [] as readonly string[],
    'Globs of nodes whose data the API never shows or searches, such as /secrets/**, *password*. A glob without a ' +
      'slash matches node names.',
  ),
};
