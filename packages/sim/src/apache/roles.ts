// Members that speak as Apache ZooKeeper does: a second, plain leader and learner on top of Corral's election, disk and tree.
// They keep Apache's packets, its orders and its intolerance, but not the ways in which it loses data, so all rules hold.

import type { Roles } from '@corral/core';
import type { Ghost } from '../ghost/ghost.ts';
import type { Dialect } from './dialects.ts';
import { ApacheLeader } from './leader.ts';
import { ApacheLearner } from './learner.ts';

export const apacheRoles = (dialect: Dialect, ghost: Ghost): Roles => ({
  leader: (parts) => new ApacheLeader({ ...parts, dialect, ghost }),
  learner: (parts, leader, kind) => new ApacheLearner({ ...parts, dialect, ghost }, leader, kind),
});
