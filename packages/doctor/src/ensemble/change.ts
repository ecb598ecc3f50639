// Previews a reconfiguration for the operator: the resulting configuration and its effect on the quorum. The leader
// validates the actual request independently.

import type { Ask } from '@corral/admin-client';
import {
  EnsembleConfigError,
  clientAddressesOf,
  formatHostPort,
  formatMember,
  parseEnsembleConfig,
  parseMember,
} from '@corral/protocol';
import type { EnsembleConfig, HostPort, Member } from '@corral/protocol';
import { observersOf, quorumFacts, votersOf } from './quorum.ts';

/** Joining servers (`server.N=...`) and leaving ids, or the complete new member list. */
export type Change =
  | { readonly kind: 'incremental'; readonly joining: readonly string[]; readonly leaving: readonly number[] }
  | { readonly kind: 'bulk'; readonly members: readonly string[] };

export interface Preview {
  readonly before: EnsembleConfig;
  readonly after: EnsembleConfig;
  /** One line per server that joins, leaves or changes. */
  readonly steps: readonly string[];
  /** Warnings for the operator, none of them fatal. */
  readonly warnings: readonly string[];
  readonly lowersTolerance: boolean;
  readonly changesNothing: boolean;
}

/** Parses a joining server, such as `server.4=host:2888:3888:participant;2181`. */
export function parseJoining(text: string): Member {
  const match = /^server\.(\d{1,3})=(.+)$/.exec(text.trim());
  if (match === null) {
    throw new EnsembleConfigError(`"${text}": write server.N=host:quorumPort:electionPort[:role];clientPort`);
  }
  const member = parseMember(Number(match[1]), match[2]);
  if (clientAddressesOf(member).length === 0) {
    throw new EnsembleConfigError(`"${text}": a server that joins needs its client port after a semicolon: ...;2181`);
  }
  return member;
}

export function preview(before: EnsembleConfig, change: Change): Preview {
  const after = applyChange(before, change);
  refuseSharedAddresses(after);
  const ids = [...new Set([...before.members.keys(), ...after.members.keys()])].sort((a, b) => a - b);
  const steps = ids.flatMap((id) => stepOf(id, before.members.get(id), after.members.get(id)));
  const [now, then] = [quorumFacts(before), quorumFacts(after)];
  const grouping = ({ groups, weights }: EnsembleConfig): string =>
    JSON.stringify([[...(groups ?? [])], [...(weights ?? [])]]);
  if (grouping(before) !== grouping(after)) steps.push('groups or weights change');
  return {
    before,
    after,
    steps,
    warnings: warningsOf(before, after),
    lowersTolerance: then.survives < now.survives,
    changesNothing: steps.length === 0,
  };
}

function applyChange(before: EnsembleConfig, change: Change): EnsembleConfig {
  if (change.kind === 'bulk') return { ...parseEnsembleConfig(change.members.join('\n')), version: before.version };
  if (before.groups !== undefined) {
    const text =
      'this ensemble has groups or weights: change it with a whole list, corral cluster reconfig --members <file>';
    throw Object.assign(new EnsembleConfigError(text), { commands: ['cluster reconfig'] });
  }
  const members = new Map(before.members);
  for (const id of change.leaving) {
    if (!members.delete(id)) throw new EnsembleConfigError(`there is no server ${id}: ${listed([...members.keys()])}`);
  }
  for (const text of change.joining) {
    const member = parseJoining(text);
    members.set(member.sid, member);
  }
  const after = { version: before.version, members };
  if (votersOf(after).length === 0)
    throw new EnsembleConfigError('no voter would remain: keep at least one participant');
  return after;
}

export const listed = (ids: readonly number[]): string =>
  ids.length === 0 ? 'none' : [...ids].sort((a, b) => a - b).join(', ');

export const isAnyAddress = (host: string): boolean => host === '0.0.0.0' || host === '::' || host === '*';

const reachableAt = (member: Member): HostPort[] =>
  clientAddressesOf(member).map(({ host, port }) => ({
    host: isAnyAddress(host) ? member.addresses[0].host : host,
    port,
  }));

/** Throws if two members share an address, naming it. The leader rejects duplicates too, but does not name them. */
function refuseSharedAddresses({ members }: EnsembleConfig): void {
  const owners = new Map<string, number>();
  for (const member of members.values()) {
    const { sid, addresses } = member;
    const hosts = addresses.flatMap(({ host, quorumPort, electionPort }) => [
      formatHostPort({ host, port: quorumPort }),
      formatHostPort({ host, port: electionPort }),
    ]);
    for (const address of [...hosts, ...reachableAt(member).map(formatHostPort)]) {
      const owner = owners.get(address);
      if (owner !== undefined) {
        const who =
          owner === sid
            ? `server ${sid} would use ${address} twice`
            : `servers ${owner} and ${sid} would share ${address}`;
        throw new EnsembleConfigError(`${who}: each address must be unique`);
      }
      owners.set(address, sid);
    }
  }
}

