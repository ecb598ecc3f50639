// Prepares Keeper's conditional writes. Each runs the ordinary operation, with its permission and quota checks, and
// reinterprets the result.

import { JuteReader, JuteWriter, createModes, errorCodes, opcodes, records } from '@corral/protocol';
import type { Stat } from '@corral/protocol';
import type { CheckTxn } from '../../log/txn.ts';
import type { Context } from '../context/context.ts';
import type { PendingNode } from '../context/outstanding.ts';
import { prepareSingle } from '../writes/prepare.ts';
import type { Prepared, Requester } from '../writes/prepare.ts';

const { BadArguments, BadVersion, NoNode, NodeExists, NotEmpty } = errorCodes;

export const noChange = (path: string): CheckTxn => ({ kind: 'check', path, version: -1 });

/** `body` is at the start of the operation's record, whose first field is `path`. */
type Preparation = (ctx: Context, by: Requester, body: JuteReader, path: string) => Prepared;

const checkNotExists: Preparation = (ctx, by, body, path) => {
  const result = prepareSingle(ctx, by, opcodes.check, body);
  if (typeof result !== 'number') return NodeExists;
  return result === NoNode || result === BadVersion ? noChange(path) : result;
};

const createIfNotExists: Preparation = (ctx, by, body, path) => {
  const result = prepareSingle(ctx, by, opcodes.create, body);
  if (typeof result === 'number' && result !== NodeExists) return result;
  body.at -= 4; // the flags are the last field
  const flags = body.int();
  if (flags !== createModes.persistent && flags !== createModes.ephemeral) return BadArguments;
  return result === NodeExists ? noChange(path) : result;
};

const tryRemove: Preparation = (ctx, by, body, path) => {
  const result = prepareSingle(ctx, by, opcodes.delete, body);
  return result === NoNode || result === BadVersion || result === NotEmpty ? noChange(path) : result;
};

const checkStat: Preparation = (ctx, by, body, path) => {
  const result = prepareSingle(ctx, by, opcodes.check, body);
  const expected = records.statRecord.read(body);
  if (typeof result === 'number') return result;
  const actual = pendingStat(ctx, ctx.outstanding.get(path)!);
  const fields = Object.keys(expected) as (keyof Stat)[];
  return fields.every((field) => Number(expected[field]) === -1 || expected[field] === actual[field])
    ? result
    : BadVersion;
};

export const conditionalWrites: ReadonlyMap<number, Preparation> = new Map([
  [opcodes.checkNotExists, checkNotExists],
  [opcodes.createIfNotExists, createIfNotExists],
  [opcodes.tryRemove, tryRemove],
  [opcodes.checkStat, checkStat],
]);

const statScratch = new JuteWriter(records.statBytes);

/** The Stat that a node will have after all writes in flight. */
function pendingStat({ tree }: Context, node: PendingNode): Stat {
  const { index, createdBy, writtenBy, childrenBy, version, aversion, dataLength } = node;
  statScratch.clear();
  // A node whose create is in flight is not in the tree yet: start from the root's Stat, and overwrite every field.
  tree.writeStat(Math.max(0, index), statScratch);
  return {
    ...records.statRecord.read(new JuteReader(statScratch.view())),
    ...(createdBy && { czxid: BigInt(createdBy.zxid), ctime: createdBy.time }),
    ...(writtenBy && { mzxid: BigInt(writtenBy.zxid), mtime: writtenBy.time }),
    ...(childrenBy && { pzxid: BigInt(childrenBy.zxid) }),
    version,
    aversion,
    dataLength,
    cversion: (2 * node.cversion - node.children) | 0,
    numChildren: node.children,
    ephemeralOwner: node.owner,
  };
}
