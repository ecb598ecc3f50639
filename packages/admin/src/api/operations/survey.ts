// The ensemble as one of its members sees it. It asks the others with `srvr`, as `corral cluster status` does, and adds what
// it knows from its own connections to them.

import { askServer, shortVersion } from '@corral/admin-client';
import type { ServerFacts } from '@corral/admin-client';
import type { Ensemble } from '@corral/api';
import {
  Inquiry,
  RollCall,
  catchUpMs,
  clientEndpoint,
  clusterStatus,
  isQuorum,
  laggingMembers,
  reportOf,
  roundMs,
  verdictOf,
  withoutNamespaces,
} from '@corral/doctor';
import type { ClusterStatus, LiveFacts, MemberStatus, Report, Seen } from '@corral/doctor';
import { monitorEntries, noNames, requestLatency, vote } from '@corral/member';
import type { EnsembleStatus } from '@corral/member';
import { formatMember, formatZxid } from '@corral/protocol';
import type { HostPort, Member } from '@corral/protocol';
import type { ApiParts } from '../context/call.ts';
import { withKnownLag } from './unchecked.ts';

type Parts = Pick<ApiParts, 'facts' | 'host'>;

/** The timeout of a query for the diagnosis. */
export const askMsMax = 1000;
/** A leader pings twice a tick, and its learners answer. A member whose next packet is this late is silent. */
const overdueMs = 500;

const addressText = ({ host, port }: HostPort): string => `${host.includes(':') ? `[${host}]` : host}:${port}`;

export class Survey {
  #last: { readonly status: Promise<ClusterStatus>; readonly version: unknown; freshUntil: number } | undefined;
  readonly #rollCall = new RollCall();
  readonly #inquiry = new Inquiry(askMsMax);
  /** The inquiry under way, or that of the cached status. */
  #asked: { readonly status: ClusterStatus; readonly facts: Promise<LiveFacts> } | undefined;

