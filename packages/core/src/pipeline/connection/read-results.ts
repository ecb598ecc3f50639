// The results of a multiRead, as numbers that refer to the tree, and their encoding.

import { opcodes, records } from '@corral/protocol';
import type { JuteWriter } from '@corral/protocol';
import type { ReadView } from '../../tree/read-view.ts';
import { costs } from './work-budget.ts';
import type { WorkBudget } from './work-budget.ts';

/** An error code, which is negative, or else the data or the children of a node. */
export type ReadResult = number;

export const dataOf = (node: number): ReadResult => 2 * node;
export const childrenOf = (node: number): ReadResult => 2 * node + 1;

export const isError = (result: ReadResult): boolean => result < 0;
export const isList = (result: ReadResult): boolean => (result & 1) === 1;
export const nodeOf = (result: ReadResult): number => result >> 1;

/** Size of the header of a result, and of the end marker. */
export const headerBytes = 9;

/** Writes the header of a result. That of an error includes its body. */
export function writeHeader(out: JuteWriter, result: ReadResult): void {
  if (isError(result)) {
    records.multiHeader.write(out, { type: -1, done: false, err: result });
    out.int(result);
  } else {
    const type = isList(result) ? opcodes.getChildren : opcodes.getData;
    records.multiHeader.write(out, { type, done: false, err: 0 });
  }
}

export function writeEnd(out: JuteWriter): void {
  records.multiHeader.write(out, { type: -1, done: true, err: -1 });
}

/** The tree that results refer to, and the budget that pays for reading it. */
export interface ResultSource {
  readonly tree: ReadView;
  readonly work: WorkBudget;
}

export function bodyBytes(tree: ReadView, result: ReadResult): number {
  const node = nodeOf(result);
  return isList(result) ? tree.childrenBytes(node) : 4 + Math.max(0, tree.dataLength(node)) + records.statBytes;
}

export function writeBody({ tree, work }: ResultSource, out: JuteWriter, result: ReadResult): void {
  const node = nodeOf(result);
  if (isList(result)) {
    work.spend(tree.childCount(node) * costs.child);
    tree.writeChildren(node, out);
  } else {
    tree.writeData(node, out);
    tree.writeStat(node, out);
  }
}
