// Computes member status, lag and quorum health. Pure: the CLI and the HTTP API collect the input and show the result.

import type { Absence, Latency, ServerFacts } from '@corral/admin-client';
import type { Alert } from '@corral/api';
import type { EnsembleConfig, HostPort, Member, MemberRole } from '@corral/protocol';
import { isAnyAddress } from './change.ts';
import { count, observersOf, quorumFacts, survivesWords } from './quorum.ts';

/** One server: its configuration entry and its `srvr` response. */
export interface Seen {
  /** The server id; null if the server is not in the configuration, or the configuration is unknown. */
  readonly id: number | null;
  readonly address: string;
  readonly type: MemberRole | null;
  readonly facts: ServerFacts;
}

export interface MemberStatus {
  readonly id: number | null;
  readonly address: string;
  readonly type: MemberRole | null;
  readonly state: ServerFacts['kind'];
  /** Why the server is not serving; null while it is. */
  readonly reason: string | null;
  /** The kind of `reason`, if the connection has failed. It is for the diagnosis, and no part of any output. */
  readonly absence?: Absence | undefined;
  readonly role: string | null;
  readonly zxid: string | null;
  readonly epoch: number | null;
  /** Number of transactions by which this member lags the leader. */
  readonly lag: number | null;
  readonly clients: number | null;
  readonly latencyMs: Latency | null;
  readonly version: string | null;
}

export interface ClusterStatus {
  readonly members: readonly MemberStatus[];
  readonly leader: number | null;
  readonly quorum: {
    readonly voters: number;
    readonly up: number;
    readonly size: number;
    readonly survives: number;
    readonly summary: string;
  } | null;
  /** Descriptions of what is wrong with the ensemble; empty if it is healthy. */
  readonly problems: readonly string[];
}

/** Combines the members' responses into the ensemble's status. `config` is null if no server reported one. */
export function clusterStatus(seen: readonly Seen[], config: EnsembleConfig | 'standalone' | null): ClusterStatus {
  const newest = newestZxid(seen);
  const members = seen.map((one) => memberStatus(one, newest));
  const leaders = members.filter(({ role }) => role === 'leader');
  const quorum = config === null || config === 'standalone' ? null : quorumStatus(members, config);
  const problems = problemsOf({ members, quorum }).map(({ text }) => text);
  if (config === null) problems.push('the voters are unknown: no server reported the ensemble configuration');
  return { members, leader: leaders.length === 1 ? leaders[0].id : null, quorum, problems };
}

/** An English message, with the key and values that the console needs to translate it. */
export type Sentence = Pick<Alert, 'text' | 'kind' | 'values'>;

export function problemsOf({ members, quorum }: Pick<ClusterStatus, 'members' | 'quorum'>): Sentence[] {
  const leaders = members.filter(({ role }) => role === 'leader');
  const problems = members
    .filter(({ state }) => state !== 'serving')
    .map(({ id, address, state, reason }): Sentence => ({
      text: `${nameOf(id, address)} ${state === 'not asked' ? 'was' : 'is'} ${state}: ${reason ?? ''}`,
      kind: 'absent',
      values: { id, address, state, reason },
    }));
  // The leader may be one of the members that could not be queried.
  if (quorum !== null && leaders.length === 0 && !isQuorumSeen(members))
    problems.push({ text: 'no server reports being the leader', kind: 'leaderless' });
  if (leaders.length > 1) {
    const names = leaders.map(({ id, address, epoch }) => `${nameOf(id, address)} (epoch ${epoch ?? '?'})`);
    problems.push({
      text: `several servers report being the leader: ${names.join(', ')}; the one with the highest epoch is current`,
      kind: 'rivals',
      values: { ids: leaders.map(({ id }) => id).join(', '), epochs: leaders.map(({ epoch }) => epoch).join(', ') },
    });
  }
  return problems;
}

export const nameOf = (id: number | null, address: string): string =>
  id === null ? `the server at ${address}` : `server ${id} (${address})`;

