// Simulated Apache members: a second leader and learner on top of Corral's election, disk and tree. They reproduce
// Apache's packets, ordering and strictness, but not its data-loss bugs, so all invariants hold.

import type { Roles } from '@corral/core';
import type { Ghost } from '../ghost/ghost.ts';
import type { Dialect } from './dialects.ts';
import { ApacheLeader } from './leader.ts';
import { ApacheLearner } from './learner.ts';

export const apacheRoles = (dialect: Dialect, ghost: Ghost): Roles => ({
  leader: (parts) => new ApacheLeader({ ...parts, dialect, ghost }),
  learner: (parts, leader, kind) => new ApacheLearner({ ...parts, dialect, ghost }, leader, kind),
});
