// The rules by which a restore takes a delete or asks for one. Scripts depend on them, so a change is a breaking one.
// docs/reference/restore.md summarizes them.

import { doubtsAbout, isBulk, isNear, isUnreverted, nearMs, seemsUnfinished } from './doubts.ts';
import type { Doubt } from './doubts.ts';
import type { Run } from './runs.ts';

export interface Situation {
  /** In the order of their ends. */
  readonly runs: readonly Run[];
  readonly pathExists: boolean;
  readonly now: number;
  /** True if the user has named, included or excluded a delete. */
  readonly isExplicit: boolean;
  /** True if the user has said how far to look back. */
  readonly hasSince: boolean;
  readonly isDecided: (run: Run) => boolean;
}

interface Facts extends Situation {
  readonly candidate: Run;
  readonly kind: 'named' | 'resumed' | 'path' | 'subtree';
  /** The last delete of the path itself. */
  readonly top: Run | undefined;
  /** The newest removed subtree that a restore has begun to bring back. */
  readonly restored: Run | undefined;
  /** The unreverted runs after `top` that removed a subtree. */
  readonly subtrees: readonly Run[];
  readonly doubts: ReadonlyMap<Run, Doubt>;
}

interface Rule {
  readonly name: string;
  /** `subtree`: a candidate below the path. `default`: one that the user has neither chosen nor begun to restore. */
  readonly covers: 'subtree' | 'default' | 'any';
  readonly when: (facts: Facts) => boolean;
  /** Why the user must choose. Without it the candidate is taken, once its doubts are decided. */
  readonly asks?: string;
}

const noCandidate = { name: 'no candidate', asks: 'the latest deletes removed no subtree' };

/** The first row that applies decides. */
export const rules: readonly Rule[] = [
  {
    name: 'several sessions',
    covers: 'subtree',
    when: ({ candidate, subtrees }) => subtrees.some(({ deleter }) => deleter !== candidate.deleter),
    asks: 'several sessions removed subtrees',
  },
  {
    name: 'path deleted too',
    covers: 'subtree',
    when: ({ candidate, top }) => top !== undefined && isUnreverted(top) && isNear(top, candidate),
    asks: 'the path itself was deleted within an hour of the last subtree',
  },
  {
    name: 'newer restore',
    covers: 'subtree',
    when: ({ candidate, restored }) => restored !== undefined && restored.last.zxid > candidate.last.zxid,
    asks: 'a newer delete was already restored',
  },
  {
    name: 'later delete',
    covers: 'subtree',
    when: ({ candidate, runs }) => after(candidate, runs).some((run) => seemsUnfinished(run) || !run.seemsConsumed),
    asks: 'more was deleted after the last subtree',
  },
  {
    name: 'consumed',
    covers: 'subtree',
    when: ({ candidate }) => candidate.seemsConsumed,
    asks: 'the last subtree may have been consumed by the application',
  },
  {
    name: 'merged',
    covers: 'subtree',
    when: ({ candidate }) => candidate.mergedInto !== undefined,
    asks: 'the last subtree is merged with other deletes of its session',
  },
  {
    name: 'old',
    covers: 'default',
    when: ({ candidate, pathExists, hasSince, now }) => pathExists && !hasSince && now - candidate.last.time > nearMs,
    asks: 'the path exists, and the likeliest delete is over an hour old',
  },
  { name: 'other parts', covers: 'any', when: ({ doubts }) => doubts.size > 0 },
  {
    name: 'bare parent',
    covers: 'default',
    when: ({ candidate, kind, runs }) =>
      kind === 'path' &&
      candidate.nodes === 1 &&
      runs.some((run) => run.last.zxid < candidate.last.zxid && run.first.session !== 0n && run.missing > 0),
    asks: 'its own delete removed only the bare parent, whose children are missing too',
  },
  { name: 'clear', covers: 'any', when: () => true },
];

/** The unreverted runs of clients that ended after `run`. */
const after = (run: Run | undefined, runs: readonly Run[]): Run[] =>
  runs.filter((one) => one.last.zxid > (run?.last.zxid ?? 0) && one.first.session !== 0n && isUnreverted(one));

const onlyTrafficFollows = (run: Run, runs: readonly Run[]): boolean =>
  after(run, runs).every((one) => one.seemsConsumed && isNear(one, run) && (run.wasRestored || !isBulk(one)));

function factsOf(situation: Situation): Facts | undefined {
  const { runs, isDecided } = situation;
  const top = runs.findLast(({ reachedTop }) => reachedTop);
  const subtrees = after(top, runs).filter(({ hasSubtree }) => hasSubtree);
  const restored = runs.findLast(({ wasRestored, hasSubtree }) => wasRestored && hasSubtree);
  // A repeated restore continues the same delete, and never goes on to an older one.
  const isRepeated = restored && !restored.mergedInto && restored.last.zxid > (top?.last.zxid ?? 0);
  const candidates = [
    ['named', runs.find(({ isPinned }) => isPinned)],
    ['resumed', isRepeated && subtrees.length === 0 && onlyTrafficFollows(restored, runs) && restored],
    ['path', !isRepeated && top && onlyTrafficFollows(top, runs) && top],
    ['subtree', subtrees.at(-1)],
  ] as const;
  for (const [kind, candidate] of candidates) {
    if (!candidate) continue;
    const doubts = new Map(doubtsAbout(candidate, runs).filter(([run]) => run !== candidate && !isDecided(run)));
    return { ...situation, candidate, kind, top, restored, subtrees, doubts };
  }
  return undefined;
}

export interface Verdict {
  readonly rule: Pick<Rule, 'name' | 'asks'>;
  /** The run to revert; undefined if the rule asks. */
  readonly main?: Run;
  /** The run that a rule for defaults has withheld. The user must be able to choose it. */
  readonly withheld?: Run;
  readonly doubts?: Facts['doubts'];
}

export function verdictOf(situation: Situation): Verdict {
  const facts = factsOf(situation);
  if (facts === undefined) return { rule: noCandidate };
  const { candidate, kind, isExplicit, doubts } = facts;
  const isCovered = { subtree: kind === 'subtree', default: !isExplicit && !candidate.wasRestored, any: true };
  const rule = rules.find(({ covers, when }) => isCovered[covers] && when(facts))!;
  if (rule.asks === undefined) return { rule, main: candidate, doubts };
  return rule.covers === 'default' ? { rule, withheld: candidate } : { rule };
}
