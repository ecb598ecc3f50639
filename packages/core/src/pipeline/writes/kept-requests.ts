// A copy of a write, to forward it, or to submit it again to a later leader (roles/role-change.ts).

import { JuteReader, limits, opcodes } from '@corral/protocol';
import type { Connection, KeptRequest } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';
import { clientOpcode, isKeeperWrite } from '../keeper-format/lowering.ts';
import { multiOpcodes } from './prepare-multi.ts';

/** Copies the rest of `body`, without advancing it. */
export function keepRequest(
  { arena }: Context,
  { identities }: Connection,
  opcode: number,
  { bytes, at, end }: JuteReader,
): KeptRequest {
  const start = arena.keep(bytes, at, end);
  return { opcode, bytes: arena.latest, start, end: start + end - at, identities };
}

export const bodyOf = ({ bytes, start, end }: KeptRequest): Uint8Array => bytes.subarray(start, end);

/** The operations that a request asks for, if it is logged as a multi. */
export function partOpcodesOf({ opcode, bytes, start, end }: KeptRequest): readonly number[] | undefined {
  if (clientOpcode(opcode) !== opcodes.multi) return isKeeperWrite(opcode) ? [opcode] : undefined;
  return multiOpcodes(new JuteReader(bytes, start, end, limits.learnerFieldBytesMax), opcode);
}
