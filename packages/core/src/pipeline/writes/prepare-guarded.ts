// Prepares an operation of a multi that has guards (protocol/src/client/multi-guards.ts).

import { errorCodes, opcodes, parentPath, perms } from '@corral/protocol';
import type { JuteReader, MultiGuard } from '@corral/protocol';
import type { Context } from '../context/context.ts';
import type { PendingNode } from '../context/outstanding.ts';
import { counterMax } from '../../tree/tree-digest.ts';
import { prepareSingle } from './prepare.ts';
import type { Prepared, Requester } from './prepare.ts';

/** After an error code, the caller must roll back. */
export function prepareGuarded(
  ctx: Context,
  by: Requester,
  opcode: number,
  body: JuteReader,
  { czxid, sequence }: MultiGuard,
): Prepared {
  const isDelete = opcode === opcodes.delete;
  const isCreate = !isDelete && opcode !== opcodes.setData && opcode !== opcodes.check;
  // This error needs no permission, so clients also use it to find out whether the leader reads guards.
  if (sequence >= 0 && (isCreate ? sequence === counterMax : !isDelete)) return errorCodes.BadArguments;
  const { at } = body;
  const path = isCreate ? parentPath(body.text()!) : body.text()!;
  body.at = at;
  const node = ctx.outstanding.get(path);
  if (node === undefined) return prepareSingle(ctx, by, opcode, body);
  if (isCreate && sequence >= 0) {
    if (!mayRaise(ctx, by, path, node)) return errorCodes.NoAuth;
    // A negative counter has wrapped, so it is the higher one.
    if (sequence > node.cversion >>> 0) ctx.outstanding.setChildren(path, node, node.children, sequence);
  }
  // The operation's own errors come first, so that a guard reveals nothing to a client without permission.
  const prepared = prepareSingle(ctx, by, opcode, body);
  if (typeof prepared === 'number') return prepared;
  if (czxid >= 0 && czxid !== (node.createdBy?.zxid ?? ctx.tree.czxid(node.index))) return errorCodes.BadVersion;
  return isDelete && sequence >= 0 && node.cversion > sequence ? errorCodes.BadVersion : prepared;
}

/** A counter never comes down again, so the create permission is not enough to use up another client's numbers. */
const mayRaise = (ctx: Context, { identities }: Requester, path: string, node: PendingNode): boolean =>
  ctx.outstanding.isNew(node) ||
  (ctx.access.mayWrite(identities, path, perms.admin) && ctx.permissions.allows(node.acl, perms.admin, identities));
