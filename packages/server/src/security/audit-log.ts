// The audit log: one line for each event, in Apache's form or as JSON. Lines are written at the end of the turn, and
// synchronously, so that a slow disk slows the clients down and cannot fill the memory.

import { appendFileSync, existsSync, renameSync, statSync } from 'node:fs';
import { RepeatedNotes } from '@corral/core';
import type { AuditEvent, Identity } from '@corral/core';
import { errorCodes, formatSessionId, formatZxid, perms } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { escapeControls } from '../config/escape.ts';
import type { Config } from '../config/load.ts';
import type { Logger } from '../log.ts';
import { unusable } from './watched.ts';

/** A client chooses its paths, ACLs and digest names, and must not make one request fill the log. */
const textMax = 1024;
const itemsMax = 16;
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
const letters = Object.entries({ c: perms.create, d: perms.delete, r: perms.read, w: perms.write, a: perms.admin });
const errorNames = new Map<number | undefined, string>(Object.entries(errorCodes).map(([name, code]) => [code, name]));

const cut = (text: string, max = textMax): string => (text.length > max ? `${text.slice(0, max)}...` : text);

function listOf<T>(items: readonly T[], text: (item: T) => string): string[] {
  const shown = items.slice(0, itemsMax).map(text);
  return items.length > itemsMax ? [...shown, `and ${items.length - itemsMax} more`] : shown;
}

const identityText = ({ scheme, id }: Acl['id']): string => cut(`${scheme}:${id}`, scheme === 'x509' ? textMax : 128);

const aclText = ({ id, perms: bits }: Acl): string =>
  `${identityText(id)}:${letters.map(([letter, bit]) => ((bits & bit) === 0 ? '' : letter)).join('')}`;

/** The fields under Apache's names and in its order, then ours. */
function fieldsOf(event: AuditEvent): Record<string, string | string[] | undefined> {
  const { session, identities, path, createMode, acl, code, zxid } = event;
  return {
    session: session === undefined ? undefined : formatSessionId(session),
    user: identities === undefined ? ['corral'] : listOf(provenFirst(identities), identityText),
    ip: event.address,
    operation: event.operation,
    znode: path && cut(path),
    znode_type: nodeTypes[createMode ?? -1],
    acl: acl && listOf(acl, aclText),
    result: code === undefined ? 'invoked' : code === 0 ? 'success' : 'failure',
    error: code === 0 ? undefined : errorNames.get(code),
    zxid: zxid === undefined ? undefined : formatZxid(zxid),
  };
}

/** Anybody can invent digest identities; they must not push the others out of a long list. */
const provenFirst = (identities: readonly Identity[]): readonly Identity[] =>
  identities.length <= itemsMax
    ? identities
    : identities.toSorted((a, b) => Number(a.scheme === 'digest') - Number(b.scheme === 'digest'));

const formats = {
  json: (event: AuditEvent, time: string): string => JSON.stringify({ time, log: 'audit', ...fieldsOf(event) }),

  /** Exactly the fields of Apache, for the parsers that exist: users without their schemes, and an ACL only for setAcl. */
  apache(event: AuditEvent, time: string): string {
    const all = fieldsOf(event);
    const user = (all['user'] as string[]).map((name) => name.replace(/^\w+:(?=.)|:$/, ''));
    const acl = event.operation === 'setAcl' ? all['acl'] : undefined;
    const pairs = Object.entries({ ...all, user, acl, error: undefined, zxid: undefined })
      .filter(([, value]) => value !== undefined)
      .map(([name, value]) => `${name}=${escapeControls(String(value))}`);
    return `${time.slice(0, -1).replace('T', ' ').replace('.', ',')} INFO audit.Slf4jAuditLogger: ${pairs.join('\t')}`;
  },
};

export class AuditLog {
  readonly #config: Config;
  readonly #errors: RepeatedNotes;
  #buffer = '';
  #buffered = 0;
  /** Events that could not be written. */
  lost = 0;

  /** Throws ConfigError when the file cannot be written. */
  constructor(config: Config, logger: Logger) {
    this.#config = config;
    this.#errors = new RepeatedNotes((level, message, facts) => logger[level](facts, message));
    try {
      this.#write('');
    } catch (error) {
      throw unusable('audit.file', `cannot be written (${(error as Error).message})`);
    }
  }

  readonly record = (event: AuditEvent): void => {
    if (this.#buffered++ === 0) process.nextTick(() => this.flush());
    this.#buffer += `${formats[this.#config.auditFormat](event, new Date().toISOString())}\n`;
    if (this.#buffer.length > bufferMax) this.flush();
  };

  flush(): void {
    if (this.#buffered === 0) return;
    try {
      this.#write(this.#buffer);
    } catch (error) {
      this.lost += this.#buffered;
      const facts = { error: (error as Error).message, lost: this.lost };
      this.#errors.tell(performance.now(), 'write', 'error', 'the audit log cannot be written; events are lost', facts);
    }
    this.#buffer = '';
    this.#buffered = 0;
  }

  /** Opens the file by name each time, so that other tools may move it away. */
  #write(text: string): void {
    const { auditFile: file, auditFileBytesMax, auditFilesKept } = this.#config;
    if (file === undefined) return void process.stdout.write(text);
    const stat = statSync(file, { throwIfNoEntry: false });
    if (stat?.isFile() === true && stat.size >= auditFileBytesMax) {
      for (let age = auditFilesKept - 1; age > 0; age--)
        if (existsSync(`${file}.${age}`)) renameSync(`${file}.${age}`, `${file}.${age + 1}`);
      renameSync(file, `${file}.1`);
    }
    appendFileSync(file, text, { mode: 0o600 });
  }
}
