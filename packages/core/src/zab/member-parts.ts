// Builds the parts of a member that outlive its roles, and connects them to each other and to the state machine in
// zab-node.ts. Nothing is started here.

import type { JuteWriter } from '@corral/protocol';
import type { EnsembleHost } from '../contract/effects.ts';
import { Configuration } from './configuration.ts';
import { Divergence } from './divergence.ts';
import { Elector } from './election/elector.ts';
import type { ElectorCalls } from './election/elector.ts';
import type { Progress } from './election/safety/guards.ts';
import { HistoryIdentity } from './history-identity.ts';
import { JoinBackoff } from './join-backoff.ts';
import { Leader, uncountedBy } from './leading/leader.ts';
import { Learner } from './learning/learner.ts';
import { MemberState } from './member-state.ts';
import type { ZabStart } from './member-state.ts';
import { Ports } from './ports.ts';
import type { RoleParts, Roles } from './role-parts.ts';
import { Roster } from './roster.ts';
import { Suspicion } from './suspicion.ts';
import { ZabDisk } from './zab-disk.ts';
import type { Application, EnsembleOptions, Role, RoleOwner } from './zab.ts';

export interface ZabParts {
  readonly options: EnsembleOptions;
  readonly host: EnsembleHost;
  readonly app: Application;
  readonly start: ZabStart;
  readonly roles: Roles;
  readonly random: () => number;
  /** Frames a payload as a log record, and returns the offset of the payload. */
  readonly frame: (out: JuteWriter, payload: Uint8Array) => number;
}

/** The calls from the parts to the state machine, beyond those of a role to its owner. */
interface NodeCalls extends ElectorCalls {
  /** The history was truncated, or replaced by a snapshot. */
  readonly historyReplaced: () => void;
}

interface MemberParts {
  readonly roleParts: RoleParts;
  readonly configuration: Configuration;
  readonly backoff: JoinBackoff;
  readonly elector: Elector;
  readonly ports: Ports;
}

export function buildMember(given: ZabParts, node: RoleOwner, calls: NodeCalls): MemberParts {
  const { options, host, app, start, roles, random, frame } = given;
  const { role } = calls;

  // The state in memory. A changed configuration reaches the disk and the election port, which are built below.
  const configuration = new Configuration(options, (which, config) => {
    if (role()?.isServing === true) disk.recordVoters();
    disk.writeConfig(which, config);
    elector.mesh.configured(local.now);
  });
  const local: MemberState = new MemberState(options, configuration, start, host);
  const divergence = new Divergence(local, node);

  // The disk, and the state that is kept on it.
  const disk: ZabDisk = new ZabDisk({
    host,
    local,
    app,
    divergence,
    frame,
    isEmpty: start.isEmpty,
    requestTurn: () => node.requestTurn(),
    accepted: (zxid) => role()?.accepted(zxid),
    replaced: calls.historyReplaced,
  });
  const identity = new HistoryIdentity(local, disk, node, start.epochs.historyId ?? 0, random);
  const roster = new Roster(local, disk, start.roster, start.newKey);
  const sendLease: RoleParts['sendLease'] = (to, message) => elector.mesh.sendLease(to, message, local.now);
  const suspicion = new Suspicion({
    local,
    disk,
    node,
    broadcast: (message) => elector.mesh.broadcastSuspicion(message, local.now),
  });
  const roleParts: RoleParts = { local, disk, node, app, identity, roster, divergence, suspicion, sendLease };

  // The election.
  const backoff = new JoinBackoff(random, options.initLimitMs);
  const elector: Elector = new Elector({
    ...roleParts,
    ...calls,
    host,
    random,
    roles,
    backoff,
    configuration,
    progress: () => progressOf(role()),
  });

  // Each connection of another member belongs either to the election or to the role.
  const ports = new Ports({ mesh: elector.mesh, role, mayLead: () => mayLead(role()), waitMs: options.initLimitMs });

  return { roleParts, configuration, backoff, elector, ports };
}

/** True if the next role may be that of the leader, so that a learner's early connection is worth keeping. */
function mayLead(role: Role | undefined): boolean {
  return role === undefined || (role instanceof Learner && role.isEnding);
}

function progressOf(role: Role | undefined): Progress {
  return {
    hasQuorum: role?.isServing === true || (role instanceof Learner && role.sync.kind !== 'none'),
    uncounted: role instanceof Leader && !role.isServing ? uncountedBy(role) : [],
  };
}
