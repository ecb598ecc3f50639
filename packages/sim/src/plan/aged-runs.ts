// The choice of the runs that begin old. It has its own random stream, so that it changes no other run.

import type { Random } from '../base/random.ts';
import { drawAge } from '../knobs/age.ts';
import { plainKnobs } from '../knobs/knobs.ts';

const agedPercent = 10;
const growStandalone = 1;

/** Every knob with which a run can stay on a standalone server. */
const alone = {
  standalone: 1,
  voters: 1,
  observers: 0,
  joiners: 0,
  reconfigs: 0,
  groups: 0,
  apache: 0,
  drill: 0,
  procedure: 0,
  localSessions: 0,
  readOnly: 0,
  counterMax: plainKnobs.counterMax,
};

export const isStandalone = (knobs: Readonly<Record<keyof typeof alone, number>>): boolean =>
  (Object.keys(alone) as (keyof typeof alone)[]).every((name) => knobs[name] === alone[name]);

/** The knobs that age a run; undefined for most runs. Only model clients use versions and ACLs, so there are some. */
export function drawAged(random: Random) {
  if (!random.chance(agedPercent)) return undefined;
  const ensemble = random.pick([alone, alone, { procedure: growStandalone }, {}, {}]);
  return { ...drawAge(random), visitors: random.between(1, 2), ...ensemble };
}
