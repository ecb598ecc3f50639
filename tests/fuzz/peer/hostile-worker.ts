// Runs a behavior in a worker thread, so that it does not delay the test's own clients.

import { parentPort, workerData } from 'node:worker_threads';
import type { Place } from './behavior.ts';
import { hostileLearners } from './hostile-learners.ts';
import { hostileVoters } from './hostile-voters.ts';

const { name, place, actMs } = workerData as { name: string; place: Place; actMs: number };
const { act } = [...hostileLearners, ...hostileVoters].find((row) => row.name === name)!;
parentPort!.postMessage('started');
const until = Date.now() + actMs;
await act({ ...place, isOver: () => Date.now() > until });
process.exit();
