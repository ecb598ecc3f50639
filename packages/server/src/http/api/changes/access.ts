// Decides which changes one reader of the change stream may see. The log does not record the ACL that a node had at a
// write, so a permission is proven from the current tree or from earlier changes in the stream. Otherwise it is `unknown`,
// and the reader is told so.

import { RestoredState } from '@corral/core';
import type { EngineView } from '@corral/core';
import { parentPath, perms } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import { isAdministrator } from '../../../status/authorization.ts';
import type { Call } from '../context/call.ts';
import { Visibility } from '../operations/visibility.ts';
import type { NodeChange } from './events.ts';

type Verdict = 'allowed' | 'denied' | 'unknown';

/** Limit on the total length of the paths whose ACL a stream remembers. */
const trackedCharactersMax = 1 << 20;
/** Added to the length of each path whose ACL is remembered, so that the limit also bounds many short paths. */
const overhead = 64;

export class ReaderAccess {
  readonly #call: Call;
  readonly #root: string;
  /** Whether the caller could read a node, by its last create or setACL in this stream. */
  readonly #tracked = new Map<string, boolean>();
  #trackedCharacters = 0;
  #view!: EngineView;
  #visibility!: Visibility;
  /** True if the caller may download the raw log, and no ACL since the loaded snapshot has denied it. */
  #isTrusted = false;

  constructor(call: Call, root: string) {
    this.#call = call;
    this.#root = root;
  }

  /** Reloads the caller's permissions after each read of the log. False if the stream's root node is now unreadable. */
  refresh(): boolean {
    const { host, caller, facts } = this.#call;
    this.#view = host.engine.inspect();
    this.#visibility = new Visibility(host, caller.identities);
    this.#isTrusted =
      facts.config.adminSnapshotEnabled &&
      this.#visibility.periodOf(Number.MAX_SAFE_INTEGER) === 'open' &&
      isAdministrator(this.#view, caller.identities, caller.isLocal);
    return caller.can().read && !this.#isDeniedNow(this.#root, this.#view.tree.find(this.#root));
  }

  /** True if nothing after `zxid` is hidden. The caller then need not call `judge`. */
  seesAllAfter(zxid: number): boolean {
    const seesAll = this.#visibility.periodOf(zxid + 1) === 'open' && !this.#view.access.guardsReads;
    if (seesAll) this.#forget();
    return seesAll;
  }

  /** How much of a change the reader sees. Call it for every change below the root, in order. */
  judge(change: NodeChange, zxid: number): 'all' | 'path' | 'denied' | 'unknown' {
    const { path } = change;
    if (change.kind === 'create' || change.kind === 'setAcl') this.#track(path, change.acl);
    const own = this.#couldRead(path, zxid);
    if (change.kind === 'delete') this.#untrack(path);
    if (path === this.#root) {
      if (own === 'allowed') return 'all';
      return path === '/' || this.#couldRead(parentPath(path), zxid) === 'allowed' ? 'path' : own;
    }
    const listed = this.#couldFind(path, zxid);
    return listed !== 'allowed' ? listed : own === 'allowed' ? 'all' : 'path';
  }

  /** Whether the reader could have found a node by listing children, from the root of the stream down. */
  #couldFind(path: string, zxid: number): Verdict {
    let verdict: Verdict = 'allowed';
    for (let ancestor = path; ancestor !== this.#root;) {
      ancestor = parentPath(ancestor);
      const found = this.#couldRead(ancestor, zxid);
      if (found === 'denied') return found;
      if (found === 'unknown') verdict = found;
    }
    return verdict;
  }

  #couldRead(path: string, zxid: number): Verdict {
    const { tree, state } = this.#view;
    const node = tree.find(path);
    const tracked = this.#tracked.get(path);
    if (tracked === false || this.#isDeniedNow(path, node)) return 'denied';
    const period = this.#visibility.periodOf(zxid);
    if (period === 'open' || this.#isTrusted) return 'allowed';
    if (period === 'former') return 'unknown';
    if (tracked === true) return 'allowed';
    if (node < 0 || tree.czxid(node) >= zxid) return 'unknown';
    const unchangedAfter =
      state instanceof RestoredState
        ? Math.max(state.snapshotZxid, state.comparableFrom, tree.lastSetAclZxid)
        : Infinity;
    return tree.aversion(node) <= 0 || zxid > unchangedAfter ? 'allowed' : 'unknown';
  }

  #isDeniedNow(path: string, node: number): boolean {
    const { tree, access } = this.#view;
    return !access.mayRead(this.#call.caller.identities, path) || (node >= 0 && !this.#allows(tree.acl(node)));
  }

  #allows(acl: readonly Acl[]): boolean {
    return this.#view.permissions.allows(acl, perms.read, this.#call.caller.identities);
  }

  #track(path: string, acl: readonly Acl[]): void {
    this.#untrack(path);
    if (this.#trackedCharacters > trackedCharactersMax) this.#forget();
    this.#trackedCharacters += path.length + overhead;
    this.#tracked.set(path, this.#allows(acl));
  }

  #untrack(path: string): void {
    if (this.#tracked.delete(path)) this.#trackedCharacters -= path.length + overhead;
  }

  #forget(): void {
    this.#tracked.clear();
    this.#trackedCharacters = 0;
  }
}
