// ClickHouse Keeper's writes are logged ("lowered") as ordinary multis, which Apache can read. A check changes nothing
// when it is applied, so it stands for an operation without effect, and marks the end of a removeRecursive.

import { opcodes } from '@corral/protocol';
import { txnKinds } from '../../log/txn-kinds.ts';
import type { SingleTxn } from '../../log/txn.ts';

/**
 * The opcode between servers for a multi that contains Keeper's operations. A learner without the extensions forwards
 * such a request as a plain multi, and the leader rejects it, because that learner could not build the reply.
 */
export const keeperMulti = 0x6b6d;

/** The kind of transaction that a write logs when it changes the tree, by opcode. */
const changes = new Map<number, SingleTxn['kind']>([
  [opcodes.createIfNotExists, 'create'],
  [opcodes.removeRecursive, 'delete'],
  [opcodes.tryRemove, 'delete'],
]);

const { checkNotExists: firstWrite, tryRemove: lastWrite, removeRecursive } = opcodes;

export const isKeeperWrite = (opcode: number): boolean =>
  opcode >= firstWrite && (opcode <= lastWrite || opcode === keeperMulti);

/** Maps the server-internal opcode `keeperMulti` back to the `multi` that the client sent. */
export const clientOpcode = (opcode: number): number => (opcode === keeperMulti ? opcodes.multi : opcode);

/** False if more parts of the transaction belong to the same requested operation. */
export const endsOperation = (opcode: number, { kind }: SingleTxn): boolean =>
  opcode !== removeRecursive || kind !== 'delete';

function canLog(opcode: number, { kind }: SingleTxn): boolean {
  if (kind === 'error' || kind === txnKinds.get(opcode)) return true;
  return isKeeperWrite(opcode) && (kind === 'check' || kind === changes.get(opcode));
}

/** True if the operations with the opcodes `requested` can result in these parts of a multi. */
export function canLogAll(requested: readonly number[], parts: readonly SingleTxn[]): boolean {
  let at = 0;
  for (const part of parts) {
    if (at === requested.length || !canLog(requested[at], part)) return false;
    if (endsOperation(requested[at], part)) at++;
  }
  return at === requested.length;
}
