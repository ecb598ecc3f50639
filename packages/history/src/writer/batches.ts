// Packs operations into transactions. A transaction that creates a parent ends by raising its sequence counter, so no
// client ever sees the parent with a lower one.

import { accessPath } from '@corral/core/storage';
import { anyVersion, limits, parentPath } from '@corral/protocol';
import { restoreChecks } from '../nodes.ts';
import { inTurns, isRestore } from './goal.ts';
import { unreadable } from './live-tree.ts';
import type { LiveTree } from './live-tree.ts';
import type { Plan } from './plan.ts';
import { advanceOf, emptyNode } from './requests.ts';
import type { Advance, Batch, Operation } from './requests.ts';

export interface Packing {
  readonly bytesMax: number;
  readonly operationsMax: number;
  readonly dataBytesMax: number;
  /** True if the limits apply only to advances, and all nodes are written in one transaction. */
  readonly isAtomic: boolean;
  readonly chroot: string;
  /** The node of the redundant checks that mark a multi as a restore in the log. */
  readonly markPath: string | undefined;
}

export interface Cost {
  /** As the server logs them: each part of a multi counts. */
  readonly operations: number;
  readonly transactions: number;
}

// Apache keeps its last 500 transactions on the heap, at several times their size. So only a few may be large.
const operationsMax = 1000;
const dataBytesMax = 128 << 10;
/** The numbers that a plan may advance in one transaction, and those in each transaction of a longer advance. */
export const shortNumbers = 1000;
export const pacedNumbers = 50;

/** These cover the fixed fields in the request, the response and the log. */
const operationBytes = 100;
const pairBytes = 140;

export const numberBytes = (path: string, chroot: string): number => pairBytes + 2 * Buffer.byteLength(chroot + path);

/** The numbers that are advanced one by one. */
const countOf = (advance: Advance | undefined): number =>
  advance === undefined || advance.method === 'guard' ? 0 : advance.to - advance.from;

export const numbersIn = (batch: Batch): number =>
  batch.reduce((sum, { op, advance }) => sum + (op === 'advanceSequence' ? countOf(advance) : 0), 0);

const isLong = ({ advance }: Operation): boolean => advance?.method === 'closed' || advance?.method === 'open';

/** An upper bound of an operation's size. */
export const sizeOf = ({ path, node: { data, acl }, advance, step }: Operation, chroot: string): number =>
  acl.reduce((sum, { id }) => sum + 12 + Buffer.byteLength(`${id.scheme}${id.id}`), operationBytes) +
  Buffer.byteLength(chroot + path) +
  (data?.length ?? 0) +
  (step?.before?.version === anyVersion ? operationBytes + Buffer.byteLength(chroot + path) : 0) +
  (advance === undefined ? 0 : Math.max(1, countOf(advance)) * numberBytes(path, chroot));

class Packer {
  readonly batches: Batch[] = [];
  readonly #packing: Packing;
  readonly #mark: Batch;
  readonly #room: number;
  #open: Operation[] = [];
  #bytes = 0;
  #dataBytes = 0;
  #numbers = 0;
  /** The advances that the open batch still owes to the parents that it creates. `#bytes` includes them. */
  readonly #due = new Map<string, Advance>();

  constructor(packing: Packing) {
    const { markPath: path, bytesMax, chroot } = packing;
    this.#packing = packing;
    this.#mark =
      path === undefined ? [] : Array.from({ length: restoreChecks }, () => ({ op: 'check', path, node: emptyNode }));
    this.#room = this.#mark.reduce((left, check) => left - sizeOf(check, chroot), bytesMax);
  }

