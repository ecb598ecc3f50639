// The runs of one seed. The first has no event. Each other one adds an event to an earlier run, at an await that this
// run has reached, so that events also land in the recovery from earlier ones.

import { createHash } from 'node:crypto';
import { Random } from '../../harness/random.ts';
import type { EventKind } from './actor.ts';
import { events } from './events.ts';
import { play } from './play.ts';
import type { PlannedEvent, Played } from './play.ts';
import { Variants } from './variants.ts';

export interface Explored {
  readonly runs: number;
  /** The rule that the last run has broken, if any. */
  readonly broken: string | undefined;
  /** The events and the trace of the last run. */
  readonly events: readonly EventKind[];
  readonly trace: readonly string[];
}

const plansPerSeed = 3;
const eventsMax = 3;
const variantsMax = 200;
/** A lost response comes up more often, because it starts the longest recoveries. */
const standaloneKinds = [
  ...Object.keys(events).filter((kind) => kind !== 'read-only'),
  ...Array<string>(4).fill('lost response'),
] as EventKind[];
/** Read-only mode needs an ensemble, and few seeds have one. */
const ensembleKinds = [...standaloneKinds, ...Array<EventKind>(7).fill('read-only')];

const aimedShare = 0.45;
/** What is hardest to handle while a request awaits its response. */
const kindsInFlight: readonly EventKind[] = [
  ...Array<EventKind>(4).fill('abort'),
  ...Array<EventKind>(3).fill('dropped connection'),
  'outage',
  'expiry',
  'close',
  ...Array<EventKind>(3).fill('deleted path'),
];

const randomOf = (text: string): Random => new Random(createHash('sha256').update(text).digest().readUInt32BE());

/** Plays one race without events, until each of its variants has come up. */
export async function exploreRace(scenario: string, race: string, seed: number, isSample = false): Promise<Explored> {
  const random = randomOf(`${scenario} ${race} ${seed}`);
  const variants = new Variants(race);
  for (let runs = 1; runs <= variantsMax; runs++) {
    const { broken, trace } = await play(scenario, random.below(2 ** 32), [], variants);
    if (broken !== undefined || isSample || variants.areAllPlayed) return { runs, broken, events: [], trace };
  }
  return { runs: variantsMax, broken: 'every variant comes up', events: [], trace: [] };
}

export async function explore(scenario: string, seed: number): Promise<Explored> {
  const random = randomOf(`${scenario} ${seed}`);
  const runSeed = random.below(2 ** 32);
  const undisturbed = await play(scenario, runSeed, []);
  let runs = 1;
  let last = undisturbed;
  let plan: PlannedEvent[] = [];
  while (last.broken === undefined && runs <= plansPerSeed * eventsMax) {
    if (plan.length === eventsMax) {
      plan = [];
      last = undisturbed;
    }
    const previous = plan.at(-1);
    const aimed = random.chance(aimedShare) ? eventInFlight(random, last, previous) : undefined;
    plan.push(aimed ?? nextEvent(random, last, previous));
    last = await play(scenario, runSeed, plan);
    runs++;
  }
  return { runs, broken: last.broken, events: plan.map(({ kind }) => kind), trace: last.trace };
}

/** Picks a step and then an await before the next one, so that idle time gets few events. */
function nextEvent(random: Random, { steps, isEnsemble }: Played, previous: PlannedEvent | undefined): PlannedEvent {
  const start = previous?.at ?? 0;
  const later = [start, ...steps.filter((at) => at > start)];
  const hitsRecovery = previous !== undefined && random.chance(0.6);
  const step = random.below(Math.min(later.length - 1, hitsRecovery ? 10 : Infinity));
  const length = (later[step + 1] ?? start) - later[step];
  return {
    at: later[step] + 1 + random.below(length),
    kind: random.pick(isEnsemble ? ensembleKinds : standaloneKinds),
    actor: hitsRecovery ? previous.actor : random.below(2),
  };
}

/** Picks a kind of request and then one of that kind, so that a rare request gets as many events as a common one. */
function eventInFlight(
  random: Random,
  { requests }: Played,
  previous: PlannedEvent | undefined,
): PlannedEvent | undefined {
  const later = requests.filter(({ at }) => at >= (previous?.at ?? 0));
  // The recovery from the previous event comes first.
  const candidates = previous !== undefined && random.chance(0.5) ? later.slice(0, 6) : later;
  if (candidates.length === 0) return undefined;
  const shape = random.pick([...new Set(candidates.map((request) => request.shape))]);
  const { at, actor } = random.pick(candidates.filter((request) => request.shape === shape));
  // A rival's event changes the tree between this request and the next.
  return { at: at + 1, kind: random.pick(kindsInFlight), actor: random.chance(0.25) ? 1 - actor : actor };
}
