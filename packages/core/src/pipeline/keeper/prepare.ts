// Turns one of Keeper's writes, or a multi that contains some, into an ordinary multi (keeper-format/lowering.ts).

import { ProtocolError, errorCodes, isValidPath, keeper, opcodes } from '@corral/protocol';
import type { JuteReader } from '@corral/protocol';
import type { SingleTxn } from '../../log/txn.ts';
import { costs } from '../connection/work-budget.ts';
import type { Context } from '../context/context.ts';
import { isKeeperWrite, keeperMulti } from '../keeper-format/lowering.ts';
import { isReserved, prepareSingle } from '../writes/prepare.ts';
import type { Prepared, Requester } from '../writes/prepare.ts';
import { failedAt, findParts, multiOpcodes, withoutRules } from '../writes/prepare-multi.ts';
import type { PreparedMulti } from '../writes/prepare-multi.ts';
import { conditionalWrites, noChange } from './conditions.ts';
import { Subtrees } from './subtrees.ts';

/** Returns `keeperMulti` for a multi with one of Keeper's operations, else `opcode`. Does not advance `body`. */
export function serverOpcode(opcode: number, body: JuteReader): number {
  if (opcode !== opcodes.multi) return opcode;
  const { at } = body;
  const isExtended = multiOpcodes(body, keeperMulti)?.some(isKeeperWrite) === true;
  body.at = at;
  return isExtended ? keeperMulti : opcode;
}

const failure = (code: number): PreparedMulti => ({ txn: { kind: 'error', code }, opcodes: [] });

export function prepareKeeperWrite(ctx: Context, by: Requester, body: JuteReader, opcode: number): PreparedMulti {
  try {
    return prepareAll(ctx, by, body, opcode);
  } catch (error) {
    ctx.outstanding.rollBack();
    if (error instanceof ProtocolError) return failure(errorCodes.MarshallingError);
    throw error;
  }
}

function prepareAll(ctx: Context, by: Requester, body: JuteReader, opcode: number): PreparedMulti {
  const subtrees = new Subtrees(ctx, by, body.remaining);
  const isMulti = opcode === keeperMulti;
  const { starts, opcodes: requested } = isMulti ? findParts(body, opcode) : { starts: [body.at], opcodes: [opcode] };
  ctx.work.spend(starts.length * costs.part);
  const parts: SingleTxn[] = [];
  for (const [at, start] of starts.entries()) {
    body.at = start;
    for (const part of prepareOne(ctx, by, body, requested[at], subtrees).map(withoutRules)) {
      if (typeof part === 'number') {
        ctx.outstanding.rollBack();
        const failsAsWhole = !isMulti || part === errorCodes.MarshallingError || by.aclRoom.bytes < 0;
        return failsAsWhole ? failure(part) : failedAt(requested, at, part);
      }
      if (part.kind === 'create') subtrees.created(part.path);
      parts.push(part);
    }
  }
  return { txn: { kind: 'multi', parts }, opcodes: requested };
}

function prepareOne(ctx: Context, by: Requester, body: JuteReader, opcode: number, subtrees: Subtrees): Prepared[] {
  if (!isKeeperWrite(opcode)) return [prepareSingle(ctx, by, opcode, body)];
  const { at } = body;
  const path = body.text();
  body.at = at;
  if (path === null) return [errorCodes.MarshallingError];
  if (!isValidPath(path) || isReserved(ctx, body)) return [errorCodes.BadArguments];
  if (opcode !== opcodes.removeRecursive) return [conditionalWrites.get(opcode)!(ctx, by, body, path)];
  const deletes = subtrees.remove(path, keeper.removeRecursiveRequest.read(body).limit >>> 0);
  return typeof deletes === 'number' ? [deletes] : [...deletes, noChange(path)];
}
