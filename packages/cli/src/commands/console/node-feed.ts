// The topic `tree`. It uses one-time watches: every release can remove them, and a busy node triggers them only once
// per read. The changes are derived from the Stat, because events have no zxid before ZooKeeper 3.9.

import { fullPath } from '@corral/admin';
import type { Feed } from '@corral/admin';
import type { EventData } from '@corral/api';
import type { Stat } from '@corral/client';
import { formatZxid } from '@corral/protocol';
import { hasCode } from '../../lib/exit-codes.ts';
import { ifExists } from '../../nodes/walk.ts';
import type { Link } from './link.ts';

type Change = EventData<'tree'>['changes'][number];
type Seen = Stat | null | 'closed' | 'offline';

/** Setting a child watch fetches the whole list, so the Stat of a node with more children is polled. */
const watchedChildrenMax = 1000;
const restMs = { watched: 1000, polled: 3000 };

export class NodeFeed implements Feed<'tree'> {
  readonly #link: Link;
  readonly #path: string;
  readonly #closed = new AbortController();
  readonly #onEvent = (): void => void (this.#watchedIn = undefined);
  #seen: Seen = 'offline';
  #reported: Seen = 'offline';
  /** The generation of the link in which the watches are set. */
  #watchedIn: number | undefined;
  #dueAt = 0;
  #isOversized = false;
  /** The zxid of the subscription, until the first poll. */
  #openedAt = 0;

  private constructor(link: Link, path: string) {
    this.#link = link;
    this.#path = path;
  }

  static async open(link: Link, path: string): Promise<NodeFeed> {
    const feed = new NodeFeed(link, path);
    await feed.#refresh();
    feed.#reported = feed.#seen;
    feed.#openedAt = link.lastZxid;
    return feed;
  }

  /** Reports the last completed read, so that a slow server does not hold up the stream. */
  poll(after: number): EventData<'tree'> | 'lost' | undefined {
    const [before, now, isResumed] = [this.#reported, this.#seen, after < this.#openedAt];
    [this.#reported, this.#openedAt] = [now, 0];
    if (isResumed) return now === null || typeof now === 'string' ? 'lost' : this.#changesAfter(after, now);
    // Keep the session from closing as idle.
    this.#link.client().catch(() => undefined);
    if (this.#watchedIn !== this.#link.generation && performance.now() >= this.#dueAt) void this.#refresh();
    if (now === before || now === 'offline') return undefined;
    if (typeof now === 'string' || typeof before === 'string') return 'lost';
    if (now === null) return this.#event([['deleted', this.#link.lastZxid]]);
    return this.#changesAfter(before === null ? -1 : Math.max(Number(before.mzxid), Number(before.pzxid)), now);
  }

  async #refresh(): Promise<void> {
    const [link, options] = [this.#link, { watch: this.#onEvent, signal: this.#closed.signal }];
    const path = fullPath(link.chroot, this.#path);
    let isPolled: boolean;
    this.#dueAt = Infinity;
    try {
      const client = await link.client();
      this.#watchedIn = link.generation;
      const stat = await client.exists(path, options);
      isPolled = stat !== null && (stat.numChildren > watchedChildrenMax || this.#isOversized);
      this.#seen = stat === null || isPolled ? stat : ((await ifExists(client.children(path, options)))?.stat ?? null);
    } catch (error) {
      // The page's own reads report the error.
      [this.#seen, isPolled] = [hasCode(error, 'NoAuth') ? 'closed' : 'offline', true];
      this.#isOversized ||= hasCode(error, 'TooLarge');
    }
    if (isPolled) this.#watchedIn = undefined;
    this.#dueAt = performance.now() + (isPolled ? restMs.polled : restMs.watched);
  }

  #changesAfter(after: number, stat: Stat): EventData<'tree'> | undefined {
    const created = Number(stat.czxid);
    const all = [
      ['created', created],
      ['dataChanged', Number(stat.mzxid)],
      ['childrenChanged', Number(stat.pzxid)],
    ] as const;
    const changes = all.filter(([type, zxid]) => zxid > after && (type === 'created' || zxid > created));
    return changes.length === 0 ? undefined : this.#event(changes.sort((a, b) => a[1] - b[1]));
  }

  #event(changes: readonly (readonly [Change['type'], number])[]): EventData<'tree'> {
    const path = this.#path;
    return { path, changes: changes.map(([type, zxid]) => ({ type, path, zxid: formatZxid(zxid) })) };
  }

  close(): void {
    this.#closed.abort();
  }
}
