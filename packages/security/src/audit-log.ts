// The audit log: one line per event, in Apache's format or as JSON. Lines are written synchronously at the end of the
// tick, so a slow disk slows clients down instead of filling memory.

import { appendFileSync, closeSync, constants, existsSync, openSync, renameSync, statSync } from 'node:fs';
import { userInfo } from 'node:os';
import { isZooKeepersAuditFile } from '@corral/config';
import type { Config } from '@corral/config';
import { RepeatedNotes } from '@corral/core';
import type { AuditEvent, Identity } from '@corral/core';
import { newFileModeSync } from '@corral/platform';
import type { Logger } from '@corral/platform';
import { errorName, formatSessionId, formatZxid, permText } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { escapeControls } from '@corral/text';
import { localClock } from './local-time.ts';
import { unusable } from './watched-files.ts';

/** Limits on client-controlled text (paths, ACLs, digest names), so that one request cannot fill the log. */
const textMax = 1024;
const nameMax = 64;
const itemsMax = 16;
const digestsMax = 4;
/** Limit on output queued for stdout, which is asynchronous when it is a socket, as under systemd. */
const unreadBytesMax = 16 << 20;
/** Open flags of the audit file. O_NONBLOCK keeps a named pipe without a reader from blocking the server. */
const appending = constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT | constants.O_NONBLOCK;
const bufferMax = 1 << 16;

const nodeTypes = [
  'persistent',
  'ephemeral',
  'persistent_sequential',
  'ephemeral_sequential',
  'container',
  'persistent_with_ttl',
  'persistent_sequential_with_ttl',
];

const truncate = (text: string, max: number): string => (text.length > max ? `${text.slice(0, max)}...` : text);

function listOf<T>(items: readonly T[], max: number, text: (item: T) => string): string[] {
  const shown = items.slice(0, max).map(text);
  return items.length > max ? [...shown, `and ${items.length - max} more`] : shown;
}

/** Digest user names are unverified. Sanitize them so they cannot imitate a user list or a certificate subject. */
const nameOf = ({ scheme, id }: Acl['id']): string =>
  scheme === 'digest' ? truncate(id ?? '', nameMax).replace(/[^\p{L}\d_.@/-]/gu, '?') : truncate(id ?? '', textMax);

const identityText = (identity: Acl['id']): string => `${truncate(identity.scheme ?? '', nameMax)}:${nameOf(identity)}`;

const aclText = ({ id, perms: bits }: Acl): string => `${identityText(id)}:${permText(bits)}`;

/**
 * Formats identities, cached per list. Unverified digest identities have a separate limit so that they cannot displace
 * verified ones; each was already logged when it was added.
 */
function usersAs(text: (identity: Identity) => string): (event: AuditEvent) => string[] {
  const known = new WeakMap<readonly Identity[], string[]>();
  return ({ identities }) => {
    if (identities === undefined) return ['corral'];
    if (!known.has(identities)) {
      const verified = identities.filter(({ scheme }) => scheme !== 'digest');
      const unverified = identities.filter(({ scheme }) => scheme === 'digest');
      known.set(identities, [...listOf(verified, itemsMax, text), ...listOf(unverified, digestsMax, text)]);
    }
    return known.get(identities)!;
  };
}

const withSchemes = usersAs(identityText);
const withoutSchemes = usersAs((identity) => nameOf(identity) || identity.scheme);

/** The fields of an audit line, with the names and order that ZooKeeper uses. */
const fieldsOf = (
  { session, address, operation, path, createMode, code, detail }: AuditEvent,
  user: string[],
  acl: AuditEvent['acl'],
) => ({
  session: session === undefined ? undefined : formatSessionId(session),
  user,
  ip: address,
  operation,
  znode: path && truncate(path, textMax),
  znode_type: createMode === undefined ? undefined : nodeTypes[createMode],
  acl: acl && listOf(acl, itemsMax, aclText),
  result: code === undefined ? 'invoked' : code === 0 ? 'success' : 'failure',
  detail,
});

let processUser: string | undefined;

/** Java's user.name, which is "?" for a uid that has no name. */
function lookUpUser(): string {
  try {
    return userInfo().username;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_SYSTEM_ERROR') return '?';
    throw error;
  }
}

