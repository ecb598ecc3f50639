// Reads the nodes that belong into a tree cache.

import { inWindows } from '@corral/client/core';
import type { Client, ZkError } from '@corral/client/core';
import { isDenial } from '../kernel/audits.ts';
import { namesIn } from '../kernel/children.ts';
import { nullIfMissing } from '../kernel/errors.ts';
import { join, parentOf } from '../kernel/paths.ts';
import { haveSameBytes, readInSession } from './reading.ts';
import type { CachedNode, Reading } from './reading.ts';
import type { TreeCopy } from './tree-copy.ts';

/** Options of a tree cache. */
export interface CacheOptions {
  /**
   * If true, caches the whole subtree; if false, only the node and its children.
   * @default true
   */
  readonly recursive?: boolean | undefined;
  /** Returns false for a node that is left out, together with everything below it. */
  readonly filter?: ((path: string) => boolean) | undefined;
  /**
   * `keep` caches the data and Stat of each node; `skip` caches only the Stat.
   * @default 'keep'
   */
  readonly data?: 'keep' | 'skip' | undefined;
  /**
   * Largest number of nodes. The cache fails when there are more.
   * @default 100_000
   */
  readonly maxNodes?: number | undefined;
}

/** What a node below the root does that the client may not read: hold up the whole cache, or go missing from it. */
export type OnUnreadable = 'wait' | 'skip';

/** The result of some reads. The cache takes all of it or nothing. */
export interface Findings {
  /** Null for a node that does not exist. */
  readonly nodes: Map<string, Reading | null>;
  readonly unreadable: Map<string, ZkError>;
}

const defaultMaxNodes = 100_000;
const noData = new Uint8Array(0);

export class TreeReader {
  readonly #zk: Client;
  readonly #root: string;
  readonly #options: CacheOptions;
  readonly #onUnreadable: OnUnreadable;
  readonly #copy: TreeCopy;

  constructor(zk: Client, root: string, options: CacheOptions, onUnreadable: OnUnreadable, copy: TreeCopy) {
    this.#zk = zk;
    this.#root = root;
    this.#options = options;
    this.#onUnreadable = onUnreadable;
    this.#copy = copy;
  }

  wants(path: string): boolean {
    if (path === this.#root) return true;
    if (this.#options.recursive === false && parentOf(path) !== this.#root) return false;
    return this.#options.filter?.(path) !== false && this.wants(parentOf(path));
  }

  checkSize(nodes: number): void {
    const { maxNodes = defaultMaxNodes } = this.#options;
    if (nodes <= maxNodes) return;
    throw new RangeError(`the cache of ${this.#root} would hold more than ${maxNodes} nodes (maxNodes)`);
  }

  async read(paths: readonly string[], signal: AbortSignal): Promise<Findings> {
    const findings: Findings = { nodes: new Map(), unreadable: new Map() };
    await inWindows(paths, (path) => this.#readInto(findings, path, signal));
    return findings;
  }

  /** Reads the subtree level by level. The copy stands in for the nodes that are known to be current. */
  async scan(isCurrent: (path: string) => boolean, signal: AbortSignal): Promise<Findings> {
    const findings: Findings = { nodes: new Map(), unreadable: new Map() };
    let count = 0;
    for (let level = [this.#root]; level.length > 0;) {
      const next: string[] = [];
      await inWindows(level, async (path) => {
        const cached = isCurrent(path) ? this.#copy.readings.get(path) : undefined;
        if (cached === undefined) await this.#readInto(findings, path, signal);
        else findings.nodes.set(path, cached);
        const node = findings.nodes.get(path)?.found;
        if (node === undefined) return;
        this.checkSize(++count);
        if (node.stat.numChildren === 0 || !this.looksBelow(path)) return;
        for (const name of await namesIn(this.#zk, path, signal)) {
          const child = join(path, name);
          if (this.wants(child)) next.push(child);
        }
      });
      level = next;
    }
    return findings;
  }

  /** Rejects if the node exists, and the client may not read it. On older servers, `exists` would not tell. */
  async probe(path: string, signal: AbortSignal): Promise<void> {
    await this.#zk.get(path, { signal }).catch(nullIfMissing);
  }

  looksBelow(path: string): boolean {
    return this.#options.recursive !== false || path === this.#root;
  }

  async #readInto({ nodes, unreadable }: Findings, path: string, signal: AbortSignal): Promise<void> {
    try {
      const { found, session } = await readInSession(this.#zk, () => this.#get(path, signal));
      nodes.set(path, found === null ? null : { found: this.#sharingData(path, found), session });
    } catch (error) {
      if (!isDenial(error) || this.#onUnreadable === 'wait' || path === this.#root) throw error;
      unreadable.set(path, error);
    }
  }

  async #get(path: string, signal: AbortSignal): Promise<CachedNode | null> {
    if (this.#options.data !== 'skip') return await this.#zk.get(path, { signal }).catch(nullIfMissing);
    const stat = await this.#zk.exists(path, { signal });
    return stat === null ? null : { data: noData, stat };
  }

  /** Otherwise a scan would hold all data twice. */
  #sharingData(path: string, node: CachedNode): CachedNode {
    const old = this.#copy.get(path);
    return old?.stat.mzxid === node.stat.mzxid && haveSameBytes(node.data, old.data)
      ? { ...node, data: old.data }
      : node;
  }
}
