// Encodes failed multis as Apache does. Corral replaces the operations before the failure with 4-byte errors. Apache
// keeps their bodies and overwrites only their types, so a Corral server must read both forms.

import { readTxnPayload, writeTxnPayload } from '@corral/core';
import type { SingleTxn, Txn } from '@corral/core';
import { opcodes, openAcl } from '@corral/protocol';
import type { Ghost } from '../ghost/ghost.ts';
import { bytesOf } from './peer-link.ts';

const headerBytes = 32;
const digestBytes = 12;
const errorType = -1;

/** Dummy body for the operations of a failed multi. A server that wrongly applies it gets a digest mismatch. */
const leftOver: SingleTxn = {
  kind: 'create',
  code: 1,
  path: '/left-over',
  data: null,
  acl: openAcl,
  ephemeral: false,
  parentCversion: 1000,
  ttlMs: 0,
};

/** Re-encodes a failed multi as Apache logs it. `keepsType`: its first operation, a create, keeps its opcode. */
export function inApachesForm(ghost: Ghost, payload: Uint8Array, keepsType: boolean): Uint8Array {
  const { header, txn, digest } = readTxnPayload(payload, 0, payload.length);
  if (txn.kind !== 'multi' || !txn.parts.some(hasPassed)) return payload;
  return bytesOf((out) => {
    out.raw(payload.subarray(0, headerBytes));
    out.int(txn.parts.length);
    for (const [at, part] of txn.parts.entries()) {
      const isChange = at === 0 && keepsType;
      ghost.mark('Apache leaves a change in a multi that failed', isChange);
      ghost.mark('Apache leaves old bodies in the errors of a multi', !isChange && hasPassed(part));
      out.int(isChange ? opcodes.create : errorType);
      const whole = bytesOf((one) => writeTxnPayload(one, header, hasPassed(part) ? leftOver : part));
      out.buffer(whole.subarray(headerBytes));
    }
    if (digest !== undefined) out.raw(payload.subarray(-digestBytes));
  });
}

const hasPassed = (part: SingleTxn): boolean => part.kind === 'error' && part.code === 0;

/** Converts an Apache transaction to the equivalent form that the model expects. `held`: the session's ephemerals. */
export function inCorralsForm(txn: Txn, held: readonly string[]): Txn {
  if (txn.kind === 'closeSession') return { ...txn, paths: txn.paths ?? held };
  if (txn.kind !== 'multi' || !txn.parts.some(({ kind }) => kind === 'error')) return txn;
  return { ...txn, parts: txn.parts.map((part) => (part.kind === 'error' ? part : { kind: 'error', code: 0 })) };
}