const formats = {
  json(event: AuditEvent, time: string): string {
    const { code, zxid, acl } = event;
    const error = code === undefined || code === 0 ? undefined : errorName(code);
    return JSON.stringify({
      time,
      log: 'audit',
      ...fieldsOf(event, withSchemes(event), acl),
      error,
      zxid: zxid && formatZxid(zxid),
    });
  },

  /** Formats an event as Apache does: users without schemes, an ACL only for setAcl, and no path for a failed multi. */
  apache(event: AuditEvent, time: string, source = 'INFO audit.Slf4jAuditLogger'): string {
    const { identities, operation, acl } = event;
    const user = identities === undefined ? [(processUser ??= lookUpUser())] : withoutSchemes(event);
    const fields = fieldsOf(event, user, operation === 'setAcl' ? acl : undefined);
    if (operation === 'multiOperation') fields.znode = undefined;
    const pairs = Object.entries(fields)
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => `${name}=${escapeControls(String(value))}`);
    return `${time.slice(0, -1).replace('T', ' ').replace('.', ',')} ${source}: ${pairs.join('\t')}`;
  },
};

/** Collectors of ZooKeeper's own file expect what its logback.xml writes. Other files have times in UTC. */
function formatOf({ auditFormat, auditFile, auditTimeZone }: Config): (event: AuditEvent, time: Date) => string {
  if (auditFormat !== 'apache' || !isZooKeepersAuditFile(auditFile))
    return (event, time) => formats[auditFormat](event, time.toISOString());
  const local = localClock(auditTimeZone);
  return (event, time) => {
    const level = (event.code ?? 0) === 0 ? 'INFO' : 'ERROR';
    return formats.apache(event, local(time).toISOString(), `${level} o.a.z.a.Slf4jAuditLogger`);
  };
}

function writeToStdout(text: string): void {
  const { stdout } = process;
  if (stdout.writableLength > unreadBytesMax)
    throw new Error('standard output is not being read, so audit records pile up');
  stdout.write(text);
  if (stdout.errored !== null) throw stdout.errored;
}

/** An audit event as the web console shows it. */
export interface RecentEvent extends Pick<AuditEvent, 'operation' | 'session' | 'code'> {
  readonly address: string | undefined;
  readonly zxid: number | undefined;
  /** Sequence number since startup. */
  readonly number: number;
  readonly time: number;
  readonly users: string[];
  /** The znode path; null if it is too long to keep in memory. */
  readonly path: string | null | undefined;
}

const recentMax = 1000;

export class AuditLog {
  readonly #config: Config;
  readonly #format: ReturnType<typeof formatOf>;
  readonly #errors: RepeatedNotes;
  #buffer = '';
  #buffered = 0;
  #count = 0;
  /** The latest audit events: a ring buffer, indexed by event number modulo `recentMax`. */
  readonly recent: RecentEvent[] = [];
  /** Number of audit events that could not be written. */
  lost = 0;

  /** Throws ConfigError when the file cannot be written. */
  constructor(config: Config, logger: Pick<Logger, 'debug' | 'info' | 'warn' | 'error'>) {
    this.#config = config;
    this.#format = formatOf(config);
    this.#errors = new RepeatedNotes((level, message, facts) => logger[level](facts, message));
    try {
      this.#write('');
    } catch (error) {
      throw unusable('audit.file', `cannot be written (${(error as Error).message})`);
    }
  }

  readonly record = (event: AuditEvent): void => {
    if (this.#buffered++ === 0) process.nextTick(() => this.flush());
    const now = new Date();
    this.#buffer += `${this.#format(event, now)}\n`;
    this.#remember(event, now.getTime());
    if (this.#buffer.length > bufferMax) this.flush();
  };

  #remember(event: AuditEvent, time: number): void {
    const { operation, address, session, code, zxid } = event;
    const path = (event.path?.length ?? 0) > textMax ? null : event.path;
    const number = this.#count++;
    const users = withSchemes(event);
    this.recent[number % recentMax] = { number, time, operation, users, address, session, path, code, zxid };
  }

  flush(): void {
    if (this.#buffered === 0) return;
    try {
      this.#write(this.#buffer);
    } catch (error) {
      this.lost += this.#buffered;
      const facts = { error: (error as Error).message, lost: this.lost };
      this.#errors.write(
        performance.now(),
        'write',
        'error',
        'the audit log cannot be written; events are lost',
        facts,
      );
    }
    this.#buffer = '';
    this.#buffered = 0;
  }

  /** Reopens the file for each write, so that external log rotation works. */
  #write(text: string): void {
    const { auditFile: file, auditFileBytesMax, auditFilesKept } = this.#config;
    if (file === undefined) return writeToStdout(text);
    const stat = statSync(file, { throwIfNoEntry: false });
    if (stat?.isFile() === true && stat.size >= auditFileBytesMax) {
      for (let age = auditFilesKept - 1; age > 0; age--)
        if (existsSync(`${file}.${age}`)) renameSync(`${file}.${age}`, `${file}.${age + 1}`);
      renameSync(file, `${file}.1`);
    }
    const descriptor = openSync(file, appending, newFileModeSync(file));
    try {
      appendFileSync(descriptor, text);
    } finally {
      closeSync(descriptor);
    }
  }
}
