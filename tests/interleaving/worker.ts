// The thread in which the runs take place.

import { AsyncLocalStorage } from 'node:async_hooks';
import { parentPort } from 'node:worker_threads';
import type { Task } from './campaign.ts';
import { explore, exploreRace } from './run/explore.ts';

// Warnings go to the trace, and capturing stacks would slow the runs down.
process.removeAllListeners('warning');
Error.stackTraceLimit = 0;
// The first lock would enable async hooks, which change how V8 reports awaits. They must be the same in every run.
new AsyncLocalStorage().enterWith(true);

parentPort!.on('message', ({ scenario, race, isSample, seed }: Task) => {
  const exploring = race === undefined ? explore(scenario, seed) : exploreRace(scenario, race, seed, isSample);
  void exploring.then((explored) => parentPort!.postMessage(explored));
});
