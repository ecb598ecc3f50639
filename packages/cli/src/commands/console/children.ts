// The pages of `GET /tree`. Only the children on a page are read.

import { setImmediate } from 'node:timers/promises';
import {
  checkStart,
  compareNaturally,
  cursorNameMax,
  cursorOf,
  pageCharactersMax,
  partsOfListCursor,
  previewOf,
  sequenceOf,
  statJson,
} from '@corral/admin';
import { ProblemError } from '@corral/api';
import type { Child, RouteOutput, RouteRequest } from '@corral/api';
import { formatZxid, nameContains } from '@corral/protocol';
import { joined } from '../../nodes/walk.ts';
import type { ChildLists } from './child-lists.ts';
import { kindOf } from './requests.ts';
import type { Requests } from './requests.ts';

type Query = RouteRequest<'GET /tree'>['query'];
type Compare = (a: string, b: string) => number;
type Names = readonly string[];

interface Sorted {
  readonly names: Names;
  /** The first sort key in the order `created`; otherwise 0. */
  readonly ageOf: (name: string) => number;
}

interface RecentStat {
  readonly stat: ReturnType<Requests['scanStat']>;
  readonly list: number;
  readonly zxid: number;
  readonly writes: number;
  readonly time: number;
}

/** The order `created` costs a request for each child, unless all are sequential. */
const createdMax = 10_000;
const namesPerTurn = 8192;
/** Several views of one screen ask for the same Stats. */
const recent = { ms: 2000, max: 2000 };

const compareNames: Compare = (a, b) => (a < b ? -1 : Number(a > b));
const compareIn = (order: Query['order']): Compare => (order === 'natural' ? compareNaturally : compareNames);

export class Children {
  readonly #requests: Requests;
  readonly #lists: ChildLists;
  readonly #sorted = new WeakMap<Names, Map<Query['order'], Promise<Sorted>>>();
  readonly #stats = new Map<string, RecentStat>();

  constructor(requests: Requests, lists: ChildLists) {
    this.#requests = requests;
    this.#lists = lists;
  }

  async page(query: Query, signal: AbortSignal): Promise<RouteOutput<'GET /tree'>> {
    const { path, filter, order, limit } = query;
    checkStart(query);
    const stat = await this.#requests.stat(path);
    const { names: all, ageOf } = await this.#sort(await this.#lists.of(path, stat, signal), query, signal);
    const names = filter === undefined ? all : all.filter((name) => nameContains(name, filter));
    const offset = startOf(query, { names, ageOf });
    let [end, characters] = [offset, 0];
    while (end < Math.min(names.length, offset + limit) && characters < pageCharactersMax)
      characters += names[end++].length;
    const read = (name: string) => this.#child(query, name, Number(stat.pzxid), signal);
    const children = (await this.#requests.rate.map(names.slice(offset, end), read)).flat();
    const last = names[end - 1];
    const next = end < names.length ? cursorOf([order, end - 1, ageOf(last), last.slice(0, cursorNameMax)]) : null;
    const zxid = formatZxid(this.#requests.link.lastZxid);
    return { path, stat: statJson(stat), children, offset, total: names.length, next, zxid };
  }

  async #sort(names: Names, { path, order }: Query, signal: AbortSignal): Promise<Sorted> {
    const known = this.#sorted.get(names) ?? new Map<Query['order'], Promise<Sorted>>();
    this.#sorted.set(names, known);
    if (!known.has(order)) {
      const ageOf = order === 'created' ? await this.#ages(path, names, signal) : () => 0;
      const compare = compareIn(order);
      const sorting = sortInTurns(names, (a, b) => ageOf(a) - ageOf(b) || compare(a, b));
      known.set(
        order,
        sorting.then((sorted) => ({ names: sorted, ageOf })),
      );
    }
    return known.get(order)!;
  }

  async #ages(path: string, names: Names, signal: AbortSignal): Promise<Sorted['ageOf']> {
    if (names.every((name) => sequenceOf(name) >= 0)) return sequenceOf;
    if (names.length > createdMax)
      throw new ProblemError('TooLarge', `order=created reads every child, and ${path} has over ${createdMax}`, {
        path,
      });
    const czxids = new Map<string, number>();
    await this.#requests.rate.map(names, async (name) => {
      const stat = await this.#requests.scanStat(joined(path, name), signal);
      if (typeof stat !== 'string') czxids.set(name, Number(stat.czxid));
    });
    return (name) => czxids.get(name) ?? Number.MAX_SAFE_INTEGER;
  }

  /** Empty if the child has been deleted. */
  async #child({ path: parent, include }: Query, name: string, list: number, signal: AbortSignal): Promise<Child[]> {
    if (include === 'name') return [{ name }];
    signal.throwIfAborted();
    const path = joined(parent, name);
    const stat = await this.#recentStat(path, list);
    if (typeof stat === 'string') return stat === 'closed' ? [{ name }] : [];
    if (include === 'stat') return [{ name, stat: statJson(stat), kind: kindOf(stat) }];
    const node = await this.#requests.scanData(path, stat, signal);
    if (typeof node === 'string') return node === 'closed' ? [{ name }] : [];
    return [{ name, stat: statJson(node.stat), kind: kindOf(node.stat), content: previewOf(node.data, false) }];
  }

  /** `list` is the parent's pzxid. */
  #recentStat(path: string, list: number): RecentStat['stat'] {
    const [{ link, writes }, known, time] = [this.#requests, this.#stats.get(path), performance.now()];
    if (
      known?.list === list &&
      known.writes === writes &&
      (known.zxid === link.lastZxid || time - known.time < recent.ms)
    )
      return known.stat;
    if (this.#stats.size >= recent.max) this.#stats.clear();
    const stat = this.#requests.scanStat(path);
    this.#stats.set(path, { stat, list, writes, time, zxid: link.lastZxid });
    stat.catch(() => this.#stats.delete(path));
    return stat;
  }
}

function startOf({ cursor, offset = 0, from, order }: Query, { names, ageOf }: Sorted): number {
  const compare = compareIn(order);
  if (from !== undefined) return firstPosition(names, (name) => compare(name, from) >= 0);
  if (cursor === undefined) return Math.min(offset, names.length);
  const [position, age, start] = partsOfListCursor(cursor, order);
  const last = start.length === cursorNameMax && names.at(position)?.startsWith(start) ? names[position] : start;
  return firstPosition(names, (name) => (ageOf(name) - age || compare(name, last)) > 0);
}

function firstPosition(names: Names, isAfter: (name: string) => boolean): number {
  let [low, high] = [0, names.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isAfter(names[middle])) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** A merge sort that yields, because a million names take seconds, and the session must send its pings. */
async function sortInTurns(names: Names, compare: Compare, start = 0, end = names.length): Promise<Names> {
  if (end - start <= namesPerTurn) return names.slice(start, end).sort(compare);
  const middle = (start + end) >>> 1;
  const [left, right] = [
    await sortInTurns(names, compare, start, middle),
    await sortInTurns(names, compare, middle, end),
  ];
  const merged = names.slice(start, end);
  for (let [at, inLeft] = [0, 0]; at < merged.length; at++) {
    const inRight = at - inLeft;
    const isLeft = inRight === right.length || (inLeft < left.length && compare(left[inLeft], right[inRight]) <= 0);
    merged[at] = isLeft ? left[inLeft++] : right[inRight];
    if (at % namesPerTurn === 0) await setImmediate();
  }
  return merged;
}
