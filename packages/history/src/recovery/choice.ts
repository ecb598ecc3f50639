// Combines the user's options and the rules into the ranges of deletes that a restore reverts.

import { formatZxid } from '@corral/protocol';
import { HistoryError } from '../archive.ts';
import { Ranges, overlaps, rangeText, rangesOf } from './ranges.ts';
import { verdictOf } from './rules.ts';
import type { Situation, Verdict } from './rules.ts';

export interface Overrides {
  /** A zxid of the run to revert. */
  readonly deletion?: number | undefined;
  /** Without `deletion`, only `include` is reverted. */
  readonly noDefault?: boolean | undefined;
  /** Ignores the deletes up to this zxid. */
  readonly since?: number | undefined;
  /** Ranges that are reverted too, and those that stay. */
  readonly include?: readonly string[] | undefined;
  readonly exclude?: readonly string[] | undefined;
}

export interface Choice extends Partial<Verdict> {
  readonly ranges: Ranges;
}

export function choose(
  history: Pick<Situation, 'runs' | 'pathExists' | 'now'>,
  { deletion, noDefault, since, include, exclude }: Overrides,
): Choice {
  const { runs } = history;
  const named = rangesOf(include, exclude);
  for (const range of named)
    if (!runs.some((run) => overlaps(range, run)))
      throw new HistoryError('notFound', `session ${range.text} has deleted no node at or below this path`);
  if (deletion !== undefined && !runs.some(({ isPinned }) => isPinned))
    throw new HistoryError('notFound', `${formatZxid(deletion)} is not the delete of a node at or below this path`);
  const decided = new Ranges(named, runs);
  if (noDefault === true && deletion === undefined) return { ranges: decided };
  const verdict = verdictOf({
    ...history,
    isExplicit: deletion !== undefined || named.length > 0,
    hasSince: since !== undefined,
    isDecided: (run) => decided.of(run).length > 0,
  });
  const { main } = verdict;
  return { ...verdict, ranges: main ? new Ranges([...named, ...rangesOf([rangeText(main)])], runs) : decided };
}