  /** The status of all members. Never rejects: an unreachable member is reported in the result. */
  status(parts: Parts): Promise<ClusterStatus> {
    const version = parts.facts.ensemble()?.config.version;
    const last = this.#last;
    const now = performance.now();
    if (last !== undefined && last.version === version && now < last.freshUntil) return last.status;
    const started = (this.#last = { status: survey(parts, this.#rollCall), version, freshUntil: Infinity });
    return started.status.finally(() => (started.freshUntil = now + roundMs));
  }

  /** What the members tell the diagnosis. */
  async facts(parts: Parts): Promise<LiveFacts> {
    const status = await this.status(parts);
    if (this.#asked?.status !== status) this.#asked = { status, facts: this.#inquire(status, parts) };
    return this.#asked.facts;
  }

  async #inquire(status: ClusterStatus, parts: Parts): Promise<LiveFacts> {
    const { facts } = parts;
    const ensemble = facts.ensemble();
    const endpoints = new Map<string, HostPort>();
    // A member whose state came from Zab has not answered on its client port.
    for (const { id, address } of status.members.filter(
      ({ state, version }) => state === 'not serving' || version !== null,
    )) {
      const member = ensemble?.config.members.get(id ?? -1);
      const endpoint = member && endpointOf(member, ensemble!, parts);
      if (endpoint && id !== ensemble?.sid) endpoints.set(address, endpoint);
    }
    const own = ownName(status, ensemble?.sid ?? null);
    const [{ reports, resolved }, lagging] = await Promise.all([
      this.#inquiry.reports(status, endpoints, new Map([[own, ownReport(parts)]])),
      laggingMembers(status, ({ address }) => {
        const endpoint = endpoints.get(address);
        return address === own ? Promise.resolve(ownFacts(parts)) : endpoint && askServer(endpoint, askMsMax);
      }),
    ]);
    return { status, reports: withoutNamespaces(reports), resolved, lagging, named: new Set([own]) };
  }
}

/** The key of this server's report. Members on one host share their address if their client ports are unknown. */
function ownName({ members }: ClusterStatus, sid: number | null): string {
  const address = members.find(({ id }) => id === sid)?.address;
  const isShared = members.some((other) => other.id !== sid && other.address === address);
  return address === undefined || isShared ? 'this server' : address;
}

function ownReport({ facts }: Parts): Report {
  const metrics = Object.fromEntries([...monitorEntries(facts, noNames)].map(({ name, value }) => [name, value]));
  const from = Date.now();
  return reportOf({ metrics, vote: vote(facts), asked: [from, Date.now()] });
}

const endpointOf = (member: Member, { config }: EnsembleStatus, { facts }: Parts): HostPort | null =>
  clientEndpoint(
    member,
    [...config.members.values()],
    facts.config.clientPort === undefined ? [] : [facts.config.clientPort],
  );

async function survey(parts: Parts, rollCall: RollCall): Promise<ClusterStatus> {
  const { config } = parts.facts;
  const ensemble = parts.facts.ensemble();
  if (ensemble === undefined) {
    const port = config.clientPort ?? config.secureClientPort ?? 0;
    const address = addressText({ host: config.clientPortAddress ?? '0.0.0.0', port });
    return clusterStatus([{ id: null, address, type: null, facts: ownFacts(parts) }], 'standalone');
  }
  const members = [...ensemble.config.members.values()].sort((a, b) => a.sid - b.sid);
  const before = ownFacts(parts);
  const silent = new Set<number | null>();
  const seen = await Promise.all(
    members.map(async (member): Promise<Seen> => {
      const endpoint = endpointOf(member, ensemble, parts);
      const address = endpoint?.port ? addressText(endpoint) : member.addresses[0].host;
      const isAsked = endpoint !== null && config.clientPort !== undefined && member.sid !== ensemble.sid;
      const reported = isAsked ? (await rollCall.ask(endpoint)).facts : unaskedFacts(member, ensemble);
      if (reported.kind !== 'serving') silent.add(member.sid);
      const facts = reported.kind === 'serving' ? reported : fromZab(member, parts, reported);
      return { id: member.sid, address, type: member.role, facts };
    }),
  );
  // Sample the leader first and a follower last, so that the time between samples does not appear as lag.
  const own = cutOff(parts) ?? (ensemble.state === 'leading' ? before : ownFacts(parts));
  const withSelf = seen.map((one) => (one.id === ensemble.sid ? { ...one, facts: own } : one));
  const status = clusterStatus(withSelf, ensemble.config);
  // Zab tells a learner who leads in which epoch, but not how far the leader is ahead.
  const lacksZxid = (id: number | null): boolean => id === ensemble.leader && id !== ensemble.sid && silent.has(id);
  const { learners } = parts.facts.ensemble()!;
  // An observer acknowledges nothing, so the leader sees in its queue that it lags, but not by how much.
  const lacksLag = ({ id, role }: MemberStatus): boolean =>
    role === 'observer' &&
    silent.has(id) &&
    learners.some(({ sid, queuedMs = 0 }) => sid === id && queuedMs > catchUpMs);
  return withKnownLag({
    ...status,
    members: status.members.map((member) => ({
      ...member,
      ...(lacksZxid(member.id) && { zxid: null }),
      ...(lacksLag(member) && { lag: null }),
    })),
  });
}

const notAsked: ServerFacts = {
  kind: 'not asked',
  reason: 'no plaintext client port is known for this member; corral console can check all members',
};

/** A leader knows all of its followers, but an observer may be connected to an observer master instead. */
const unaskedFacts = ({ role }: Member, { state }: EnsembleStatus): ServerFacts =>
  state === 'leading' && role === 'participant'
    ? { kind: 'unreachable', reason: 'it is not in sync with this leader' }
    : notAsked;

function ownFacts({ facts, host }: Parts): ServerFacts {
  const { serving, reason } = facts.serving();
  if (!serving) return { kind: 'not serving', reason };
  const { connections } = host.engine.inspect();
  return {
    kind: 'serving',
    mode: facts.mode(),
    zxid: BigInt(facts.lastZxid()),
    clients: connections.size,
    latencyMs: requestLatency(facts.metrics),
    version: shortVersion(facts.version),
  };
}

/** A role and its connections outlast a silence by many seconds, so they alone do not show that a member serves. */
const isSilent = (heardAt: number | undefined, { facts }: Parts): boolean =>
  heardAt !== undefined && facts.now() - heardAt > facts.config.tickTimeMs / 2 + overdueMs;

/** The status of this server if it still has its role, but can commit nothing. */
function cutOff(parts: Parts): ServerFacts | undefined {
  const { sid, config, leader, leaderHeardAt, learners } = parts.facts.ensemble()!;
  if (leader === undefined) return undefined;
  if (isSilent(leaderHeardAt, parts)) return { kind: 'not serving', reason: 'it does not hear its leader' };
  const heard = learners.filter(({ heardAt }) => !isSilent(heardAt, parts)).map((learner) => learner.sid);
  const lacksQuorum = leader === sid && !isQuorum(config, new Set([sid, ...heard]));
  return lacksQuorum ? { kind: 'not serving', reason: 'it does not hear a quorum' } : undefined;
}

/** A member's status according to Zab, for one that has not reported to serve: a firewall or TLS may block `srvr`. */
function fromZab({ sid }: Member, parts: Parts, reported: ServerFacts): ServerFacts {
  const { leader, leaderHeardAt, learners } = parts.facts.ensemble()!;
  const learner = learners.find((one) => one.sid === sid && one.isSynced);
  if (sid !== leader && learner === undefined) return reported;
  if (isSilent(learner?.heardAt ?? leaderHeardAt, parts))
    return { kind: 'unreachable', reason: 'it has fallen silent', absence: 'silent' };
  const mode = learner === undefined ? 'leader' : learner.isObserver ? 'observer' : 'follower';
  const zxid = BigInt(learner?.lastZxid ?? parts.facts.lastZxid());
  return { kind: 'serving', mode, zxid, clients: null, latencyMs: null, version: null };
}

export function ensembleJson(status: ClusterStatus, { facts }: Parts): Ensemble {
  const { members, leader } = status;
  const ensemble = facts.ensemble();
  return {
    members: members.map(({ latencyMs: _, absence: _absence, ...member }) => {
      const configured = ensemble?.config.members.get(member.id ?? -1);
      const line = configured === undefined ? null : formatMember(configured);
      return { ...member, line, isSelf: member.id === (ensemble?.sid ?? null) };
    }),
    leader,
    quorum: verdictOf(status, ensemble?.config).quorum,
    version: ensemble === undefined ? null : formatZxid(ensemble.config.version),
    reconfigEnabled: ensemble !== undefined && facts.config.reconfigEnabled,
  };
}
