// Names deletes by session and zxids, as `include` and `exclude` do: SESSION or SESSION:FIRST-LAST. In place of a
// session, `all` means every delete, and `unconsumed` those that do not seem consumed.

import { formatSessionId, formatZxid } from '@corral/protocol';
import type { TxnInfo } from '../nodes.ts';
import type { Run } from './runs.ts';

/** One session's deletes, from the first to the last. */
export interface Deletes {
  readonly first: TxnInfo;
  readonly last: TxnInfo;
}

interface Range {
  readonly text: string;
  readonly isReverted: boolean;
  /** Undefined for all sessions. */
  readonly session: bigint | undefined;
  readonly from: number;
  readonly to: number;
}

export const rangeText = ({ first, last }: Deletes): string =>
  `${formatSessionId(first.session)}:${formatZxid(first.zxid)}-${formatZxid(last.zxid)}`;

export const unconsumedText = ({ first, last }: Deletes): string =>
  `unconsumed:${formatZxid(first.zxid)}-${formatZxid(last.zxid)}`;

function rangeOf(text: string, isReverted: boolean): Range {
  const [id, from = 0, to = Number.MAX_SAFE_INTEGER] = text.split(/[:-]/);
  const session = id === 'all' || id === 'unconsumed' ? undefined : BigInt.asIntN(64, BigInt(id));
  return { text, isReverted, session, from: Number(from), to: Number(to) };
}

/** The first range that has a delete decides on it: the narrowest, and of equal ones the excluded. */
export const rangesOf = (include: readonly string[] = [], exclude: readonly string[] = []): Range[] =>
  [...exclude.map((text) => rangeOf(text, false)), ...include.map((text) => rangeOf(text, true))].sort(
    (a, b) => a.to - a.from - (b.to - b.from),
  );

export const overlaps = ({ session, from, to }: Range, { first, last }: Deletes): boolean =>
  from <= last.zxid && to >= first.zxid && (session === undefined || session === BigInt.asIntN(64, first.session));

/** One range for each run. A merged run is cut at the start, because its older deletes may be unrelated. */
function unconsumedIn(range: Range, runs: readonly Run[]): Range[] {
  return runs
    .filter((run) => !run.seemsConsumed && overlaps(range, run))
    .map((run) => ({
      ...rangeOf(rangeText(run), range.isReverted),
      from: run.mergedInto === undefined ? run.first.zxid : Math.max(run.first.zxid, range.from),
      to: Math.min(run.last.zxid, range.to),
    }));
}

/** Ranges by session, because a shell loop can leave thousands. */
export class Ranges {
  readonly #bySession = new Map<Range['session'], (Range & { readonly order: number })[]>();

  constructor(named: readonly Range[], runs: readonly Run[]) {
    const unconsumed = named.filter(({ text }) => text.startsWith('unconsumed'));
    // An excluded `all` stands for the deletes that nothing else names.
    const rest = named.filter(({ text, isReverted }) => text === 'all' && !isReverted);
    const exact = named.filter((range) => !unconsumed.includes(range) && !rest.includes(range));
    const ordered = [...exact, ...unconsumed.flatMap((range) => unconsumedIn(range, runs)), ...rest];
    for (const [order, range] of ordered.entries()) {
      const ranges = this.#bySession.get(range.session) ?? [];
      ranges.push({ ...range, order });
      this.#bySession.set(range.session, ranges);
    }
  }

  /** The ranges that have some of these deletes. The first one decides. */
  of(deletes: Deletes): Range[] {
    const own = this.#bySession.get(BigInt.asIntN(64, deletes.first.session)) ?? [];
    return own
      .concat(this.#bySession.get(undefined) ?? [])
      .filter((range) => overlaps(range, deletes))
      .sort((a, b) => a.order - b.order);
  }
}
