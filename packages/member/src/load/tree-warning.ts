// Warns while the tree is near its limit, and names the subtree that grew. Also warns of memory.high.

import { throttlingWarning, treeWarningShare } from '@corral/config';
import { nodeBytes } from '@corral/core';
import type { EngineView } from '@corral/core';
import type { Logger } from '@corral/platform';
import type { Growth, SubtreeGrowth } from './growth.ts';

/** `bytes` is the growth within the window of `Growth`, counted as for the limit. */
type GrownSubtree = Pick<SubtreeGrowth, 'path' | 'bytes' | 'zxid'>;

type View = Pick<EngineView, 'tree' | 'options' | 'stats'>;

/** Shorter than the window of `Growth`, so that no growth is missed. */
const repeatMs = 300_000;

/** The deepest subtree that has more than half of the largest growth. */
function grownMost(subtrees: readonly SubtreeGrowth[]): GrownSubtree | undefined {
  const all = subtrees.map(({ path, zxid, nodes, bytes }) => ({ path, zxid, bytes: bytes + nodes * nodeBytes }));
  const most = all.reduce((max, { bytes }) => Math.max(max, bytes), 0);
  return all.filter(({ bytes }) => 2 * bytes > most).sort((a, b) => b.path.length - a.path.length)[0];
}

export class TreeWarning {
  readonly #growth: Pick<Growth, 'recent'>;
  readonly #view: () => View;
  readonly #logger: Pick<Logger, 'warn' | 'error'>;
  readonly #loggedAt = { warn: -Infinity, error: -Infinity, throttling: -Infinity };
  #loggedRefusals = 0;
  #grown: GrownSubtree | undefined;

  constructor(growth: Pick<Growth, 'recent'>, view: () => View, logger: Pick<Logger, 'warn' | 'error'>) {
    this.#growth = growth;
    this.#view = view;
    this.#logger = logger;
  }

  get #isNear(): boolean {
    const { tree, options } = this.#view();
    return tree.sizeBytes >= treeWarningShare * (options.treeBytesMax || Infinity);
  }

  /** The fastest growth since the tree came near its limit. It is kept, because a refused leak grows no further. */
  grown(): GrownSubtree | undefined {
    if (!this.#isNear) return undefined;
    const recent = grownMost(this.#growth.recent().subtrees);
    if (recent !== undefined && recent.bytes >= (this.#grown?.bytes ?? 0)) this.#grown = recent;
    return this.#grown;
  }

  tick(now: number, kind: 'standalone' | 'member'): void {
    this.#checkLimit(now);
    if (now - this.#loggedAt.throttling < repeatMs) return;
    const treeBytes = this.#view().tree.sizeBytes;
    const warning = throttlingWarning(treeBytes, kind);
    if (warning === undefined) return;
    this.#loggedAt.throttling = now;
    this.#logger.warn({ treeBytes }, warning);
  }

  #checkLimit(now: number): void {
    const { tree, options, stats } = this.#view();
    const refused = stats.growthRefused - this.#loggedRefusals;
    if (!this.#isNear) this.#grown = undefined;
    const level = refused > 0 ? 'error' : this.#isNear ? 'warn' : undefined;
    if (level === undefined || now - this.#loggedAt[level] < repeatMs) return;
    this.#loggedAt[level] = this.#loggedAt.warn = now;
    this.#loggedRefusals += refused;
    const grown = this.grown();
    const state =
      refused > 0
        ? 'reached its limit, and writes that grow it were refused with BadArguments'
        : 'is near or above its limit';
    this.#logger[level](
      {
        treeBytes: tree.sizeBytes,
        treeBytesMax: options.treeBytesMax,
        ...(refused > 0 && { refused }),
        ...(grown && { grownSubtree: grown.path, grownBytes: grown.bytes }),
      },
      `the tree ${state}: delete nodes (corral top growth, corral du /), or add memory and raise treeBytesMax`,
    );
  }
}
