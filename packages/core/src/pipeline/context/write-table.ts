// Tables with a row for each operation that can write. A new operation does not compile until it has its rows, or is
// listed here as one that cannot.

import { opcodes } from '@corral/protocol';
import type { OpName } from '@corral/protocol';

type NodeRead = 'exists' | 'getData' | 'getACL' | 'multiRead' | 'getEphemerals' | 'sync';
type ListRead = 'getChildren' | 'getChildren2' | 'getAllChildrenNumber' | 'filteredList' | 'listWithData';
type WatchOp = 'addWatch' | 'checkWatches' | 'removeWatches' | 'setWatches' | 'setWatches2';
type ConnectionOp = 'ping' | 'auth' | 'sasl' | 'whoAmI';
type WriteOp = Exclude<OpName, NodeRead | ListRead | WatchOp | ConnectionOp>;

/** The rows by opcode, without those that are null. */
export function writeTable<Row>(rows: Readonly<Record<WriteOp, Row | null>>): Map<number, Row> {
  const table = new Map<number, Row>();
  for (const [name, row] of Object.entries(rows)) if (row !== null) table.set(opcodes[name as WriteOp], row);
  return table;
}
