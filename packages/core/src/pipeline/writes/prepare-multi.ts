// Prepares the operations (parts) of a multi in order, each seeing the effects of the earlier ones. If one fails, all
// are rolled back, and the transaction records which failed and why.

import { ProtocolError, createModes, errorCodes, opcodes, readMultiGuards, records } from '@corral/protocol';
import type { JuteReader } from '@corral/protocol';
import type { ErrorTxn, MultiTxn, SingleTxn } from '../../log/txn.ts';
import type { Context } from '../context/context.ts';
import { writeTable } from '../context/write-table.ts';
import { createsEphemeral, prepareSingle } from './prepare.ts';
import type { Prepared, Requester } from './prepare.ts';
import { prepareGuarded } from './prepare-guarded.ts';
import { costs } from '../connection/work-budget.ts';
import { accessPath } from '../../access/document.ts';
import { clientOpcode, keeperMulti } from '../keeper-format/lowering.ts';

/** Opcode and start offset of each operation in a multi. There may be fifty thousand. */
interface MultiParts {
  readonly opcodes: number[];
  readonly starts: number[];
}

/** Result for a multi's operation that was not checked because a preceding operation failed. */
const notTried: ErrorTxn = { kind: 'error', code: errorCodes.RuntimeInconsistency };

interface PartRow {
  /** Skips the body, and returns the effective opcode. */
  readonly skip: (body: JuteReader, opcode: number) => number;
  readonly canGrow: boolean;
  readonly needsKeeper?: boolean;
}

/** The operations that a multi may contain. */
const partRows = writeTable<PartRow>({
  create: { skip: skipCreate, canGrow: true },
  create2: { skip: skipCreate, canGrow: true },
  createContainer: { skip: skipCreate, canGrow: true },
  createTTL: { skip: skipCreateTtl, canGrow: true },
  delete: { skip: skipPathVersion, canGrow: false },
  setData: { skip: skipSetData, canGrow: true },
  check: { skip: skipPathVersion, canGrow: false },
  checkNotExists: { skip: skipPathVersion, canGrow: false, needsKeeper: true },
  createIfNotExists: { skip: (body, opcode) => (skipNode(body), opcode), canGrow: true, needsKeeper: true },
  removeRecursive: { skip: skipPathVersion, canGrow: false, needsKeeper: true },
  checkStat: { skip: skipCheckStat, canGrow: false, needsKeeper: true },
  tryRemove: { skip: skipPathVersion, canGrow: false, needsKeeper: true },
  setACL: null,
  multi: null,
  reconfig: null,
  deleteContainer: null,
  createSession: null,
  closeSession: null,
});

export interface PreparedMulti {
  readonly txn: MultiTxn | ErrorTxn;
  readonly opcodes: readonly number[];
}

/** As in Apache, a malformed multi still becomes an error transaction with a zxid. */
export function prepareMulti(ctx: Context, by: Requester, body: JuteReader): PreparedMulti {
  try {
    const parts = findParts(body);
    ctx.work.spend(parts.starts.length * costs.part);
    return prepareParts(ctx, by, body, parts);
  } catch (error) {
    ctx.outstanding.rollBack();
    if (!(error instanceof ProtocolError)) throw error;
    return { txn: { kind: 'error', code: errorCodes.MarshallingError }, opcodes: [] };
  }
}

function prepareParts(ctx: Context, by: Requester, body: JuteReader, parts: MultiParts): PreparedMulti {
  const end = body.at;
  const { starts, opcodes: asked } = parts;
  const guards = readMultiGuards(body, starts.length);
  const txns: SingleTxn[] = [];
  let failed = false;
  for (let i = 0; i < starts.length; i++) {
    if (failed) {
      txns.push(notTried);
      continue;
    }
    body.at = starts[i];
    const prepared = withoutRules(
      guards === undefined
        ? prepareSingle(ctx, by, asked[i], body)
        : prepareGuarded(ctx, by, asked[i], body, guards[i]),
    );
    // A malformed operation fails the whole multi, without per-operation results.
    if (prepared === errorCodes.MarshallingError)
      throw new ProtocolError('an operation in the multi cannot be decoded');
    if (typeof prepared === 'number') {
      failed = true;
      ctx.outstanding.rollBack();
      // The ACL size limit applies to the whole request, so the error names no single operation.
      if (by.aclRoom.bytes < 0) return { txn: { kind: 'error', code: prepared }, opcodes: [] };
      // Replace the operations before the failed one with Ok markers: their changes would only enlarge the proposal.
      txns.fill({ kind: 'error', code: errorCodes.Ok });
      txns.push({ kind: 'error', code: prepared });
    } else txns.push(prepared);
  }
  body.at = end;
  return { txn: { kind: 'multi', parts: txns }, opcodes: asked };
}

