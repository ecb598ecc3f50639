// The thread in which the runs take place.

import { parentPort } from 'node:worker_threads';
import type { Task } from './campaign.ts';
import { explore } from './run/explore.ts';
import { scenarios } from './scenarios/all.ts';

// Warnings go to the trace, and capturing stacks would slow the runs down.
process.removeAllListeners('warning');
Error.stackTraceLimit = 0;

parentPort!.on('message', ({ scenario, seed }: Task) => {
  void explore(scenarios[scenario], `${scenario} ${seed}`).then((explored) => parentPort!.postMessage(explored));
});
