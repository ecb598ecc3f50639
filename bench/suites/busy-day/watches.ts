// The watches of a session, on random nodes of the filled tree.

import { randomInt } from 'node:crypto';
import { setWatchesFrame } from '../../generator/requests.ts';
import { fillPath } from '../../generator/workloads.ts';

export const watchesPerSession = 50;

export const randomWatches = (count: number, nodes: number): Buffer =>
  setWatchesFrame(Array.from({ length: count }, () => fillPath(randomInt(nodes))));
