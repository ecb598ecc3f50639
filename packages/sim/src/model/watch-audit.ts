// Checks the watch events of a connection: each arrives exactly once, in order, and before any reply that shows the
// change.

import { errorCodes, eventTypes } from '@corral/protocol';
import { hex } from '../ghost/ghost.ts';
import { mayUse, parentOf } from './tree-model.ts';
import type { Change, TreeModel } from './tree-model.ts';
import type { WatchLists } from './requests.ts';
import type { Answer, Event, Received } from './model-client.ts';

type Kind = 'data' | 'child' | 'persistent' | 'recursive';

const typeOf = {
  created: eventTypes.nodeCreated,
  deleted: eventTypes.nodeDeleted,
  changed: eventTypes.nodeDataChanged,
  children: eventTypes.nodeChildrenChanged,
} as const;

/** Returns the first violation on this connection, if any. `mark` receives the coverage points. */
export function auditWatches(
  model: TreeModel,
  user: string,
  received: Received,
  mark: (name: string) => void = () => undefined,
): string | undefined {
  const connection = new WatchedConnection(model, user, mark);
  for (const item of received) {
    const problem = item.kind === 'event' ? connection.event(item) : connection.answer(item);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

class WatchedConnection {
  readonly #model: TreeModel;
  readonly #user: string;
  readonly #mark: (name: string) => void;
  readonly #armed: Readonly<Record<Kind, Set<string>>> = {
    data: new Set(),
    child: new Set(),
    persistent: new Set(),
    recursive: new Set(),
  };
  /** Index of the next tree change to match against this connection's watches. */
  #next = 0;
  /** Triggered watch events that the client must receive next, in order. */
  readonly #due: { readonly text: string; readonly zxid: number }[] = [];
  /** Events that setWatches fired immediately, collected until its reply arrives. */
  #atOnce: string[] = [];

  constructor(model: TreeModel, user: string, mark: (name: string) => void) {
    this.#model = model;
    this.#user = user;
    this.#mark = mark;
  }

  event({ type, path, zxid }: Event): string | undefined {
    const found = `${type} ${path}`;
    if (zxid < 0) {
      this.#atOnce.push(found);
      return undefined;
    }
    this.#advance(zxid);
    const isUnordered = this.#model.unordered.has(zxid) && this.#due.at(0)?.zxid === zxid;
    const at = isUnordered ? this.#due.findIndex(({ text }) => text === found) : 0;
    const expected = this.#due.splice(Math.max(at, 0), 1).at(0)?.text;
    return expected === found ? undefined : `event "${found}" at ${hex(zxid)} instead of "${expected ?? 'none'}"`;
  }

  answer({ asked: { question }, zxid, error }: Answer): string | undefined {
    this.#advance(zxid);
    const missed = this.#due.at(0)?.text;
    if (missed !== undefined) return `no event "${missed}" before a reply with zxid ${hex(zxid)}`;
    if (question.kind === 'rewatch') return this.#rewatched(question.since, question.lists, zxid);
    if (question.kind === 'watch' && this.#model.permits(this.#user, 'r', question.path, zxid))
      this.#armed[question.isRecursive ? 'recursive' : 'persistent'].add(question.path);
    else if (
      'watch' in question &&
      question.watch &&
      (error === 0 || (question.kind === 'exists' && error === errorCodes.NoNode))
    )
      this.#armed[question.kind === 'children' ? 'child' : 'data'].add(question.path);
    return undefined;
  }

  #advance(zxid: number): void {
    const { changes } = this.#model;
    for (; this.#next < changes.length && changes[this.#next].zxid <= zxid; this.#next++) {
      const change = changes[this.#next];
      if (this.#fires(change)) this.#due.push({ text: `${typeOf[change.type]} ${change.path}`, zxid: change.zxid });
    }
  }

  /** True if a change sends an event: it is watched and readable. Consumes one-shot watches either way. */
  #fires({ type, path, user, zxid }: Change): boolean {
    const { data, child, persistent } = this.#armed;
    const isLine = type !== 'children';
    const by = {
      persistent: persistent.has(path),
      data: isLine && data.delete(path),
      recursive: isLine && this.#isBelowRecursive(path),
      child: (!isLine || type === 'deleted') && child.delete(path),
    };
    const kinds = Object.entries(by).filter(([, isWatched]) => isWatched);
    for (const [kind] of kinds) this.#mark(`${kind} watch: ${type}`);
    if (kinds.length > 0 && !this.#model.permits(this.#user, 'r', path, zxid)) {
      this.#mark('an access rule withholds an event');
      return false;
    }
    const mayKnow = user === undefined || user === this.#user;
    if (kinds.length > 0 && !mayKnow) this.#mark('an ACL withholds an event');
    return kinds.length > 0 && mayKnow;
  }

  #isBelowRecursive(path: string): boolean {
    const { recursive } = this.#armed;
    for (let at = path; ; at = parentOf(at)) {
      if (recursive.has(at)) return true;
      if (at === '/') return false;
    }
  }

  /** Models setWatches: watches on nodes changed after zxid `since` fire immediately; the rest are re-registered. */
  #rewatched(since: number, lists: WatchLists, zxid: number): string | undefined {
    const expected: string[] = [];
    this.#mark('watches are set again');
    const look = (path: string, kind: 'data' | 'exist' | 'child'): void => {
      const node = this.#model.at(path, zxid);
      const changed = kind === 'child' ? 'children' : kind === 'data' ? 'changed' : 'created';
      const isChanged = node !== undefined && (kind === 'exist' || (kind === 'data' ? node.mzxid : node.pzxid) > since);
      const isDeleted = node === undefined && kind !== 'exist';
      if ((!isDeleted && !isChanged) || !this.#model.permits(this.#user, 'r', path, zxid))
        return void this.#armed[kind === 'child' ? 'child' : 'data'].add(path);
      if (!isDeleted && !mayUse(node!, this.#user)) return;
      const type = isDeleted ? 'deleted' : changed;
      this.#mark(`setWatches fires: ${type}`);
      expected.push(`${typeOf[type]} ${path}`);
    };
    for (const path of lists.data) look(path, 'data');
    for (const path of lists.exist) look(path, 'exist');
    for (const path of lists.child) look(path, 'child');
    for (const path of lists.persistent) this.#armed.persistent.add(path);
    for (const path of lists.recursive) this.#armed.recursive.add(path);
    const found = this.#atOnce.splice(0);
    if (found.join() === expected.join()) return undefined;
    return `setWatches at ${hex(zxid)} fired [${found.join(', ')}] instead of [${expected.join(', ')}]`;
  }
}