  add(operation: Operation): void {
    const { op, path } = operation;
    if (op === 'setAcl' || (this.#packing.chroot + path === accessPath && !this.#packing.isAtomic)) {
      // No multi may contain these.
      this.close();
      this.batches.push([operation]);
    } else if (isLong(operation)) {
      this.close();
      this.batches.push([...this.#mark, operation]);
    } else this.#append(operation);
  }

  #append(operation: Operation): void {
    const { op, path, advance } = operation;
    const size = sizeOf(operation, this.#packing.chroot);
    const isAdvance = op === 'advanceSequence';
    // An advance must not fail together with a create whose number a client has just taken.
    const isOtherKind = isAdvance !== (this.#open.at(-1)?.op === 'advanceSequence');
    const numbersMax = this.batches.length === 0 ? shortNumbers : pacedNumbers;
    const isFull =
      this.#bytes + size > this.#room ||
      this.#open.length >= this.#packing.operationsMax ||
      this.#dataBytes >= this.#packing.dataBytesMax ||
      (countOf(advance) > 0 && this.#numbers + countOf(advance) > numbersMax);
    if (isOtherKind || (isFull && (isAdvance || !this.#packing.isAtomic))) this.close();
    this.#open.push(operation);
    this.#bytes += size;
    this.#dataBytes += operation.node.data?.length ?? 0;
    this.#numbers += countOf(advance);
    if (op !== 'create') return;
    const due = this.#due.get(parentPath(path));
    if (due !== undefined) this.#due.set(parentPath(path), { ...due, from: due.from + 1 });
    if (advance !== undefined) this.#due.set(path, advance);
  }

  close(): void {
    for (const [path, advance] of this.#due) if (advance.from < advance.to) this.#open.push(advanceOf(path, advance));
    if (this.#open.length > 0) this.batches.push(this.#bytes > this.#room ? this.#open : this.#mark.concat(this.#open));
    this.#due.clear();
    this.#open = [];
    this.#bytes = this.#dataBytes = this.#numbers = 0;
  }
}

/** A long advance is one batch, which `piecesOf` divides. */
export async function batchesOf(operations: Iterable<Operation>, packing: Packing): Promise<Batch[]> {
  const packer = new Packer(packing);
  await inTurns(operations, (operation) => packer.add(operation));
  packer.close();
  return packer.batches;
}

const pieceNumbers = ({ path }: Operation, { bytesMax, chroot }: Packing): number =>
  Math.max(1, Math.min(pacedNumbers, Math.floor(bytesMax / 2 / numberBytes(path, chroot))));

/** The transactions of the batches. There may be millions. */
export function* piecesOf(batches: readonly Batch[], packing: Packing): Generator<Batch> {
  for (const batch of batches) {
    const last = batch.at(-1)!;
    if (!isLong(last)) {
      yield batch;
      continue;
    }
    const [advance, count] = [last.advance!, pieceNumbers(last, packing)];
    for (let { from } = advance; from < advance.to; from += count)
      yield batch.with(-1, advanceOf(last.path, { ...advance, from, to: Math.min(from + count, advance.to) }));
  }
}

export async function costOf(scheduled: Batch, packing: Packing): Promise<Cost> {
  let [operations, transactions] = [0, 0];
  for (const batch of await batchesOf(scheduled, packing)) {
    const last = batch.at(-1)!;
    const pieces = isLong(last) ? Math.ceil(countOf(last.advance) / pieceNumbers(last, packing)) : 1;
    transactions += pieces;
    for (const { op, advance } of batch)
      operations += op === 'advanceSequence' ? 2 * Math.max(1, countOf(advance)) : pieces;
  }
  return { operations, transactions };
}

/** Finds the largest transaction that the plan can use and the server accepts. */
export async function packingOf(
  tree: LiveTree,
  { goal, steps, live, counters }: Plan,
  isOneStep: boolean,
): Promise<Packing> {
  const chroot = tree.fullPath('/') === '/' ? '' : tree.fullPath('/');
  const mayVanish = new Set<string>();
  let total = 1000;
  await inTurns(steps, (step) => {
    const { op, path, after } = step;
    total += sizeOf({ op, path, node: after ?? emptyNode, step }, chroot);
    if (op === 'setAcl' || op === 'delete') mayVanish.add(path);
  });
  const isSmall = total <= limits.frameBytesMax;
  // Even a leader that reads guards may need a short advance for an existing node.
  for (const [path, { next }] of counters)
    total += (isOneStep && !live.has(path) ? 1 : Math.min(next, shortNumbers)) * numberBytes(path, chroot);
  let bytesMax = Math.min(limits.frameBytesMax, 2 * total);
  while (!(await tree.accepts(bytesMax))) bytesMax >>= 1;
  // A check needs the read permission.
  const isStable = (path: string): boolean => live.get(path) !== unreadable && !mayVanish.has(path);
  const markPath = isRestore(goal) ? [...live.keys()].find(isStable) : undefined;
  const isAtomic = goal.mode === 'move';
  return { bytesMax, operationsMax, dataBytesMax: isSmall ? Infinity : dataBytesMax, chroot, markPath, isAtomic };
}
