// The lessons, in the order in which they build on each other.

import { election, majority, write } from './basics.ts';
import { fencing, sessionExpiry, staleRead } from './clients.ts';
import { catchUp, leaderDies, minority } from './failures.ts';
import type { Lesson } from './lesson.ts';
import { observer, reconfig } from './members.ts';
import { paxos } from './paxos.ts';
import { lockQueue, workQueue } from './recipes.ts';

export const lessons: readonly Lesson[] = [
  majority,
  election,
  write,
  leaderDies,
  minority,
  staleRead,
  catchUp,
  observer,
  reconfig,
  sessionExpiry,
  fencing,
  lockQueue,
  workQueue,
  paxos,
];
