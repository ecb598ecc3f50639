// Computes the encoded size of a transaction before it is logged. A record that is too large for a learner, for
// recovery or for Apache could not be withdrawn afterwards.

import type { Acl } from '@corral/protocol';
import { txnDigestBytes, txnHeaderBytes } from './txn-codec.ts';
import type { SingleTxn, Txn } from './txn.ts';

/** Length field of a string, a buffer or a list, and any other integer. */
const intBytes = 4;
/** Largest number of bytes for one UTF-16 unit. */
const unitBytesMax = 3;

export function fitsInto(bytesMax: number, txn: Txn): boolean {
  // Try a cheap upper bound first. Only transactions near the limit need their exact UTF-8 length.
  return sizeOf(txn, atMost) <= bytesMax || txnBytes(txn) <= bytesMax;
}

export const txnBytes = (txn: Txn): number => sizeOf(txn, exactly);

type TextSize = (text: string | null) => number;

const atMost: TextSize = (text) => intBytes + unitBytesMax * (text?.length ?? 0);

const exactly: TextSize = (text) => {
  if (text === null) return intBytes;
  let bytes = intBytes + text.length;
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at);
    // A pair of surrogates takes four bytes together.
    if (unit >= 0x80) bytes += unit < 0x800 || isPaired(text, at, unit) ? 1 : 2;
  }
  return bytes;
};

/** True for half of a valid surrogate pair. A lone surrogate is encoded as U+FFFD. */
function isPaired(text: string, at: number, unit: number): boolean {
  if (unit < 0xd800 || unit > 0xdfff) return false;
  const other = text.charCodeAt(unit < 0xdc00 ? at + 1 : at - 1);
  return unit < 0xdc00 ? other >= 0xdc00 && other < 0xe000 : other >= 0xd800 && other < 0xdc00;
}

function aclSize(acl: readonly Acl[], text: TextSize): number {
  let bytes = intBytes;
  for (const { id } of acl) bytes += intBytes + text(id.scheme) + text(id.id);
  return bytes;
}

function sizeOf(txn: Txn, text: TextSize): number {
  const around = txnHeaderBytes + txnDigestBytes;
  switch (txn.kind) {
    case 'createSession':
      return around + intBytes;
    case 'closeSession':
      return (txn.paths ?? []).reduce((sum, path) => sum + text(path), around + intBytes);
    case 'multi':
      return txn.parts.reduce((sum, part) => sum + 2 * intBytes + singleSize(part, text), around + intBytes);
    default:
      return around + singleSize(txn, text);
  }
}

function singleSize(txn: SingleTxn, text: TextSize): number {
  switch (txn.kind) {
    case 'create': {
      const fixed = 1 + intBytes + 8;
      return text(txn.path) + intBytes + (txn.data?.length ?? 0) + aclSize(txn.acl, text) + fixed;
    }
    case 'setData':
      return text(txn.path) + 2 * intBytes + (txn.data?.length ?? 0);
    case 'setAcl':
      return text(txn.path) + aclSize(txn.acl, text) + intBytes;
    case 'error':
      return intBytes;
    default:
      return text(txn.path) + intBytes;
  }
}
