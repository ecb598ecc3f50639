// The leader refuses a write whose net growth would take the tree above `treeBytesMax`. Above the limit lies a reserve
// for small writes that add no persistent node, so that locks, registrations and queue consumers keep working.

import { errorCodes, opcodes, systemPaths } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { invariant } from '../../base/invariant.ts';
import type { CreateTxn, Txn } from '../../log/txn.ts';
import type { Context } from '../context/context.ts';
import { sizeOfNode } from '../context/pending-size.ts';
import { canGrow, failedAt } from './prepare-multi.ts';

/** The largest net growth of a write that may use the reserve. */
const smallBytesMax = 8 << 10;
/** A session may hold this part of the reserve that is still free, so even many leaking sessions leave some. */
const sessionShare = 1 / 16;
/** Local sessions share one account, because the leader does not learn of their end. */
const localSessions = 0n;

const reserveOf = (limit: number): number => Math.min(Math.max(limit / 16, 256 << 10), 16 << 20);

/** A session's use of the reserve. */
interface ReserveUse {
  /** Its net growth, but never negative. */
  bytes: number;
  /** The sizes of the nodes that it has created, by path. */
  readonly nodes: Map<string, number>;
}

const partsOf = (txn: Txn): readonly Txn[] => (txn.kind === 'multi' ? txn.parts : [txn]);

/** Nodes below /zookeeper are exempt: an operator may need a quota or access rules to stop the leak. */
const isPersistent = ({ ephemeral, code, path }: CreateTxn): boolean =>
  !ephemeral && code !== opcodes.createContainer && !path.startsWith(`${systemPaths.zookeeper}/`);

/** False for a move, as of a queue's item to the dead letters. */
function addsPersistentNode(txn: Txn): boolean {
  let added = 0;
  for (const part of partsOf(txn)) {
    if (part.kind === 'delete') added--;
    else if (part.kind === 'create' && isPersistent(part)) added++;
  }
  return added > 0;
}

export class TreeLimit {
  readonly #ctx: Context;
  readonly #accounts = new Map<bigint, ReserveUse>();
  readonly #creators = new Map<string, ReserveUse>();
  #limit = 0;
  /** The start of the reserve: at the limit, or on top of a tree that was too large when the limit took effect. */
  #reserveFrom = 0;

  constructor(ctx: Context) {
    this.#ctx = ctx;
  }

  /**
   * Returns the transaction to propose for the current request: `txn`, or its refusal. A multi counts as a whole, but
   * clients expect one of its `parts` to fail, so the first that can grow the tree does.
   */
  check(session: SessionId, txn: Txn, parts?: readonly number[]): Txn {
    if (this.#admits(session, txn)) return txn;
    this.#ctx.outstanding.rollBack();
    this.#ctx.stats.growthRefused++;
    // Many clients hang or crash on a code that they do not know, such as QuotaExceeded.
    const code = errorCodes.BadArguments;
    return parts === undefined ? { kind: 'error', code } : failedAt(parts, parts.findIndex(canGrow), code).txn;
  }

  #admits(session: SessionId, txn: Txn): boolean {
    const { options, outstanding, sessions } = this.#ctx;
    const { before, growth } = outstanding.treeSize;
    const limit = options.treeBytesMax || Infinity;
    if (limit !== this.#limit) this.#reserveFrom = before > limit + reserveOf(limit) ? before : limit;
    this.#limit = limit;
    this.#reserveFrom = Math.max(limit, Math.min(this.#reserveFrom, before));
    if (before <= limit && this.#accounts.size > 0) this.#closeAccounts();
    if (before + growth <= limit) return true;

    const id = sessions.get(session) === undefined ? localSessions : session;
    const account = this.#accounts.get(id) ?? { bytes: 0, nodes: new Map<string, number>() };
    if (growth > 0) {
      const free = this.#reserveFrom + reserveOf(limit) - before;
      if (growth > smallBytesMax || addsPersistentNode(txn) || account.bytes + growth > free * sessionShare)
        return false;
      this.#accounts.set(id, account);
    }
    this.#charge(account, txn, growth);
    return true;
  }

  #charge(account: ReserveUse, txn: Txn, growth: number): void {
    account.bytes = Math.max(0, account.bytes + growth);
    for (const part of partsOf(txn)) {
      if (part.kind === 'delete') this.deleted(part.path, account);
      if (part.kind !== 'create' || growth <= 0) continue;
      account.nodes.set(part.path, sizeOfNode(part.path, part.data?.length ?? 0));
      this.#creators.set(part.path, account);
    }
  }

  /** Refunds a node to its creator. Otherwise the containers of released locks would use up a session's share. */
  deleted(path: string, by?: ReserveUse): void {
    const creator = this.#creators.get(path);
    if (creator === undefined) return;
    const bytes = creator.nodes.get(path);
    invariant(bytes !== undefined, 'a node in the reserve is in the account of its creator');
    if (creator !== by) creator.bytes = Math.max(0, creator.bytes - bytes);
    creator.nodes.delete(path);
    this.#creators.delete(path);
  }

  closeAccount(session: bigint): void {
    for (const path of this.#accounts.get(session)?.nodes.keys() ?? []) this.#creators.delete(path);
    this.#accounts.delete(session);
  }

  #closeAccounts(): void {
    for (const session of this.#accounts.keys()) this.closeAccount(session);
    invariant(this.#creators.size === 0, 'every node in the reserve belongs to an account');
  }
}
