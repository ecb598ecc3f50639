// The data of a prepared transaction is a view on the request, whose memory the next read from the network overwrites.
// Once the transaction is encoded, the view moves to the log record.

import { intAt } from '@corral/protocol';
import { invariant } from '../base/invariant.ts';
import type { SingleTxn, Txn } from './txn.ts';
import { txnHeaderBytes } from './txn-codec.ts';

/** Points the data of `txn` at its encoded form, which begins at `bytes[start]`. */
export function moveData(txn: Txn, bytes: Uint8Array, start: number): void {
  let at = start + txnHeaderBytes;
  if (txn.kind === 'create' || txn.kind === 'setData') return moveOne(txn, bytes, at);
  if (txn.kind !== 'multi') return;
  at += 4; // the number of parts; each has a type and a length
  for (const part of txn.parts) {
    moveOne(part, bytes, at + 8);
    at += 8 + intAt(bytes, at + 4);
  }
}

function moveOne(txn: SingleTxn, bytes: Uint8Array, pathAt: number): void {
  if ((txn.kind !== 'create' && txn.kind !== 'setData') || txn.data === null) return;
  const { length } = txn.data;
  const at = pathAt + 4 + intAt(bytes, pathAt) + 4;
  invariant(intAt(bytes, at - 4) === length, 'the data of a transaction follows its path');
  if (length > 0) txn.data = bytes.subarray(at, at + length);
}
