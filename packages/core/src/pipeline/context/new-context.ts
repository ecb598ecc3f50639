// Builds the state that the pipeline stages share.

import { JuteWriter } from '@corral/protocol';
import { Permissions } from '../../acl/permissions.ts';
import { makeSchemes } from '../../acl/schemes.ts';
import { thresholdsOf } from '../../base/thresholds.ts';
import type { Host } from '../../contract/effects.ts';
import type { ReplicaOptions } from '../../contract/options.ts';
import { ReplicaStats } from '../../contract/stats.ts';
import { Throttle } from '../../limits/throttle.ts';
import { SessionPasswords } from '../../sessions/passwords.ts';
import type { RosterView } from '../../sessions/passwords.ts';
import { SessionIds } from '../../sessions/session-id.ts';
import type { State } from '../../state/state.ts';
import { WatchTable } from '../../watches/watch-table.ts';
import { LongReplies } from '../connection/long-replies.ts';
import { ClientMemory } from '../connection/memory-budget.ts';
import { WorkBudget } from '../connection/work-budget.ts';
import { AccessGuard } from './access-guard.ts';
import { Arena } from './arena.ts';
import { Audit } from './audit.ts';
import type { Context } from './context.ts';
import type { Ordering } from './ordering.ts';
import { Outstanding } from './outstanding.ts';

type FromStages = Pick<Context, 'connections' | 'locals' | 'touchSession' | 'markDirty' | 'sendNow' | 'disconnect'>;

const schemesOf = ({ digestSchemeEnabled, digest, superDigest, x509, sasl }: ReplicaOptions): Context['schemes'] =>
  makeSchemes({ digestEnabled: digestSchemeEnabled, digest, superDigest, x509, sasl });

const rosterOf = ({ roster }: Ordering): RosterView => roster ?? { key: '', isAllCorral: true };

/** The parts that each role begins anew. */
export function roleContext(
  { state, options, permissions }: Pick<Context, 'state' | 'options' | 'permissions'>,
  ordering: Ordering,
): Pick<Context, 'outstanding' | 'access' | 'epoch'> {
  return {
    outstanding: new Outstanding(state.tree, ordering.kind === 'leading' && options.digestEnabled),
    access: new AccessGuard(state, permissions, rosterOf(ordering)),
    epoch: ordering.kind === 'readOnly' ? 0 : (ordering.epoch ?? 0),
  };
}

export function newContext(
  options: ReplicaOptions,
  host: Host,
  state: State,
  ordering: Ordering,
  before: Context | undefined,
  stages: FromStages,
): Context {
  const schemes = schemesOf(options);
  const permissions = new Permissions(schemes, options.skipAcl);
  const thresholds = thresholdsOf(options);
  const work = new WorkBudget(() => host.requestTurn(), thresholds.clientUnitsPerTurn);
  const memory = new ClientMemory(options);
  const stats = before?.stats ?? new ReplicaStats();
  const audited = host.probe?.audited;
  before?.audit?.abandon();
  return {
    ...stages,
    ...roleContext({ state, options, permissions }, ordering),
    options,
    thresholds,
    host,
    state,
    tree: state.tree,
    sessions: state.sessions,
    sessionIds: before?.sessionIds ?? new SessionIds(options.serverId, options.startedAt),
    schemes,
    watches: before?.watches ?? new WatchTable(),
    permissions,
    passwords: new SessionPasswords(options.passwords, rosterOf(ordering)),
    stalled: new Set(),
    stats,
    memory,
    longReplies: new LongReplies({ tree: state.tree, work, memory }, thresholds, stages),
    work,
    throttle: before?.throttle ?? new Throttle(options.throttle),
    throttled: ({ address }, limit) => {
      stats.throttled[limit]++;
      host.note({ kind: 'throttled', limit, address });
    },
    audit: audited && new Audit({ tree: state.tree, work, digest: options.digest }, audited),
    isReadOnly: ordering.kind === 'readOnly',
    arena: new Arena(),
    scratch: new JuteWriter(1024),
    now: 0,
    wall: options.startedAt,
  };
}
