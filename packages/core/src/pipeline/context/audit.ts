// Events for the audit log. A transaction names neither its author's identities nor, when it failed, its path, so requests are
// remembered until they are decided. No event holds the data of a node or the hash of a password.
//
// A leader reports every write, and a learner those of its own clients as well. A learner's record alone can be fooled: it
// matches transactions to requests by session and xid, which a client may use at two servers at once.

import { JuteReader, ProtocolError, encodeText, errorCodes, limits, opcodes, readAcls } from '@corral/protocol';
import type { Acl, ForwardedRequest, SessionId, Zxid } from '@corral/protocol';
import { base64 } from '../../acl/base64.ts';
import type { Digester, Identity } from '../../acl/schemes.ts';
import type { SingleTxn, Txn, TxnHeader } from '../../log/txn.ts';
import type { AuditEvent } from '../../contract/probe.ts';
import type { ReadView } from '../../tree/read-view.ts';
import type { Connection } from '../connection/connection.ts';
import { costs } from '../connection/work-budget.ts';
import type { Work } from '../connection/work-budget.ts';

/** One step of a request. */
type Action = Pick<AuditEvent, 'operation' | 'path' | 'createMode' | 'acl'>;
type Author = Pick<AuditEvent, 'session' | 'address' | 'identities'>;

/** Writes of one source are decided in the order in which they came. */
type Source = Connection | 'learners';

interface Asked {
  readonly author: Author;
  readonly action: Action;
  /** Of a multi. */
  readonly parts: readonly Action[];
}

/** ZooKeeper's names. */
const operations = new Map<number, string>([
  [opcodes.create, 'create'],
  [opcodes.create2, 'create'],
  [opcodes.createContainer, 'create'],
  [opcodes.createTTL, 'create'],
  [opcodes.delete, 'delete'],
  [opcodes.setData, 'setData'],
  [opcodes.setACL, 'setAcl'],
  [opcodes.multi, 'multiOperation'],
  [opcodes.reconfig, 'reconfig'],
]);

interface AuditParts {
  readonly tree: ReadView;
  readonly work: Work;
  readonly digest: Digester;
}

export class Audit {
  readonly #parts: AuditParts;
  readonly #report: (event: AuditEvent) => void;
  /** Writes in flight, oldest first. They outlive their connection: hanging up must not hide a write. */
  readonly #asked = new Map<Source, Asked[]>();
  readonly #resuming = new WeakMap<Connection, { readonly session: SessionId; readonly isOwner: boolean }>();
  readonly #shown = new WeakMap<readonly Identity[], readonly Identity[]>();

