// Makes scenarios of races. A run plays the race that its task names, or else one that its seed picks.

import { Race } from './race.ts';
import type { Races, Script } from './race.ts';
import { patienceMs } from './run.ts';
import type { Need, Run, Scenario } from './run.ts';

/** The events land in the race, so it must end and clean up whatever they do. */
export function amidEvents(races: Races, aftermath: Scenario, prepare?: Script): Scenario {
  return Object.assign((run: Run) => playRace(run, races, prepare).then(() => aftermath(run)), { races });
}

/** The race follows the aftermath of `scenario`, where no event lands. A named race does without that scenario. */
export function afterEvents(scenario: Scenario, races: Races, prepare?: Script): Scenario {
  async function play(run: Run): Promise<void> {
    const name = run.variants?.race;
    if (name !== undefined && scenario.races?.[name] !== undefined) return await scenario(run);
    await (name === undefined ? scenario(run) : run.aftermath());
    // Past events hardly bear on a race, so its test has covered most of these runs.
    if (!run.hasHadEvent || run.pick(true, false, false)) await playRace(run, races, prepare);
  }
  return Object.assign(play, { setUp: scenario.setUp, races: { ...scenario.races, ...races } });
}

/** For a scenario that draws one of several courses, and judges events itself. Each course is a race too. */
export function withCourses<Course>(
  courses: readonly (readonly [title: string, course: Course])[],
  play: (run: Run, draw: () => Course) => Promise<void>,
): Scenario {
  const races = Object.fromEntries(
    courses.map(([title, course]) => [title, ({ run }: Race) => play(run, () => course)]),
  );
  const prepare: Script = (race) => Promise.resolve(race.allow(patienceMs));
  const scenario: Scenario = (run) =>
    run.variants ? playRace(run, races, prepare) : play(run, () => run.pick(...courses)[1]);
  return Object.assign(scenario, { races });
}

export function needing(needs: Need, races: Races): Races {
  for (const script of Object.values(races)) Object.assign(script, { needs });
  return races;
}

function playRace(run: Run, races: Races, prepare?: Script): Promise<void> {
  const has = {
    ensemble: run.members.length > 0 && run.clientOptions?.readOnly === 'allow',
    'small limits': run.isSmall,
  };
  const possible = Object.entries(races).filter(([, { needs }]) => needs === undefined || has[needs]);
  const name = run.variants?.race ?? run.pick(...possible)[0];
  return new Race(run, name).play(races[name], prepare);
}
