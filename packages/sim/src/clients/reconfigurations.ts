// Reconfig requests: incremental (join, leave, change of role) or with a full member list.

import { formatMember, systemPaths, zxidZero } from '@corral/protocol';
import type { Member } from '@corral/protocol';
import { linesOf } from './reconfig-check.ts';
import type { Reconfig } from './clients.ts';
import { memberOf } from '../cluster/cluster.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { drawHierarchy } from '../knobs/features.ts';
import { hierarchyOf } from '../knobs/hierarchy.ts';
import type { Hierarchy } from '../knobs/hierarchy.ts';
import type { Random } from '../base/random.ts';

type Role = Member['role'];
type Roles = readonly (readonly [sid: number, role: Role])[];

const listOf = (roles: Roles): string =>
  roles.map(([sid, role]) => `server.${sid}=${formatMember(memberOf(sid, role))}`).join(',');

export const changeMembers = (joining: Roles, leaving: readonly number[]): Reconfig => ({
  kind: 'reconfig',
  path: systemPaths.config,
  joining: listOf(joining),
  leaving: leaving.join(','),
  members: '',
});

export const replaceMembers = (members: Roles, hierarchy: Hierarchy = {}): Reconfig => ({
  kind: 'reconfig',
  path: systemPaths.config,
  joining: '',
  leaving: '',
  members: [listOf(members), ...linesOf({ version: zxidZero, members: new Map(), ...hierarchy })].join(','),
});

/** A random membership change. It may be invalid, which the leader must detect. */
export function drawReconfiguration(cluster: Cluster, random: Random): Reconfig {
  const change = drawChange(cluster, random);
  if (!random.chance(35)) return change;
  // Makes the reconfig conditional on the current version or, sometimes, on the stale previous one.
  const read = cluster.auditor.ghost.configs.at(random.chance(70) ? -1 : -2);
  return { ...change, version: read?.version ?? 0 };
}

function drawChange(cluster: Cluster, random: Random): Reconfig {
  const sids = random.shuffle([...cluster.nodes.keys()]);
  const voters = cluster.voters.length;
  // An ensemble with groups rejects incremental reconfigs, so it mostly gets a full member list.
  if (random.chance(cluster.auditor.ghost.hierarchy.groups === undefined ? 30 : 85)) {
    const size = random.between(2, sids.length);
    const hierarchy = random.chance(40) ? hierarchyOf(sids.slice(0, size), drawHierarchy(random)) : {};
    return replaceMembers(
      sids.slice(0, size + 1).map((sid, i) => [sid, i < size ? 'participant' : 'observer']),
      hierarchy,
    );
  }
  const joining: [number, Role][] = [];
  const leaving: number[] = [];
  for (const sid of sids.slice(0, random.between(1, 2))) {
    const isVoter = cluster.voters.includes(sid);
    // Favors adding a voter while there are fewer than four.
    if (!isVoter && random.chance(voters < 4 ? 80 : 50)) joining.push([sid, 'participant']);
    else if (random.chance(40)) joining.push([sid, 'observer']);
    else leaving.push(sid);
  }
  return changeMembers(joining, leaving);
}
