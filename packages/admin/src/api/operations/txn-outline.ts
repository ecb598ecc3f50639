// Decodes a logged transaction lazily, one operation ("part") at a time: a multi may have tens of thousands, and the
// API shows twenty. A test compares this decoder with the core's, which decodes whole transactions.

import { isMove, txnKinds } from '@corral/core';
import type { CreateTxn, LogRecord, SetDataTxn, Txn } from '@corral/core';
import type { Pace, Steps } from '@corral/member';
import { JuteReader, ProtocolError, errorCodes, errorTxnType, opcodes, records } from '@corral/protocol';
import type { Acl } from '@corral/protocol';

/** Maximum ACL entries decoded from a transaction. Dropping the rest is safe: entries only grant permissions. */
export const aclEntriesMax = 1000;

const zxidBytes = 8;
const digestBytes = 12;

const kinds = new Map<number, Txn['kind']>([...txnKinds, [errorTxnType, 'error']]);

/** One undecoded operation of a transaction. Unless it is an error, its body begins with a path. */
interface RawPart {
  readonly type: number;
  readonly body: JuteReader;
}

/** A create or setData operation. `data` is a view into the log record. */
export type Written =
  | Pick<CreateTxn, 'kind' | 'path' | 'data' | 'acl'>
  | Pick<SetDataTxn, 'kind' | 'path' | 'data' | 'version'>;
export type Part = Written | { readonly kind: 'delete' | 'setAcl' | 'check'; readonly path: string };

export interface Outline {
  readonly zxid: number;
  readonly clientId: bigint;
  readonly time: number;
  /** The log has `resumeSession` as an error, but no write has failed. */
  readonly kind: Txn['kind'] | 'resumeSession';
  /** Iterates the transaction's operations from the start. A closeSession has one delete per ephemeral node. */
  parts(): Iterable<RawPart>;
}

/** Decodes only the transaction header of a log record. Throws ProtocolError for an unknown transaction type. */
export function outlineOf({ zxid, bytes, start, payloadEnd }: LogRecord): Outline {
  const from = new JuteReader(bytes, start, payloadEnd);
  const clientId = from.long();
  const cxid = from.int();
  from.at += zxidBytes;
  const time = from.longNumber();
  const type = from.int();
  const kind = kinds.get(type);
  if (kind === undefined) throw new ProtocolError(`unknown transaction type ${type}`);
  if (kind === 'error' && isMove({ cxid }, { kind, code: readerAt(from, from.at, payloadEnd).int() }))
    return { zxid, clientId, time, kind: 'resumeSession', parts: () => [] };
  return { zxid, clientId, time, kind, parts: () => partsIn(type, readerAt(from, from.at, payloadEnd)) };
}

const readerAt = ({ bytes }: JuteReader, start: number, end: number): JuteReader =>
  new JuteReader(bytes, start, end, bytes.length);

function* partsIn(type: number, from: JuteReader): Generator<RawPart> {
  if (type === opcodes.multi) {
    for (let left = from.count(); left > 0; left--) {
      const partType = from.int();
      const length = Math.max(0, from.skipField());
      yield { type: partType, body: readerAt(from, from.at - length, from.at) };
    }
  } else if (type === opcodes.closeSession) {
    // Apache ZooKeeper may omit closeSession's list of deleted paths, leaving only the transaction digest. Only a list
    // of one path can be as long as a digest.
    const { remaining } = from;
    const count = remaining === 0 ? 0 : from.int();
    for (let left = remaining === digestBytes && count !== 1 ? 0 : count; left > 0; left--) {
      const { at } = from;
      from.skipField();
      yield { type: opcodes.delete, body: readerAt(from, at, from.at) };
    }
  } else if (type === errorTxnType) yield { type, body: readerAt(from, from.at, from.at + 4) };
  else if (type !== opcodes.createSession) yield { type, body: from };
}

/** The number of changes, or the error code. The parts of a failed transaction may be unreadable. */
export function* outcomeOf(txn: Outline, pace: Pace): Steps<{ count: number; error?: number }> {
  let count = 0;
  let hasFailed = false;
  for (const { type, body } of txn.parts()) {
    // In a failed multi, Apache marks the operations before the failure as errors too, and may keep their bodies.
    const error = type === errorTxnType && body.remaining === 4 ? body.int() : 0;
    if (error !== 0) return { count: 0, error };
    hasFailed ||= type === errorTxnType;
    count++;
    if (pace.isDue(10)) yield;
  }
  return hasFailed ? { count: 0, error: errorCodes.RuntimeInconsistency } : { count };
}

/** Reads the path of an operation. The transaction must not be a failed one. */
export const pathOf = ({ body }: RawPart): string => body.text() ?? '';

/** Decodes the fields of an operation that follow its path; call `pathOf` first. Throws ProtocolError. */
export function partOf({ type, body }: RawPart, path: string): Part {
  const kind = kinds.get(type);
  if (kind === 'setData') return { kind, path, data: body.view(), version: body.int() };
  if (kind === 'create') return { kind, path, data: body.view(), acl: aclIn(body) };
  if (kind === 'delete' || kind === 'setAcl' || kind === 'check') return { kind, path };
  throw new ProtocolError(`unknown operation type ${type} in a multi`);
}

const aclIn = (from: JuteReader): Acl[] =>
  Array.from({ length: Math.min(from.count(), aclEntriesMax) }, () => records.aclRecord.read(from));
