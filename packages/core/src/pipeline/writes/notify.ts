// Turns state changes into log lines, and into watch events for clients with read permission.

import { eventTypes, perms } from '@corral/protocol';
import type { Acl, Zxid } from '@corral/protocol';
import type { TxnHeader } from '../../log/txn.ts';
import type { StateObserver } from '../../state/state.ts';
import type { Context } from '../context/context.ts';
import { sendEvent } from '../context/reply.ts';

export class WatchNotifier implements StateObserver {
  readonly #ctx: Context;
  /** Number of events fired for the current change. */
  #fired = 0;
  /** Value of `stats.eventBytes` at the last mid-step flush. */
  #sentBytes = 0;

  constructor(ctx: Context) {
    this.#ctx = ctx;
  }

  created(path: string, node: number, header: TxnHeader): void {
    const { watches, tree, host } = this.#ctx;
    host.probe?.changed?.(tree, node, 1, Math.max(0, tree.dataLength(node)), header);
    if (watches.size === 0) return;
    const { zxid } = header;
    watches.fireData(path, this.#deliver(eventTypes.nodeCreated, path, tree.acl(node), zxid));
    this.#report(eventTypes.nodeCreated);
    this.#childrenChanged(tree.parent(node), zxid);
  }

  dataChanged(path: string, node: number, bytes: number, header: TxnHeader): void {
    const { watches, tree, host } = this.#ctx;
    host.probe?.changed?.(tree, node, 0, bytes, header);
    if (watches.size === 0) return;
    const { zxid } = header;
    watches.fireData(path, this.#deliver(eventTypes.nodeDataChanged, path, tree.acl(node), zxid));
    this.#report(eventTypes.nodeDataChanged);
  }

  deleting(node: number, header: TxnHeader): void {
    const { watches, tree, host } = this.#ctx;
    host.probe?.changed?.(tree, node, -1, 0 - Math.max(0, tree.dataLength(node)), header);
    if (watches.size === 0) return;
    const { zxid } = header;
    const path = tree.path(node);
    if (watches.concerns(path))
      watches.fireDeleted(path, this.#deliver(eventTypes.nodeDeleted, path, tree.acl(node), zxid, path));
    this.#report(eventTypes.nodeDeleted);
    this.#childrenChanged(tree.parent(node), zxid, path);
  }

  #childrenChanged(parent: number, zxid: Zxid, deleted?: string): void {
    const { watches, tree } = this.#ctx;
    if (!watches.hasChildWatches) return;
    const path = tree.path(parent);
    watches.fireChildren(path, this.#deliver(eventTypes.nodeChildrenChanged, path, tree.acl(parent), zxid, deleted));
    this.#report(eventTypes.nodeChildrenChanged);
  }

  accessChanged(isEnabled: boolean): void {
    const message = `the access rules have changed, and are ${isEnabled ? 'enforced' : 'NOT enforced'}`;
    this.#ctx.host.note({ kind: 'ensemble', level: 'info', message });
  }

  softQuotaExceeded(path: string): void {
    this.#ctx.host.note({ kind: 'softQuotaExceeded', path });
  }

  #report(type: number): void {
    if (this.#fired > 0) this.#ctx.host.probe?.fired?.(type, this.#fired);
    this.#fired = 0;
  }

  #deliver(type: number, path: string, acl: readonly Acl[], zxid: Zxid, deleted?: string): (id: number) => void {
    return (id) => {
      const connection = this.#ctx.connections.get(id);
      if (connection === undefined || !this.#ctx.permissions.allows(acl, perms.read, connection.identities)) return;
      if (!this.#ctx.access.mayRead(connection.identities, path)) return;
      this.#ctx.stats.events[type - 1]++;
      this.#fired++;
      if (deleted !== undefined) this.#ctx.host.probe?.sessions?.sawDelete?.(id, deleted, zxid);
      sendEvent(this.#ctx, connection, type, path, zxid);
      // One step may apply thousands of changes, each with thousands of watchers. Flushing sends the events, or evicts
      // slow readers, before they fill the memory.
      const { eventBytes } = this.#ctx.stats;
      if (eventBytes - this.#sentBytes < this.#ctx.thresholds.eventBytesMax) return;
      this.#sentBytes = eventBytes;
      this.#ctx.sendNow();
    };
  }
}
