// The topics `tree` and `subtree`. They use persistent watches of the caller's session, so the core enforces ACLs.

import { ProblemError } from '@corral/api';
import type { EventData } from '@corral/api';
import { addWatchModes, eventTypes, formatZxid, watcherTypes } from '@corral/protocol';
import type { Call } from '../context/call.ts';
import type { Change } from '../session/change-log.ts';
import type { Session } from '../session/session.ts';
import { TreeReader } from '../tree/reader.ts';
import type { Feed } from '../context/feed.ts';

type Mode = keyof typeof addWatchModes;

export const watchLimits = {
  /** Time a watch is kept after its last event stream closes, so that a reconnecting client can resume. */
  lingerMs: 10_000,
  perSessionMax: 1000,
} as const;

const typeNames = ['created', 'deleted', 'dataChanged', 'childrenChanged'] as const;

/** One watch of a session, shared by the streams that have its topic. */
class Watch {
  readonly #session: Session;
  readonly #path: string;
  readonly #mode: Mode;
  readonly #removed: () => void;
  #registration: { readonly connection: object | undefined; readonly zxid: number } | undefined;
  #registering: Promise<void> | undefined;
  #linger: NodeJS.Timeout | undefined;
  readers = 0;

  constructor(session: Session, path: string, mode: Mode, removed: () => void) {
    this.#session = session;
    this.#path = path;
    this.#mode = mode;
    this.#removed = removed;
  }

  /** The zxid after which all events of this watch were recorded. Infinity while the watch is not set. */
  get completeAfter(): number {
    const { connection, changes } = this.#session;
    if (connection === undefined || this.#registration?.connection !== connection) return Infinity;
    return Math.max(this.#registration.zxid, changes.droppedUpTo);
  }

  /** Sets the watch unless it is already set. Call again after a reconnect: watches belong to the connection. */
  async register(): Promise<void> {
    if (this.completeAfter < Infinity) return;
    this.#registering ??= this.#session
      .call('addWatch', { path: this.#path, mode: addWatchModes[this.#mode] })
      .then(({ zxid }) => void (this.#registration = { connection: this.#session.connection, zxid }))
      .finally(() => (this.#registering = undefined));
    await this.#registering;
  }

  hold(): void {
    clearTimeout(this.#linger);
    this.readers++;
    this.#session.changes.readers++;
  }

  release(): void {
    this.#session.changes.readers--;
    if (--this.readers === 0) this.#linger = setTimeout(() => this.remove(), watchLimits.lingerMs).unref();
  }

  remove(): void {
    clearTimeout(this.#linger);
    this.#removed();
    if (this.completeAfter === Infinity) return;
    this.#session.call('removeWatches', { path: this.#path, type: watcherTypes[this.#mode] }).catch(() => undefined);
  }
}

const watchesBySession = new WeakMap<Session, Map<string, Watch>>();

function watchOf(session: Session, path: string, mode: Mode): Watch {
  const watches = watchesBySession.get(session) ?? new Map<string, Watch>();
  watchesBySession.set(session, watches);
  const key = `${mode}${path}`;
  const known = watches.get(key);
  if (known !== undefined) return known;
  if (watches.size >= watchLimits.perSessionMax) {
    const unread = [...watches.values()].find(({ readers }) => readers === 0);
    if (unread === undefined)
      throw new ProblemError(
        'TooManyRequests',
        `this caller watches too many paths; the limit is ${watchLimits.perSessionMax}`,
      );
    unread.remove();
  }
  const watch = new Watch(session, path, mode, () => watches.delete(key));
  watches.set(key, watch);
  return watch;
}

export async function watchFeed(path: string, mode: Mode, call: Call): Promise<Feed<'tree' | 'subtree'>> {
  const { session, facts } = call;
  const watch = watchOf(session, path, mode);
  watch.hold();
  try {
    // Without a leader, accept the subscription anyway: a later poll registers the watch.
    if (facts.serving().serving) await watch.register();
  } catch (error) {
    if ((error as ProblemError).problem?.status !== 503) {
      watch.release();
      throw error;
    }
  }
  const below = path === '/' ? path : `${path}/`;
  const isWanted = (change: Change): boolean =>
    mode === 'persistent'
      ? change.path === path
      : change.type !== eventTypes.nodeChildrenChanged && (change.path === path || change.path.startsWith(below));
  const changesOf = (after: number, upTo: number): Change[] | undefined => {
    if (after >= watch.completeAfter) return session.changes.between(after, upTo, isWanted);
    return mode === 'persistent' && watch.completeAfter < Infinity ? changesByStat(path, after, call) : undefined;
  };
  return {
    poll(after, upTo) {
      watch.register().catch(() => undefined); // the next poll tries again
      const changes = after === upTo ? [] : changesOf(after, upTo);
      if (changes === undefined) return 'lost';
      return changes.length === 0 ? undefined : { path, changes: changes.map(changeJson) };
    },
    close: () => watch.release(),
  };
}

const changeJson = ({ type, path, zxid }: Change): EventData<'tree'>['changes'][number] => ({
  type: typeNames[type - 1],
  path,
  zxid: formatZxid(zxid),
});

/** Reconstructs missed changes from the Stat, which works on any server. Undefined if the node is missing or unreadable. */
function changesByStat(path: string, after: number, call: Call): Change[] | undefined {
  const reader = new TreeReader(call);
  const { tree } = reader;
  const node = tree.find(path);
  if (node < 0 || !reader.mayRead(node)) return undefined;
  const created = tree.czxid(node);
  const later = [
    { type: eventTypes.nodeDataChanged, path, zxid: tree.mzxid(node) },
    { type: eventTypes.nodeChildrenChanged, path, zxid: tree.pzxid(node) },
  ].filter(({ zxid }) => zxid > created);
  const all = [{ type: eventTypes.nodeCreated, path, zxid: created }, ...later];
  return all.filter(({ zxid }) => zxid > after).sort((a, b) => a.zxid - b.zxid);
}
