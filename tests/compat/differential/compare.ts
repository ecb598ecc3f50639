// Runs a sequence against all targets concurrently, and finds the first difference between their transcripts.

import { show } from '../../harness/checks.ts';
import { stackOf } from '../../harness/errors.ts';
import { accepted, normalize } from './normal.ts';
import type { Normal } from './normal.ts';
import { Player } from './player.ts';
import type { Step } from './steps.ts';
import type { Target } from './targets.ts';
import type { TranscriptEntry } from './transcript.ts';

/** The first difference between two transcripts. */
interface Mismatch {
  /** Index of the step that differs. */
  readonly at?: number | undefined;
  readonly first: string;
  readonly second: string;
}

export interface Difference extends Mismatch {
  readonly what: string;
  /** Names of the two servers, and the root path of the sequence. */
  readonly one: string;
  readonly other: string;
  readonly base: string;
}

/** Counts of compared entries and of each accepted difference. */
export type Counts = Record<string, number>;

let rootCount = 0;

/** A new root path. All have the same length, so that repeated runs of a sequence send requests of equal size. */
const newRoot = () => `/d${String(++rootCount).padStart(7, '0')}`;

/** Runs the steps under a new root on every target. Returns the first difference, or null. */
export async function compare(
  targets: readonly Target[],
  steps: readonly Step[],
  counts: Counts = {},
): Promise<Difference | null> {
  const base = newRoot();
  const runs = await Promise.all(
    targets.map(async (target) => {
      try {
        return normalize(await new Player(target, base).play(steps));
      } catch (error) {
        return stackOf(error);
      }
    }),
  );
  for (const [at, run] of runs.entries()) {
    const names = { one: targets[0].name, other: targets[at].name, base };
    if (typeof run === 'string') return { ...names, what: 'the run broke', first: '', second: run };
    if (at === 0) continue;
    const difference = differ(runs[0] as Normal, run, counts);
    if (difference) return { ...names, ...difference };
  }
  counts.sequences = (counts.sequences ?? 0) + 1;
  return null;
}

/** The first difference of two normalised transcripts, null when there is none that is not accepted. */
export function differ(one: Normal, other: Normal, counts: Counts): (Mismatch & { what: string }) | null {
  for (const [at, line] of one.lines.entries()) {
    const found = firstMismatch(line.entries, other.lines[at]?.entries ?? [], counts);
    if (found) return { what: `what connection ${line.name} received`, ...found };
  }
  const found = firstMismatch(one.tree, other.tree, counts);
  return found && { what: 'the tree afterwards', ...found };
}

function firstMismatch(
  one: readonly TranscriptEntry[],
  other: readonly TranscriptEntry[],
  counts: Counts,
): Mismatch | null {
  for (let at = 0; at < Math.max(one.length, other.length); at += 1) {
    const [first, second] = [show(one[at]), show(other[at])];
    counts.entries = (counts.entries ?? 0) + 1;
    if (first === second) continue;
    const reason = one[at] && other[at] && accepted.find(([, shows]) => shows(one[at], other[at]));
    if (!reason) return { at: one[at]?.at ?? other[at]?.at, first, second };
    counts[reason[0]] = (counts[reason[0]] ?? 0) + 1;
  }
  return null;
}