/** The highest zxid among the leaders, or among all serving members if no leader responded. */
function newestZxid(seen: readonly Seen[]): bigint {
  const serving = seen.flatMap(({ facts }) => (facts.kind === 'serving' ? [facts] : []));
  const leading = serving.filter(({ mode }) => mode === 'leader');
  const zxids = (leading.length > 0 ? leading : serving).map(({ zxid }) => zxid);
  return zxids.reduce((newest, zxid) => (zxid > newest ? zxid : newest), 0n);
}

const epochOf = (zxid: bigint): number => Number(zxid >> 32n);
const counterOf = (zxid: bigint): number => Number(zxid & 0xffff_ffffn);

/** A member's lag in transactions. Servers are queried at different times, so a follower may appear to be ahead. */
function lagOf(zxid: bigint, newest: bigint): number {
  if (zxid >= newest) return 0;
  return epochOf(zxid) === epochOf(newest) ? Number(newest - zxid) : counterOf(newest);
}

function memberStatus({ id, address, type, facts }: Seen, newest: bigint): MemberStatus {
  const about = { id, address, type, state: facts.kind };
  if (facts.kind !== 'serving') {
    const silent = { role: null, zxid: null, epoch: null, lag: null, clients: null, latencyMs: null, version: null };
    return { ...about, reason: facts.reason, ...('absence' in facts && { absence: facts.absence }), ...silent };
  }
  const { mode, zxid, clients, latencyMs, version } = facts;
  const lag = lagOf(zxid, newest);
  return {
    ...about,
    reason: null,
    role: mode,
    zxid: `0x${zxid.toString(16)}`,
    epoch: epochOf(zxid),
    lag,
    clients,
    latencyMs,
    version,
  };
}

/** A leader or follower had a quorum a few seconds ago, even if not all of its members could be queried. */
export const isQuorumSeen = (members: readonly MemberStatus[]): boolean =>
  members.some(({ role }) => role === 'leader') ||
  (members.some(({ role }) => role === 'follower') && members.some(({ state }) => state === 'not asked'));

/** The voters that lead or follow. A leader that has not yet noticed its successor is none of them. */
export function servingVoters(members: readonly MemberStatus[]): number[] {
  const newest = Math.max(...members.map(({ role, epoch }) => (role === 'leader' ? (epoch ?? 0) : 0)));
  const serves = ({ role, epoch }: MemberStatus): boolean =>
    role === 'follower' || (role === 'leader' && (epoch ?? 0) === newest);
  return members.flatMap((one) => (one.id !== null && one.type === 'participant' && serves(one) ? [one.id] : []));
}

function quorumStatus(members: readonly MemberStatus[], config: EnsembleConfig): ClusterStatus['quorum'] {
  const up = servingVoters(members);
  const { voters, size, survives } = quorumFacts(config, up);
  const observers = observersOf(config);
  const observersUp = members.filter(({ id, role }) => id !== null && observers.includes(id) && role !== null).length;
  const watching = observers.length === 0 ? '' : `; ${count(observers.length, 'observer')}, ${observersUp} up`;
  const outcome =
    survives < 0
      ? isQuorumSeen(members)
        ? 'a quorum exists, but not all of its members were reached'
        : `no quorum, which needs ${size}`
      : survives === 0 && up.length < voters.length
        ? 'survives no further failure'
        : survivesWords(survives);
  const summary = `${count(voters.length, 'voter')}, ${up.length} up, ${outcome}${watching}`;
  return { voters: voters.length, up: up.length, size, survives, summary };
}

/** If server.N has no client port, assumes the port that all known servers share, unless the host has several members. */
export function clientEndpoint(member: Member, members: readonly Member[], ports: readonly number[]): HostPort | null {
  const memberHost = member.addresses[0].host;
  const isTls = ports.length === 0 || members.some(({ secureClient }) => ports.includes(secureClient?.port ?? -1));
  const listed = (isTls ? member.secureClient : undefined) ?? member.client;
  if (listed !== undefined) {
    const { host, port } = listed;
    return { host: isAnyAddress(host) ? memberHost : host, port };
  }
  const [first, ...others] = new Set(ports);
  const isAlone = members.filter(({ addresses }) => addresses[0].host === memberHost).length === 1;
  return isAlone && others.length === 0 ? { host: memberHost, port: first } : null;
}
