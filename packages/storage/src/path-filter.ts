// Bloom filters of the paths that a block of log records changes. A write has one 32-bit key for its node and one for
// each ancestor. Keys are stored in index files and sent to servers, so a new key function needs new names for both.

import { txnKinds } from '@corral/core/storage';
import { errorTxnType, opcodes } from '@corral/protocol';
import { fieldAt, longAt, recordEnd, viewOf } from './log-records.ts';

/** The records that a reader needs. A source may deliver more. */
export interface Selection {
  readonly keys: readonly number[];
  /** Also selects the transactions after this time. */
  readonly laterThan?: number | undefined;
}

/** With more keys, most filters would match by chance. */
export const keysMax = 256;

/** `node` is a create, delete or setACL, and `data` a setData. The others are such a write to a descendant. */
const relations = { node: 0, data: 1, nodeBelow: 2, dataBelow: 3 } as const;
export type Relation = keyof typeof relations;

/** The key of a transaction whose record does not tell which nodes it changes. */
export const anyPathKey = 1;
/** The key of a failed write or multi. */
export const failureKey = 2;

const slash = 0x2f;
const digestBytes = 12;
const probes = 8;
const filterBytes = { min: 32, perKey: 2, max: 2048 };

// FNV-1a, whose state at each slash is the hash of an ancestor.
const rootHash = 0x811c9dc5 | 0;
const hashed = (hash: number, byte: number): number => Math.imul(hash ^ byte, 0x01000193);
const nextProbe = (state: number): number => (Math.imul(state ^ (state >>> 15), 0x2c1b3c6d) + 0x297a2d39) | 0;

export const keyOf = (path: string, relation: Relation): number =>
  hashed(Buffer.from(path === '/' ? '' : path).reduce(hashed, rootHash), relations[relation]);

interface KeySink {
  add(key: number): void;
}

/** Reports the keys of the verified record at `at`. */
export function addKeys(view: DataView, at: number, sink: KeySink): void {
  const type = view.getInt32(at + fieldAt.type);
  const body = at + fieldAt.body;
  const end = recordEnd(view, at) - 1;
  if (type !== opcodes.multi && type !== opcodes.closeSession) return addOperation(view, type, body, end, sink);
  // Apache may omit the list of a closed session's ephemeral nodes, which leaves at most a digest.
  if (end - body < 4 || (end - body === digestBytes && type === opcodes.closeSession)) return sink.add(anyPathKey);
  const prefix = type === opcodes.multi ? 8 : 4;
  for (let left = view.getInt32(body), part = body + 4; left !== 0; left--) {
    if (left < 0 || part + prefix > end) return sink.add(anyPathKey);
    if (type === opcodes.multi) addOperation(view, view.getInt32(part), part + prefix, end, sink);
    else addOperation(view, opcodes.delete, part, end, sink);
    part += prefix + Math.max(0, view.getInt32(part + prefix - 4));
  }
}

function addOperation(view: DataView, type: number, body: number, limit: number, sink: KeySink): void {
  if (type === errorTxnType) return sink.add(failureKey);
  const kind = txnKinds.get(type);
  if (kind === 'createSession' || kind === 'check') return;
  const start = body + 4;
  const end = start > limit ? Infinity : start + view.getInt32(body);
  if (kind === undefined || end > limit) return sink.add(anyPathKey);
  const below = kind === 'setData' ? relations.dataBelow : relations.nodeBelow;
  let hash = rootHash;
  for (let at = end - start > 1 ? start : end; at < end; at++) {
    const byte = view.getUint8(at);
    if (byte === slash) sink.add(hashed(hash, below));
    hash = hashed(hash, byte);
  }
  sink.add(hashed(hash, kind === 'setData' ? relations.data : relations.node));
}

/** Copies the selected ones of verified records. */
export function selectedIn(bytes: Uint8Array, { keys, laterThan = Infinity }: Selection): Uint8Array {
  const [view, wanted] = [viewOf(bytes), new Set(keys)];
  const records: Uint8Array[] = [];
  let isSelected = false;
  const sink: KeySink = { add: (key) => void (isSelected ||= wanted.has(key)) };
  for (let at = 0; at < bytes.length; at = recordEnd(view, at)) {
    isSelected = longAt(view, at + fieldAt.time) > laterThan;
    addKeys(view, at, sink);
    if (isSelected) records.push(bytes.subarray(at, recordEnd(view, at)));
  }
  return Buffer.concat(records);
}

export class FilterBuilder implements KeySink {
  readonly #bits = new Uint8Array(filterBytes.max);
  #keys = 0;

  add(key: number): void {
    const bits = this.#bits;
    let added = 0;
    for (let probe = 0, state = nextProbe(key); probe < probes; probe++) {
      state = nextProbe(state);
      const at = (state >>> 16) & (filterBytes.max - 1);
      const bit = 1 << (state >>> 29);
      added |= bit & ~bits[at];
      bits[at] |= bit;
    }
    if (added !== 0) this.#keys++;
  }

  /** Returns the filter, folded to the size that its keys need, and starts an empty one. */
  take(): Uint8Array {
    const bits = this.#bits;
    let size = bits.length;
    while (size / 2 >= Math.max(filterBytes.min, this.#keys * filterBytes.perKey)) size /= 2;
    for (let at = size; at < bits.length; at++) bits[at & (size - 1)] |= bits[at];
    const filter = bits.slice(0, size);
    bits.fill(0);
    this.#keys = 0;
    return filter;
  }
}

export function mayContain(filter: Uint8Array, key: number): boolean {
  for (let probe = 0, state = nextProbe(key); probe < probes; probe++) {
    state = nextProbe(state);
    if ((filter[(state >>> 16) & (filter.length - 1)] & (1 << (state >>> 29))) === 0) return false;
  }
  return true;
}

/** A selection as the parameter `select` of the admin command `txn_log`: `TIME_KEY_KEY…`, where TIME may be empty. */
export const selectionText = ({ keys, laterThan }: Selection): string =>
  [laterThan === undefined ? '' : Math.floor(laterThan), ...keys].join('_');

export function parseSelection(text: string): Selection | undefined {
  const [time, ...keys] = text.split('_');
  if (keys.length > keysMax || !/^(-?\d{1,16})?(_-?\d{1,10})*$/.test(text)) return undefined;
  return { keys: keys.map((key) => Number(key) | 0), laterThan: time === '' ? undefined : Number(time) };
}
