// Builds the ACL timelines of one caller and subtree, and shares them between the pages of a search and between streams.

import { LastAcls, observed } from '@corral/history';
import type { Archive } from '@corral/history';
import { Turns } from '@corral/platform';
import { perms } from '@corral/protocol';
import type { Acl } from '@corral/protocol';
import type { Span } from '@corral/storage';
import type { Call } from '../context/call.ts';
import { AclTimeline } from './acl-timeline.ts';
import { localArchiveOf } from './replays.ts';

const cached = { callers: 8, timelines: 2 };

/** By data tree: a server replaces its tree when it truncates its log. */
const caches = new WeakMap<object, Map<string, AclTimelines>>();

/** A load keeps the id of every ACL that denies its caller, so the callers of a process take turns. */
const loads = new Turns();

export class AclTimelines {
  readonly #top: string;
  readonly #allows: (acl: readonly Acl[]) => boolean;
  readonly #reads = new Turns();
  #recent: AclTimeline[] = [];
  #lastAcls: LastAcls | undefined;

  private constructor(top: string, allows: (acl: readonly Acl[]) => boolean) {
    this.#top = top;
    this.#allows = allows;
  }

  static of({ host, caller: { identities } }: Call, top: string): AclTimelines {
    const { tree, permissions } = host.engine.inspect();
    const cache = caches.get(tree) ?? new Map<string, AclTimelines>();
    const key = JSON.stringify([top, identities]);
    const found = cache.get(key) ?? new AclTimelines(top, (acl) => permissions.allows(acl, perms.read, identities));
    cache.delete(key);
    if (cache.size === cached.callers) cache.delete(cache.keys().next().value!);
    caches.set(tree, cache.set(key, found));
    return found;
  }

  /** Timelines that together cover a gapless range of the log. */
  covering({ after, upTo }: Span, call: Call): Promise<AclTimeline[]> {
    return this.#inTurn(call, async (archive) => {
      const found: AclTimeline[] = [];
      for (let at = after; at < upTo;) {
        const timeline = (await this.#fromSnapshot(archive, at, upTo)) ?? (await this.#fromLog(archive, at, upTo));
        if (timeline.upTo <= at) break;
        this.#recent = [...new Set([timeline, ...this.#recent])].slice(0, cached.timelines);
        found.push(timeline);
        at = timeline.upTo;
      }
      return found;
    });
  }

  lastAcls(span: Span, call: Call): Promise<LastAcls> {
    return this.#inTurn(call, async (archive) => {
      if (this.#lastAcls === undefined || this.#lastAcls.span.upTo < span.after)
        this.#lastAcls = new LastAcls(this.#top, this.#allows, span.after);
      await this.#lastAcls.extend(archive, span);
      return this.#lastAcls;
    });
  }

  #inTurn<T>(call: Call, read: (archive: Archive) => Promise<T>): Promise<T> {
    return this.#reads.run(async () =>
      read(observed(await localArchiveOf(call, 'undated'), () => call.signal.throwIfAborted())),
    );
  }

  async #fromSnapshot(archive: Archive, after: number, upTo: number): Promise<AclTimeline | undefined> {
    const snapshots = archive.snapshots.filter(({ zxid }) => zxid <= after).reverse();
    const newest = snapshots.at(0)?.zxid ?? Infinity;
    let timeline = this.#recent.find(
      (one) => one.hasSnapshot && one.after <= after && (one.isFull ? one.after : one.upTo) >= newest,
    );
    for (const snapshot of snapshots) {
      if (timeline !== undefined) break;
      const loading = new AclTimeline(this.#top, this.#allows, snapshot.zxid);
      if ((await loads.run(() => loading.load(snapshot))) && loading.after <= after) timeline = loading;
    }
    if (timeline === undefined) return undefined;
    await timeline.extend(archive, upTo);
    if (timeline.upTo > after) return timeline;
    // A gap has stopped it. Keeping it saves loading its snapshot again.
    this.#recent = [...new Set([timeline, ...this.#recent])];
    return undefined;
  }

  /** For a log that no snapshot leads to. Ends at the next snapshot. */
  async #fromLog(archive: Archive, after: number, upTo: number): Promise<AclTimeline> {
    const end = Math.min(upTo, archive.snapshots.find(({ zxid }) => zxid > after)?.zxid ?? upTo);
    const earlier = this.#recent.find((one) => !one.hasSnapshot && one.after <= after);
    await earlier?.extend(archive, end);
    if (earlier !== undefined && earlier.upTo > after) return earlier;
    const timeline = new AclTimeline(this.#top, this.#allows, after);
    await timeline.extend(archive, end);
    return timeline;
  }
}
