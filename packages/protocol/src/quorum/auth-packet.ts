// The packets of SASL between members: a magic number, a status and a token, without a frame around them.

import { ProtocolError } from '../base/errors.ts';
import { JuteReader } from '../jute/reader.ts';
import { JuteWriter } from '../jute/writer.ts';
import { gssapiTokenBytesMax } from '../sasl/acceptor.ts';

const magic = 0x5f2435013501edccn;
const headBytes = 16;

export const authStatus = { error: -1, inProgress: 0, success: 1 } as const;

export interface AuthPacket {
  readonly status: number;
  readonly token: Uint8Array;
  /** Length of the packet. */
  readonly consumed: number;
}

/** True if the bytes start with the quorum SASL magic number; undefined until 8 bytes have arrived. */
export const isAuthPacket = (bytes: Uint8Array): boolean | undefined =>
  bytes.length < 8 ? undefined : new JuteReader(bytes, 0, 8).long() === magic;

/** Undefined if the packet is incomplete. Throws ProtocolError if it is not a valid SASL packet. */
export function parseAuthPacket(bytes: Uint8Array): AuthPacket | undefined {
  if (isAuthPacket(bytes) === false) throw new ProtocolError('the peer does not use SASL');
  if (bytes.length < headBytes) return undefined;
  const head = new JuteReader(bytes, 8, headBytes);
  const status = head.int();
  const length = head.int();
  if (length < -1 || length > gssapiTokenBytesMax)
    throw new ProtocolError(`the peer sent a SASL token of ${length} bytes; the limit is ${gssapiTokenBytesMax}`);
  const consumed = headBytes + Math.max(0, length);
  return bytes.length < consumed ? undefined : { status, token: bytes.subarray(headBytes, consumed), consumed };
}

export function authPacket(status: number, token: Uint8Array): Uint8Array {
  const out = new JuteWriter();
  out.long(magic);
  out.int(status);
  out.buffer(token);
  return out.toBytes();
}
