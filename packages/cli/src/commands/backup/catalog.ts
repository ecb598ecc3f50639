// Finds the chains of a backup from object names and manifests. There is no index that could go out of sync. A backup
// of years has too many objects to list, so only the manifests are read at first, and a chain is listed when needed.

import { epochOf, zxidOf } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { chainsOf, isManifestKey, isOurs, listChain, outlineOf } from './chain.ts';
import type { Chain, ChainDir, ChainHead, Outline } from './chain.ts';
import { getManifest, parseChainId, parseSegment, zxidText } from './objects.ts';
import { Damaged, listingsKept } from './store.ts';
import type { Store } from './store.ts';

/** A segment is one page of `txn_log`: about 4 MiB at most, of records that have at least 45 bytes. */
const segmentTxnsMax = 100_000;
const requestsAtOnce = 16;
/** A chain is first asked for segments after the snapshot this many chains later, as that answer serves most searches. */
const chainsAhead = 16;

export async function readCatalog(store: Store, onProblem?: (problem: string) => void): Promise<Catalog> {
  const directories = (await store.directories()).sort().flatMap((id) => {
    const named = parseChainId(id);
    return named === undefined ? [] : [{ id, ...named }];
  });
  return new Catalog(store, await mapInBatches(directories, (one) => readHead(store, one)), onProblem);
}

async function readHead(store: Store, directory: ChainDir): Promise<ChainHead | ChainDir> {
  const keys = await store.firstKeys(directory.id, 'manifest.');
  const manifestKey = keys.filter(isOurs).find(isManifestKey);
  if (manifestKey === undefined) return directory;
  try {
    return { ...directory, ...(await getManifest(store, manifestKey)), manifestKey };
  } catch (error) {
    if (!(error instanceof Damaged)) throw error;
    return { ...directory, problem: error.message };
  }
}

async function mapInBatches<T, R>(items: readonly T[], map: (item: T, index: number) => Promise<R>): Promise<R[]> {
  const results: R[] = [];
  for (let at = 0; at < items.length; at += requestsAtOnce) {
    const batch = items.slice(at, at + requestsAtOnce);
    results.push(...(await Promise.all(batch.map((item, offset) => map(item, at + offset)))));
  }
  return results;
}

/** At least this many transactions lie between two zxids. The length of an ended epoch is unknown. */
const txnsBetween = (after: number, upTo: number): number => upTo - Math.max(after, zxidOf(epochOf(upTo as Zxid), 0));

export class Catalog {
  readonly store: Store;
  /** The backup's chains, oldest first. */
  readonly chains: readonly ChainHead[];
  /** Directories without a valid manifest: damaged ones, and running or interrupted uploads. */
  readonly others: readonly ChainDir[];
  readonly #onProblem: ((problem: string) => void) | undefined;
  /** The chains that were listed last, by id. */
  readonly #listed = new Map<string, Chain>();
  readonly #outlines = new Map<string, Outline>();
  /** By chain id, the lowest zxid at or after which no segment is known to begin. */
  readonly #quietFrom = new Map<string, number>();

  /** `onProblem` is called once for each listed chain that has a problem. */
  constructor(store: Store, found: readonly (ChainHead | ChainDir)[], onProblem?: (problem: string) => void) {
    this.store = store;
    this.chains = found.filter((one) => 'manifestKey' in one).sort((a, b) => a.time - b.time);
    this.others = found.filter((one) => !('manifestKey' in one));
    this.#onProblem = onProblem;
  }

  /** The chains of a history, by snapshot zxid. */
  chainsOf(history: string): ChainHead[] {
    return chainsOf(this.chains, history);
  }

  /** The directories among `others` that are damaged, as opposed to unfinished. */
  async damaged(isWanted: (directory: ChainDir) => boolean = () => true): Promise<ChainDir[]> {
    const judged = await mapInBatches(this.others.filter(isWanted), async (directory) => {
      const { id, problem } = directory;
      if (problem !== undefined) return [directory];
      const hasLog = (await this.store.firstKeys(id, 'log.')).some((key) => isOurs(key) && parseSegment(key));
      // A running upload may have stored its manifest and a segment meanwhile.
      if (!hasLog || 'manifestKey' in (await readHead(this.store, directory))) return [];
      return [{ ...directory, problem: `the manifest of backup ${id} is missing` }];
    });
    return judged.flat();
  }