/** A failed multi logs one error for each requested operation. */
export function failedAt(requested: readonly number[], failed: number, code: number): PreparedMulti {
  const parts = requested.map((_, at): SingleTxn => ({
    kind: 'error',
    code: at < failed ? errorCodes.Ok : errorCodes.RuntimeInconsistency,
  }));
  parts[failed] = { kind: 'error', code };
  return { txn: { kind: 'multi', parts }, opcodes: requested };
}

/** True for the operations of a multi that can grow the tree. */
export const canGrow = (opcode: number): boolean => partRows.get(opcode)?.canGrow === true;

/** All operations of a multi are checked against the same access rules, so none of them may change the rules. */
export function withoutRules(part: Prepared): Prepared {
  const isChange = typeof part !== 'number' && part.kind !== 'check' && part.kind !== 'error';
  return isChange && part.path === accessPath ? errorCodes.BadArguments : part;
}

/** Opcodes of a multi's operations, in order. Undefined for a malformed multi, which the leader will reject. */
export function multiOpcodes(body: JuteReader, multi: number): readonly number[] | undefined {
  try {
    return findParts(body, multi).opcodes;
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    return undefined;
  }
}

/** True for the operations that can create an ephemeral node. */
const isPlainCreate = (opcode: number): boolean =>
  opcode === opcodes.create || opcode === opcodes.create2 || opcode === opcodes.createIfNotExists;

function multiCreatesEphemeral(body: JuteReader, multi: number): boolean {
  const { starts, opcodes: asked } = findParts(body, multi);
  return asked.some((opcode, i) => {
    body.at = starts[i];
    return isPlainCreate(opcode) && createsEphemeral(body);
  });
}

/** `multi` is the opcode of the whole request, which determines the operations that it may contain. */
export function findParts(body: JuteReader, multi = opcodes.multi): MultiParts {
  const parts: MultiParts = { opcodes: [], starts: [] };
  for (;;) {
    const opcode = body.int();
    const isEnd = body.bool();
    body.int();
    if (isEnd) return parts;
    const row = partRows.get(opcode);
    if (row === undefined || (row.needsKeeper === true && multi !== keeperMulti))
      throw new ProtocolError(`operation ${opcode} cannot be part of a multi`);
    parts.starts.push(body.at);
    parts.opcodes.push(row.skip(body, opcode));
  }
}

// A null path, a null ACL or unknown create flags fail the whole multi, not just the one operation.

function skipPath(body: JuteReader): void {
  if (body.skipField() < 0) throw new ProtocolError('an operation in the multi has no path');
}

function skipPathVersion(body: JuteReader, opcode: number): number {
  skipPath(body);
  body.int();
  return opcode;
}

function skipCheckStat(body: JuteReader, opcode: number): number {
  skipPathVersion(body, opcode);
  records.statRecord.read(body);
  return opcode;
}

function skipSetData(body: JuteReader, opcode: number): number {
  skipPath(body);
  body.skipField();
  body.int();
  return opcode;
}

/** Skips the fields common to all creates. */
function skipNode(body: JuteReader): { readonly flags: number; readonly hasAcl: boolean } {
  skipPath(body);
  body.skipField();
  const entries = body.count();
  for (let left = entries; left > 0; left--) {
    body.int();
    body.skipField();
    body.skipField();
  }
  return { flags: body.int(), hasAcl: entries >= 0 };
}

// Inside a multi, the flags override the opcode, because ZooKeeper rebuilds each create from its flags. Mixed ensembles
// need the same transaction from either leader.

function skipCreate(body: JuteReader, opcode: number): number {
  const { flags, hasAcl } = skipNode(body);
  if (flags < 0 || flags >= createModes.ttl) throw new ProtocolError(`create flags ${flags} cannot be part of a multi`);
  if (!hasAcl) throw new ProtocolError('a create operation in the multi has a null ACL list');
  return flags === createModes.container ? opcodes.createContainer : opcode;
}

function skipCreateTtl(body: JuteReader): number {
  const { flags } = skipNode(body);
  body.longNumber();
  if (flags === createModes.ttl || flags === createModes.sequentialTtl) return opcodes.createTTL;
  return flags === createModes.container ? opcodes.createContainer : opcodes.create;
}

/** True if the write needs a global session. Does not advance `body`. */
export function asksForEphemeral(opcode: number, body: JuteReader): boolean {
  const at = body.at;
  try {
    if (clientOpcode(opcode) === opcodes.multi) return multiCreatesEphemeral(body, opcode);
    return isPlainCreate(opcode) && createsEphemeral(body);
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    return false; // the prepare stage reports the malformed request
  } finally {
    body.at = at;
  }
}
