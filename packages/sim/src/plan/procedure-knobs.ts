// Which runs begin with an operator's procedure (../procedures), and the ensemble that each procedure needs.

import type { Random } from '../base/random.ts';
import { plainKnobs } from '../knobs/knobs.ts';
import type { Knobs } from '../knobs/knobs.ts';

/** Every procedure assumes Corral servers, majority quorums, and epochs that only a fault ends. */
const plain = { drill: 0, apache: 0, groups: 0, counterMax: plainKnobs.counterMax, sequencesLeft: 0 };
const three = { ...plain, voters: 3, reconfigs: 0, joiners: 0 };
const usualSizes = { frameBytesMax: plainKnobs.frameBytesMax, txnBytesMax: plainKnobs.txnBytesMax };
/** Limits that a few dozen writes exceed. Only the disk budget causes snapshots. */
const smallLimits = {
  queueBytes: 1024,
  windowBytes: 100,
  diskBudgetBytes: 16_000,
  keepSnapshots: 1,
  snapCount: 100_000,
};

/** The knob `procedure` is a 1-based index into this list. */
const procedures = [
  { name: 'growStandalone', percent: 3, needs: { ...three, observers: 0, localSessions: 0 } },
  { name: 'editMembers', percent: 1, needs: { ...three, observers: 0, joiners: 2 } },
  { name: 'reconfigure', percent: 1, needs: { ...three, reconfigs: 1, joiners: 1 } },
  { name: 'replaceDisks', percent: 1, needs: three },
  { name: 'restoreFiles', percent: 2, needs: three },
  { name: 'restoreBackup', percent: 1, needs: { ...plain, reconfigs: 0, joiners: 0 } },
  { name: 'leaveUnattended', percent: 2, needs: { ...three, ...smallLimits, observers: 1 } },
  { name: 'leaveBehind', percent: 1, needs: { ...three, queueBytes: 0, observers: 1 } },
  { name: 'growOneVoter', percent: 2, needs: { ...three, observers: 0, agedZxid: 0 } },
  { name: 'loseEpochs', percent: 1, needs: three },
  { name: 'shareVolumes', percent: 1, needs: { ...three, observers: 0, diskBudgetBytes: 1_000_000, snapCount: 8 } },
  { name: 'leakNodes', percent: 1, needs: { ...three, ...usualSizes, localSessions: 0, agedZxid: 0 } },
  { name: 'failLeaders', percent: 2, needs: { ...three, observers: 0, commitLogCount: 3 } },
  { name: 'reuseEpoch', percent: 1, needs: { ...three, observers: 0, commitLogCount: 3 } },
] as const;

export type ProcedureName = (typeof procedures)[number]['name'];
type ProcedureKnobs = Knobs & { readonly procedure: number; readonly drill: number };

const lots = procedures.flatMap(({ percent }, index) => Array<number>(percent).fill(index + 1));

export const drawProcedure = (random: Random): number => lots.at(random.below(100)) ?? 0;

export const needsOf = (procedure: number): Partial<ProcedureKnobs> =>
  procedure === 0 ? {} : procedures[procedure - 1].needs;

/** A knob whose value rules out the run's procedure. */
export const conflictOf = (knobs: ProcedureKnobs): keyof ProcedureKnobs | undefined => {
  const needs = needsOf(knobs.procedure);
  return (Object.keys(needs) as (keyof ProcedureKnobs)[]).find((name) => knobs[name] !== needs[name]);
};

export const procedureOf = (knobs: ProcedureKnobs): ProcedureName | undefined =>
  knobs.procedure === 0 || conflictOf(knobs) !== undefined ? undefined : procedures[knobs.procedure - 1].name;