  /**
   * Lists a chain, unless it is among the last ones listed. Throws Damaged if it has shrunk since an earlier listing, on
   * which the caller may have relied.
   */
  async open({ id }: ChainHead): Promise<Chain> {
    const known = this.#listed.get(id);
    if (known !== undefined) return known;
    if (this.#listed.size >= listingsKept) this.#listed.delete(this.#listed.keys().next().value!);
    const head = this.chains.find((one) => one.id === id)!;
    const chain = await listChain(this.store, head);
    const [before, outline] = [this.#outlines.get(id), outlineOf(chain)];
    if (before !== undefined && outline.end.zxid < before.end.zxid)
      throw new Damaged(`backup ${id} has lost segments since this command began, as in a prune: run it again`);
    if (chain.problem !== undefined && before === undefined) this.#onProblem?.(chain.problem);
    this.#listed.set(id, chain);
    this.#outlines.set(id, outline);
    return chain;
  }

  async outline(head: ChainHead): Promise<Outline> {
    return this.#outlines.get(head.id) ?? outlineOf(await this.open(head));
  }

  /**
   * Yields the chains of a history that begin at or before `zxid`, the latest snapshot first. It leaves out only chains
   * that end before `zxid`, and before another chain does.
   *
   * Age proves nothing, because a run may append to its chain while others start new ones. But a segment spans a
   * limited number of transactions. Once the listed chains have more than that, an older chain matters only if one of
   * its segments begins among them, which a single request shows.
   */
  async *around(history: string, zxid: number): AsyncGenerator<Outline> {
    const all = this.chainsOf(history);
    const older = all.filter(({ from }) => from.zxid <= zxid);
    let [floor, txns] = [zxid, 0];
    while (older.length > 0 && txns <= segmentTxnsMax) {
      const chain = await this.outline(older.pop()!);
      yield chain;
      txns += txnsBetween(chain.from.zxid, Math.min(floor, chain.end.zxid));
      floor = chain.from.zxid;
    }
    const isQuiet = await mapInBatches(older, async (head, at) => {
      const ahead = Math.min(floor, all.at(at + chainsAhead)?.from.zxid ?? floor);
      return (await this.#isQuietFrom(head, ahead, floor)) || (ahead < floor && this.#isQuietFrom(head, floor, floor));
    });
    for (const head of older.filter((_, at) => !isQuiet[at]).reverse()) yield await this.outline(head);
  }

  /** The chains that decide where a history ends, by snapshot zxid. */
  async latest(history: string): Promise<Outline[]> {
    const chains: Outline[] = [];
    for await (const chain of this.around(history, Infinity)) chains.push(chain);
    return chains.reverse();
  }

  /** The chains that begin at or before `zxid` and have a log that goes beyond it, by snapshot zxid. */
  async across(history: string, zxid: number): Promise<Outline[]> {
    const chains: Outline[] = [];
    for await (const chain of this.around(history, zxid)) if (chain.end.zxid > zxid) chains.push(chain);
    return chains.reverse();
  }

  /** True if no segment begins at or after `zxid`, or if that is already known of `enough`. */
  async #isQuietFrom({ id }: ChainHead, zxid: number, enough: number): Promise<boolean> {
    const known = Math.min(this.#quietFrom.get(id) ?? Infinity, 1 + (this.#outlines.get(id)?.lastZxid ?? Infinity));
    if (known <= enough) return true;
    const [first] = await this.store.firstKeys(id, 'log.', `log.${zxidText(zxid)}`);
    // The zxid in the name of a segment begins with a zero.
    if (first !== undefined && first < `${id}/log.1`) return false;
    this.#quietFrom.set(id, zxid);
    return true;
  }
}
