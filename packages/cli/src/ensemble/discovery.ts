// Discovers an ensemble: queries the servers of --server, reads /zookeeper/config from one, then queries the other
// members.

import type { Ask, Port, ServerFacts } from '@corral/admin-client';
import type { Endpoint } from '@corral/client';
import { addressesOf, clientEndpoint } from '@corral/doctor';
import type { Seen } from '@corral/doctor';
import { formatHostPort, parseEnsembleConfig } from '@corral/protocol';
import type { EnsembleConfig, Member } from '@corral/protocol';

export interface Collected {
  readonly seen: readonly Seen[];
  readonly config: EnsembleConfig | 'standalone' | null;
}

export interface Queried {
  readonly endpoint: Port;
  readonly facts: ServerFacts;
}

/** Reads /zookeeper/config from one of the endpoints; null on failure. */
export type ReadConfig = (endpoints: readonly Endpoint[]) => Promise<string | null>;

/** Unless `isWhole`, `value` is only the id's lowest byte. Null if unknown. */
export type ReportedId = { readonly value: number; readonly isWhole: boolean } | null;

/** Resolves a host name; empty on failure. */
export type Resolve = (host: string) => Promise<readonly string[]>;

export type Identify = (endpoint: Port, facts: ServerFacts) => Promise<ReportedId>;

interface Queries {
  readonly ask: Ask;
  readonly identify: Identify;
  readonly resolve?: Resolve;
  /** True if `ask` reaches only the given servers. Each of them is then identified, as it may be a tunnel. */
  readonly isGivenOnly?: boolean;
}

export async function collect(
  { endpoints }: { readonly endpoints: readonly Port[] },
  { ask, readConfig, ...queries }: Queries & { readonly readConfig: ReadConfig },
): Promise<Collected> {
  const asked = await Promise.all(endpoints.map(async (endpoint) => ({ endpoint, facts: await ask(endpoint) })));
  const serving = asked.filter(({ facts }) => facts.kind === 'serving').map(({ endpoint }) => endpoint);
  const text = serving.length === 0 ? null : await readConfig(serving);
  const config = text ? parseEnsembleConfig(text) : undefined;
  const seen = await askMembers(config, asked, { ask, ...queries });
  return { seen, config: config ?? (text === '' ? 'standalone' : null) };
}

const unmatched = ({ endpoint, facts }: Queried): Seen => ({
  id: null,
  address: formatHostPort(endpoint),
  type: null,
  facts,
});

/** Matches the queried servers to the members, and asks the other members. */
export async function askMembers(
  config: EnsembleConfig | undefined,
  asked: readonly Queried[],
  { ask, identify, resolve = addressesOf, isGivenOnly = false }: Queries,
): Promise<Seen[]> {
  if (config === undefined) return asked.map(unmatched);
  const members = [...config.members.values()].sort((a, b) => a.sid - b.sid);
  const open = new Set(asked);
  const ports = asked.map(({ endpoint }) => endpoint.port);
  const endpoints = new Map(members.map((member) => [member, clientEndpoint(member, members, ports)]));
  const isUnclear = isGivenOnly || [...endpoints.values()].includes(null);
  // Detects a TLS address that the configuration omits: a member with both client ports lists the plaintext one.
  const isUnlisted = ({ endpoint: { tls, port } }: Queried): boolean =>
    tls !== undefined && members.every(({ client }) => client?.port !== port);
  const known =
    isUnclear || asked.some(isUnlisted) ? await idsOf(asked, members, identify) : new Map<number, Queried>();
  for (const one of known.values()) open.delete(one);
  const take = async (member: Member): Promise<Seen> => {
    const { sid: id, role: type } = member;
    const endpoint = endpoints.get(member) ?? null;
    const one = known.get(id) ?? (endpoint === null ? null : await sameServer(endpoint, [...open], resolve));
    if (one !== null) open.delete(one);
    const at = one?.endpoint ?? endpoint;
    if (at === null)
      return { id, address: member.addresses[0].host, type, facts: { kind: 'not asked', reason: noAddress } };
    // Query again: the session that read the configuration has advanced the zxid.
    const facts = one?.facts.kind === 'unreachable' ? one.facts : await ask(at);
    return { id, address: formatHostPort(at), type, facts };
  };
  const seen = (await Promise.all(members.map(take))).map((one, _, all) => matchLast(one, all, open));
  // A single given address is only used to find the members. If several were given, also list those that match no
  // member.
  return asked.length === 1 && !isUnclear ? seen : [...seen, ...[...open].map(unmatched)];
}

/** Pairs the last unmatched member with the last unmatched address, if that server is not serving. */
function matchLast(one: Seen, all: readonly Seen[], open: Set<Queried>): Seen {
  const [left, ...others] = open;
  const unknown = all.filter(({ facts }) => facts.kind === 'not asked');
  if (one.facts.kind !== 'not asked' || unknown.length > 1 || others.length > 0) return one;
  if (open.size === 0 || left.facts.kind === 'serving') return one;
  open.delete(left);
  return { ...one, address: formatHostPort(left.endpoint), facts: left.facts };
}

const noAddress = 'its client address is not in the configuration: name it with --server';

/** A one-byte id from a session id counts only if it is unambiguous. */
export function sidOf(id: ReportedId, members: readonly Member[]): number | undefined {
  if (id === null) return undefined;
  const fitting = members.filter(({ sid }) => (id.isWhole ? sid === id.value : sid % 256 === id.value));
  return fitting.length === 1 ? fitting[0].sid : undefined;
}

/** Maps server ids to the queried servers. */
async function idsOf(
  asked: readonly Queried[],
  members: readonly Member[],
  identify: Identify,
): Promise<Map<number, Queried>> {
  const reported = await Promise.all(asked.map(async (one) => ({ one, id: await identify(one.endpoint, one.facts) })));
  const found = new Map<number, Queried>();
  for (const { one, id } of reported) {
    const sid = sidOf(id, members);
    if (sid !== undefined) found.set(sid, one);
  }
  return found;
}

/** Finds the queried server with this endpoint, comparing resolved addresses if the names differ. */
async function sameServer(endpoint: Endpoint, asked: readonly Queried[], resolve: Resolve): Promise<Queried | null> {
  const samePort = asked.filter((one) => one.endpoint.port === endpoint.port);
  const sameName = samePort.find((one) => one.endpoint.host === endpoint.host);
  if (sameName !== undefined || samePort.length === 0) return sameName ?? null;
  const addresses = await resolve(endpoint.host);
  for (const one of samePort) {
    const others = await resolve(one.endpoint.host);
    if (others.some((address) => addresses.includes(address))) return one;
  }
  return null;
}