function stepOf(id: number, was: Member | undefined, is: Member | undefined): string[] {
  if (was === undefined && is !== undefined) return [`server ${id} joins as ${is.role}: ${formatMember(is)}`];
  if (was !== undefined && is === undefined) {
    return [`server ${id} leaves: it keeps running without a vote until it is stopped`];
  }
  if (was === undefined || is === undefined) return [];
  if (was.role !== is.role) return [`server ${id} changes from ${was.role} to ${is.role}`];
  if (formatMember(was) !== formatMember(is))
    return [`server ${id} moves: ${formatMember(was)} -> ${formatMember(is)}`];
  return [];
}

function warningsOf(before: EnsembleConfig, after: EnsembleConfig): string[] {
  const [now, then] = [quorumFacts(before), quorumFacts(after)];
  const warnings: string[] = [];
  if (then.survives < now.survives) {
    warnings.push(`the ensemble would survive fewer failures: ${then.survives} instead of ${now.survives}`);
  }
  const voters = then.voters.length;
  if (after.groups === undefined && voters % 2 === 0) {
    warnings.push(
      voters === 2
        ? '2 voters survive no failure: both must agree, so two are worse than one'
        : `${voters} voters survive no more failures than ${voters - 1} do; use an odd number`,
    );
  }
  const kept = now.voters.filter((sid) => then.voters.includes(sid));
  if (2 * kept.length <= voters) {
    warnings.push(
      'the current voters are not a majority of the new ones: change one server at a time, so that each can sync first',
    );
  }
  return warnings;
}

/** Warns of unreachable joining servers, because a voter that is down reduces fault tolerance as soon as it joins. */
export async function withSilentJoiners(planned: Preview, ask: Ask): Promise<Preview> {
  const { before, after } = planned;
  const joining = [...after.members.values()].filter(
    (one) => !before.members.has(one.sid) && reachableAt(one).length > 0,
  );
  const warnings = await Promise.all(
    joining.map(async (member) => {
      const { sid, role } = member;
      const endpoints = reachableAt(member);
      const [facts, ...others] = await Promise.all(endpoints.map((endpoint) => ask(endpoint)));
      if (facts.kind !== 'unreachable' || others.some(({ kind }) => kind !== 'unreachable')) return [];
      const counts = role === 'participant' ? ', and it counts as a failure until it runs' : '';
      return [`server ${sid} does not answer at ${formatHostPort(endpoints[0])} (${facts.reason})${counts}`];
    }),
  );
  const silent = warnings.flat();
  const lowers = joining.some(({ role }) => role === 'participant') && silent.length > 0;
  return {
    ...planned,
    warnings: [...planned.warnings, ...silent],
    lowersTolerance: planned.lowersTolerance || lowers,
  };
}

/** The reconfiguration preview as `-o json` prints it. Scripts rely on these field names. */
export function previewJson(shown: Preview) {
  const side = (config: EnsembleConfig) => {
    const { voters, size, survives } = quorumFacts(config);
    return { voters: [...voters], observers: observersOf(config), quorum: size, survives };
  };
  const { before, after, steps, warnings } = shown;
  return {
    before: side(before),
    after: side(after),
    steps: [...steps],
    warnings: [...warnings],
    lowersTolerance: shown.lowersTolerance,
  };
}

/** Advice for a change that the leader refuses, by the name of its error. */
export const reconfigAdvice: Readonly<Partial<Record<string, string>>> = {
  ReconfigDisabled:
    'ReconfigDisabled: reconfiguration is switched off, or too many servers cannot store it. Every server needs ' +
    'reconfigEnabled=true, and must be able to write to the directory of its zoo.cfg. Restart them one by one, and only while the others form a quorum ' +
    '(docs/guide/operate/reconfiguration.md)',
  NoAuth:
    'NoAuth: this needs write permission on /zookeeper/config, which only the super user has at first. Use its ' +
    'certificate, or start the servers with -Dzookeeper.DigestAuthenticationProvider.superDigest=super:<digest> ' +
    'and add --auth digest:super:<password>; or let super grant it to another user in the ACL of /zookeeper/config',
  NewConfigNoQuorum:
    'NewConfigNoQuorum: no quorum of the new members is connected to the leader and up to date. Start the servers that ' +
    'join first, with the current members and themselves in their configuration, wait until "corral cluster status" ' +
    'on them shows follower or observer, then try again. An observer does not count yet, so promote one at a time',
  BadVersion: 'BadVersion: the configuration was changed concurrently; review it and retry',
  ReconfigInProgress: 'ReconfigInProgress: another reconfiguration is in progress; wait until it is done and try again',
  Unimplemented: 'Unimplemented: this server is not part of an ensemble that can be changed',
  BadArguments:
    'BadArguments: the leader refuses this list; the usual reasons are fewer than two voters (one, with ' +
    'standaloneEnabled=false), a missing client port, or an address that two servers share',
};
