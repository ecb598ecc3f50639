// The pages of `GET /search`. A search sends requests only while a page is awaited.

import { randomUUID } from 'node:crypto';
import { conditionsOf, cursorOf, dataMatcher, partsOfCursor, pathMatcher, statJson } from '@corral/admin';
import { ProblemError } from '@corral/api';
import type { Match, RouteOutput, RouteRequest } from '@corral/api';
import { formatZxid } from '@corral/protocol';
import type { Stat } from '@corral/protocol';
import { namesMax } from './child-lists.ts';
import { kindOf } from './requests.ts';
import type { Requests } from './requests.ts';
import { pageMs, progressOf } from './walk.ts';
import type { Position, Step, Visited, Walk } from './walk.ts';

type Query = RouteRequest<'GET /search'>['query'];
type Page = Omit<RouteOutput<'GET /search'>, 'total'>;
type Skipped = Pick<Page, 'closed' | 'tooLong'> & { readonly oversized: string[] };

interface Paused {
  readonly next: Position | undefined;
  /** Matches that did not fit on the last page. */
  readonly matches: readonly Match[];
  readonly scanned: number;
  /** The nodes of the subtree, once they are counted. */
  readonly size?: number | undefined;
  /** The cursor of the last page, which is kept for a retry. */
  readonly previous?: string | undefined;
}

const cursorsMax = 64;

const statFields = {
  kind: kindOf,
  owner: (stat: Stat) => stat.ephemeralOwner,
  dataLength: (stat: Stat) => stat.dataLength,
  mtime: (stat: Stat) => stat.mtime,
};

export class Searches {
  readonly #requests: Requests;
  /** By cursor, oldest first. */
  readonly #paused = new Map<string, Paused>();

  constructor(requests: Requests) {
    this.#requests = requests;
  }

  async page(query: Query, walk: Walk, signal: AbortSignal): Promise<Page> {
    const skipped: Skipped = { closed: 0, tooLong: 0, oversized: [] };
    const matchOf = this.#matcher(query, skipped, signal);
    const deadline = performance.now() + pageMs;
    let { next, matches, scanned, size } = this.#resume(query.cursor);
    const examine = async (step: Step): Promise<void> => {
      matches = matches.concat((await Promise.all(step.nodes.map(matchOf))).filter((match) => match !== undefined));
      scanned += step.nodes.length;
      next = step.next;
    };
    if (query.cursor === undefined) await examine(await walk.start(query.path));
    while (next !== undefined && matches.length < query.limit) {
      await examine(await walk.step(next));
      if (performance.now() > deadline) break;
    }
    if (next === undefined) size = scanned;
    else if (performance.now() > deadline) size ??= await walk.size(query.path);
    const rest = { next, matches: matches.slice(query.limit), scanned, size, previous: query.cursor };
    return {
      ...skipped,
      matches: matches.slice(0, query.limit),
      scanned,
      progress: progressOf(scanned, size),
      next: next === undefined && rest.matches.length === 0 ? null : this.#pause(rest),
      zxid: formatZxid(this.#requests.link.lastZxid),
    };
  }

  #matcher(query: Query, skipped: Skipped, signal: AbortSignal): (node: Visited) => Promise<Match | undefined> {
    if (query.kind === 'container' || query.kind === 'ttl')
      throw new ProblemError(
        'Unimplemented',
        "clients see container and TTL nodes as persistent; use a Corral server's own console",
      );
    const [matchesPath, conditions] = [pathMatcher(query), conditionsOf(query, statFields)];
    const excerptOf = query.contains === undefined ? undefined : dataMatcher(query.contains, query.ignoreCase);
    return async ({ path, stat, isOversized }) => {
      if (isOversized === true) skipped.oversized.push(path);
      if (stat === undefined) skipped.closed++;
      if (!conditions.every((holds) => stat !== undefined && holds(stat))) return undefined;
      const isMatch = matchesPath(path);
      if (isMatch === 'tooLong') return void skipped.tooLong++;
      if (!isMatch) return undefined;
      if (excerptOf === undefined) return { path, ...(stat && { stat: statJson(stat) }) };
      if (stat === undefined || stat.dataLength === 0) return undefined;
      const node = await this.#requests.scanData(path, stat, signal);
      if (node === 'closed') skipped.closed++;
      if (typeof node === 'string' || node.data === null) return undefined;
      const excerpt = excerptOf(Buffer.from(node.data));
      return excerpt === undefined ? undefined : { path, stat: statJson(node.stat), excerpt };
    };
  }

  #resume(cursor: string | undefined): Paused {
    if (cursor === undefined) return { next: undefined, matches: [], scanned: 0 };
    partsOfCursor(cursor, ['', 0]);
    const paused = this.#paused.get(cursor);
    if (paused === undefined) throw new ProblemError('Conflict', 'the search cursor has expired; search again');
    this.#paused.delete(paused.previous ?? '');
    return paused;
  }

  /** Returns a new cursor, and drops the oldest ones if they hold too many names. */
  #pause(paused: Paused): string {
    const cursor = cursorOf([randomUUID(), paused.scanned]);
    const lists = new Set<readonly string[]>();
    let held = 0;
    for (const [age, [key, { next }]] of [...this.#paused.set(cursor, paused)].reverse().entries()) {
      for (let at = next; at !== undefined; at = at.below) {
        if (!lists.has(at.names)) held += at.names.length;
        lists.add(at.names);
      }
      if (age >= cursorsMax || (age > 1 && held > namesMax)) this.#paused.delete(key);
    }
    return cursor;
  }
}
