// The client's scenarios. Each also checks the states of both clients.

import { checkSession } from '../../contracts/session.ts';
import type { Scenario, Scenarios } from '../../run/run.ts';
import { calls } from './calls.ts';
import { links } from './links.ts';
import { liveness } from './liveness.ts';
import { methods } from './methods.ts';
import { order } from './order.ts';
import { retries } from './retries.ts';
import { sessions } from './sessions.ts';
import { sharing } from './sharing.ts';
import { steps } from './steps.ts';
import { watches } from './watches.ts';
import { writes } from './writes.ts';

function withSessionContract(scenario: Scenario): Scenario {
  const setUp: Scenario['setUp'] = (random, isSmall) => {
    const own = scenario.setUp?.(random, isSmall);
    return { ...own, client: { ...own?.client, chroot: random.pick(['', '/r']) } };
  };
  const play: Scenario = (run) => {
    for (const actor of run.actors) {
      actor.network.joinsFrames = run.pick(true, false);
      checkSession(run, actor);
    }
    return scenario(run);
  };
  return Object.assign(play, { setUp, races: scenario.races });
}

const named = Object.entries({
  ...writes,
  ...retries,
  ...order,
  ...watches,
  ...sharing,
  ...calls,
  ...sessions,
  ...steps,
  ...methods,
  ...liveness,
  ...links,
});

export const client: Scenarios = Object.fromEntries(
  named.map(([name, scenario]) => [name, withSessionContract(scenario)]),
);