  constructor(parts: AuditParts, report: (event: AuditEvent) => void) {
    this.#parts = parts;
    // Every event leaves here, so no other place has to think of secrets.
    this.#report = ({ identities, acl, ...event }) => {
      parts.work.spend(costs.audited);
      report({
        ...event,
        ...(identities && { identities: this.#names(identities) }),
        ...(acl && { acl: acl.map(({ perms, id }) => ({ perms, id: shownIdentity(id, parts.digest) })) }),
      });
    };
  }

  /** Something that a client did, and that is no write. */
  record(connection: Connection, operation: string, code: number, other: Author = {}): void {
    const { session = connection.session?.id, identities = connection.identities } = other;
    this.#report({ operation, code, session, address: connection.address, identities });
  }

  /** A client asks for an existing session; `greeted` follows. */
  resuming(connection: Connection, session: SessionId, isOwner: boolean): void {
    this.#resuming.set(connection, { session, isOwner });
  }

  /** A handshake is answered. */
  greeted(connection: Connection, isValid: boolean): void {
    const resuming = this.#resuming.get(connection);
    const refusal = resuming?.isOwner === false ? errorCodes.AuthFailed : errorCodes.SessionExpired;
    this.record(connection, resuming ? 'resumeSession' : 'createSession', isValid ? 0 : refusal, resuming);
  }

  expired(session: SessionId): void {
    this.#report({ operation: 'expireSession', session, code: 0 });
  }

  /** A write is about to be handled; `refused` or `decided` follows. Leaves `body` where it is. */
  asked(connection: Connection, opcode: number, body: JuteReader): void {
    if (!operations.has(opcode)) return;
    const { session, address, identities } = connection;
    const author = { session: session?.id, address, identities };
    this.#remember(connection, { author, ...actionsIn(opcode, body) });
  }

  /** The same for a write that a learner has forwarded; `decided` follows. */
  forwarded({ session, opcode, body }: ForwardedRequest, identities: readonly Identity[]): void {
    if (!operations.has(opcode)) return;
    const address = identities.find(({ scheme }) => scheme === 'ip')?.id ?? '';
    const actions = actionsIn(opcode, new JuteReader(body, 0, body.length, limits.learnerFieldBytesMax));
    this.#remember('learners', { author: { session, address, identities }, ...actions });
  }

  /** The request that is being handled gets an error and no transaction. */
  refused(connection: Connection, code: number): void {
    const asked = operations.has(connection.lastOpcode) ? this.#take(connection, 'pop') : undefined;
    if (asked !== undefined) this.#report({ ...asked.author, ...asked.action, code });
  }

  /** A transaction is about to be applied. `connection` is there when a client of this server has asked for it. */
  decided(connection: Connection | undefined, opcode: number, { zxid, clientId }: TxnHeader, txn: Txn): void {
    if (connection !== undefined && opcode === opcodes.closeSession)
      this.record(connection, 'closeSession', txn.kind === 'error' ? txn.code : 0, { session: clientId });
    if (txn.kind === 'closeSession') return this.deletesEphemerals(clientId, zxid);
    if (txn.kind === 'createSession') return;
    if (opcode === opcodes.deleteContainer && txn.kind === 'delete')
      return this.#report({ operation: 'delete', path: txn.path, code: 0, zxid });
    const asked = operations.has(opcode) ? this.#take(connection ?? 'learners', 'shift') : undefined;
    if (asked === undefined) return;
    const { author, action, parts } = asked;
    if (txn.kind !== 'multi') return this.#report({ ...author, ...action, ...outcomeOf(txn), zxid });
    const failed = txn.parts.findIndex((part) => part.kind === 'error' && part.code !== 0);
    if (failed >= 0)
      return this.#report({ ...author, ...action, path: parts[failed]?.path, ...outcomeOf(txn.parts[failed]), zxid });
    txn.parts.forEach((part, at) => {
      if (part.kind !== 'check')
        this.#report({ ...author, ...parts[at], operation: part.kind, ...outcomeOf(part), zxid });
    });
  }

  /** The role has ended. The next leader may or may not decide the writes in flight. */
  abandon(): void {
    for (const { author, action, parts } of [...this.#asked.values()].flat())
      for (const one of [action, ...parts]) this.#report({ ...author, ...one, code: undefined });
    this.#asked.clear();
  }

  /** A session is about to end. As in ZooKeeper, every member records this. */
  deletesEphemerals(session: SessionId, zxid: Zxid): void {
    const { tree } = this.#parts;
    const operation = 'ephemeralZNodeDeletionOnSessionCloseOrExpire';
    for (const node of tree.ephemeralsOf(session))
      this.#report({ operation, session, path: tree.path(node), code: 0, zxid });
  }

  #remember(source: Source, asked: Asked): void {
    const queue = this.#asked.get(source);
    if (queue === undefined) this.#asked.set(source, [asked]);
    else queue.push(asked);
  }

  #take(source: Source, end: 'shift' | 'pop'): Asked | undefined {
    const queue = this.#asked.get(source);
    if (queue?.length === 1) this.#asked.delete(source);
    return queue?.[end]();
  }

  #names(identities: readonly Identity[]): readonly Identity[] {
    let shown = this.#shown.get(identities);
    if (shown === undefined)
      this.#shown.set(identities, (shown = identities.map((identity) => shownIdentity(identity, this.#parts.digest))));
    return shown;
  }
}

/** In every other scheme, a mistyped one included, a password or its hash may follow the first colon. */
const publicSchemes = new Set<string | null>(['world', 'ip', 'x509', 'sasl', 'super']);

/** An identity without its password or the hash of it. */
export function shownIdentity({ scheme, id }: Acl['id'], digest: Digester): Identity {
  const whole = { scheme: scheme ?? '', id: id ?? '' };
  if (publicSchemes.has(scheme)) return whole;
  const [name, hash]: (string | undefined)[] = whole.id.split(':', 2);
  // A credential without a colon is its own user name, so that name is the secret. If it was not UTF-8, nobody can tell.
  const isSecret =
    name === undefined || hash === undefined || name.includes('\ufffd') || hash === base64(digest(encodeText(name)));
  return { ...whole, id: isSecret ? '' : name };
}

/** The transaction knows the final name of a sequential node, and the identities behind an `auth` entry. */
function outcomeOf(txn: SingleTxn): Pick<AuditEvent, 'code' | 'path' | 'acl'> {
  if (txn.kind === 'error') return { code: txn.code };
  return { code: 0, path: txn.path, ...('acl' in txn && { acl: txn.acl }) };
}

/** Reads as much of a request as can be read. */
function actionsIn(opcode: number, body: JuteReader): Omit<Asked, 'author'> {
  const { at } = body;
  const parts: Action[] = [];
  let action: Action = { operation: operations.get(opcode)! };
  try {
    if (opcode === opcodes.multi) {
      for (let type = body.int(); !body.bool(); type = body.int()) {
        body.int();
        parts.push(readAction(type, body));
      }
    } else if (opcode !== opcodes.reconfig) action = readAction(opcode, body);
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
  }
  body.at = at;
  return { action, parts };
}

function readAction(opcode: number, body: JuteReader): Action {
  const operation = operations.get(opcode) ?? 'check';
  const path = body.text() ?? undefined;
  if (operation === 'create' || operation === 'setData') body.buffer();
  const acl = operation === 'create' || operation === 'setAcl' ? (readAcls(body) ?? []) : undefined;
  const flagsOrVersion = body.int();
  if (opcode === opcodes.createTTL) body.long();
  return { operation, path, ...(acl && { acl }), ...(operation === 'create' && { createMode: flagsOrVersion }) };
}
