// A cache of child lists. The client protocol has no paging, so without it every page would fetch the whole list.

import { fullPath } from '@corral/admin';
import { ProblemError } from '@corral/api';
import { byteText } from '@corral/protocol';
import type { Stat } from '@corral/protocol';
import { unthrottled } from '../../transfer/throttle.ts';
import { replyBytesMax } from './link.ts';
import { costOf } from './rate-limit.ts';
import { isProblem } from './requests.ts';
import type { Requests } from './requests.ts';

/** Limits one list, and all cached lists together. */
export const namesMax = 1_200_000;
const listsMax = 128;
/** A longer list is not fetched again at every change, but after 1 s for this many children. */
const namesPerSecond = 10_000;

interface Entry {
  readonly stat: Stat;
  readonly names: Promise<readonly string[]>;
  readonly fetchedAt: number;
  readonly writes: number;
  isOversized?: boolean;
}

const oversized = (path: string, { numChildren }: Stat): ProblemError =>
  new ProblemError(
    'TooLarge',
    `${path} has ${numChildren} children, and their list exceeds the limit of ${byteText(replyBytesMax)} or ${namesMax} names; open a child by its path, or use corral ls`,
    { path },
  );

export class ChildLists {
  readonly #requests: Requests;
  /** Least recently used first. */
  readonly #entries = new Map<string, Entry>();

  constructor(requests: Requests) {
    this.#requests = requests;
  }

  /** The names below a node with this Stat, unsorted. The array stays the same while it is cached. */
  async of(path: string, stat: Stat, signal: AbortSignal): Promise<readonly string[]> {
    if (stat.numChildren > namesMax) throw oversized(path, stat);
    if (this.#cached(path, stat) === undefined)
      await this.#requests.rate.take(costOf({ children: stat.numChildren }), signal);
    const entry = this.#cached(path, stat) ?? this.#fetch(path, stat);
    this.#keep(path, entry);
    try {
      return await entry.names;
    } catch (error) {
      const problem = this.#requests.link.problemOf(error, path);
      entry.isOversized = isProblem(problem, 'TooLarge');
      if (entry.isOversized) throw oversized(path, stat);
      this.#entries.delete(path);
      throw problem;
    }
  }

  #cached(path: string, now: Stat): Entry | undefined {
    const entry = this.#entries.get(path);
    if (entry?.stat.czxid !== now.czxid || entry.stat.aversion !== now.aversion) return undefined;
    const { stat, fetchedAt, writes, isOversized } = entry;
    if (stat.pzxid === now.pzxid && stat.cversion === now.cversion) return entry;
    if (isOversized === true && now.numChildren >= stat.numChildren) return entry;
    const keptMs = Math.floor(now.numChildren / namesPerSecond) * 1000;
    return writes === this.#requests.writes && performance.now() - fetchedAt < keptMs ? entry : undefined;
  }

  #fetch(path: string, stat: Stat): Entry {
    const { link, writes } = this.#requests;
    const names = link.client().then(async (client) => {
      const task = { client, call: { timeout: link.timeout } };
      return (await unthrottled(task, () => client.children(fullPath(link.chroot, path)))).children;
    });
    return { stat, names, writes, fetchedAt: performance.now() };
  }

  #keep(path: string, entry: Entry): void {
    this.#entries.delete(path);
    let names = entry.stat.numChildren;
    for (const { stat } of this.#entries.values()) names += stat.numChildren;
    for (const [oldest, { stat }] of this.#entries) {
      if (names <= namesMax && this.#entries.size < listsMax) break;
      this.#entries.delete(oldest);
      names -= stat.numChildren;
    }
    this.#entries.set(path, entry);
  }
}
