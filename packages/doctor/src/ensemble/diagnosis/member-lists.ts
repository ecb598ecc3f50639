// Compares the members' server.N lines. Versions and client addresses are left out: without reconfiguration, each
// member has its own. So is the address in a member's own line, which it only binds, and which may be 0.0.0.0.

import { formatHostPort } from '@corral/protocol';
import type { EnsembleConfig, Member } from '@corral/protocol';
import { observersOf, votersOf } from '../quorum.ts';
import { fromEach, grouped, note, warning } from './facts.ts';
import type { Finding, LiveFacts, Report } from './facts.ts';

const advice =
  'unless a change is under way, give all the same server.N lines, and restart the one that differs: docs/guide/operate/reconfiguration.md';

function listText(config: EnsembleConfig): string {
  const ascending = (ids: Iterable<number>): number[] => [...ids].sort((a, b) => a - b);
  const observers = observersOf(config);
  const groups = [...(config.groups?.values() ?? [])].map((ids) => ascending(ids).join(':')).sort();
  const weights = [...(config.weights ?? [])].filter(([, weight]) => weight !== 1).sort(([a], [b]) => a - b);
  return [
    `voters ${votersOf(config).join(', ')}`,
    ...(observers.length > 0 ? [`observers ${observers.join(', ')}`] : []),
    ...(groups.length > 0 ? [`groups ${groups.join(', ')}`] : []),
    ...weights.map(([id, weight]) => `weight.${id}=${weight}`),
  ].join(' and ');
}

export const groupsText = (groups: readonly (readonly [string, readonly string[]])[]): string =>
  groups.map(([value, addresses]) => `${value} on ${addresses.join(', ')}`).join('; ');

export function memberLists(facts: LiveFacts): Finding[] {
  const { known, unchecked } = fromEach(facts, 'vote', ({ config }) => config);
  const lists = grouped(known.map(([address, config]) => [address, listText(config)] as const));
  // The metric stands in for the lists that a whitelist hides.
  const sizes = fromEach(facts, 'mntr', ({ metrics: { quorum_size: size } }) =>
    size === undefined ? undefined : `${size} voters`,
  );
  const differing = lists.length > 1 || unchecked.length === 0 ? lists : grouped(sizes.known);
  const groups = groupsText(differing);
  const found =
    differing.length > 1
      ? [warning({ text: `the member lists differ: ${groups}`, advice, kind: 'lists', values: { groups } })]
      : [];
  return [...found, ...[...viewsOf(facts.reports)].flatMap(([id, views]) => addresses(id, views, facts)), ...unchecked];
}

type View = readonly [lister: string, line: Member['addresses']];

/** For each server id, the addresses at which the other members call it. */
function viewsOf(reports: ReadonlyMap<string, Report>): Map<number, View[]> {
  const views = new Map<number, View[]>();
  for (const [lister, { id, config }] of reports)
    for (const { sid, addresses: line } of config?.members.values() ?? [])
      if (sid !== id) views.set(sid, [...(views.get(sid) ?? []), [lister, line]]);
  return views;
}

const lineText = (line: View[1]): string =>
  line
    .map(
      ({ host, quorumPort, electionPort }) =>
        `${formatHostPort({ host: host.toLowerCase(), port: quorumPort })}:${electionPort}`,
    )
    .sort()
    .join('|');

const spellingsOf = (views: readonly View[]): [string, string[]][] =>
  grouped(views.map(([lister, line]) => [lister, lineText(line)] as const));

const hostsOf = (views: readonly View[]): string[] => views.flatMap(([, line]) => line.map(({ host }) => host));

/** The hosts for `LiveFacts.resolved`. */
export const hostsToResolve = (reports: ReadonlyMap<string, Report>): Set<string> =>
  new Set([...viewsOf(reports).values()].filter((views) => spellingsOf(views).length > 1).flatMap(hostsOf));

function addresses(id: number, views: readonly View[], { resolved }: LiveFacts): Finding[] {
  const spellings = spellingsOf(views);
  if (spellings.length < 2) return [];
  const of = (host: string): readonly string[] => resolved?.get(host) ?? [];
  const agree = (isSameHost: (one: string, other: string) => boolean): boolean =>
    views.every(([, line]) =>
      views.every(([, other]) =>
        line.some((a) =>
          other.some(
            (b) => a.quorumPort === b.quorumPort && a.electionPort === b.electionPort && isSameHost(a.host, b.host),
          ),
        ),
      ),
    );
  const overlap = (one: string, other: string): boolean =>
    one === other || of(one).some((ip) => of(other).includes(ip));
  if (agree(overlap)) return [];
  const groups = groupsText(spellings);
  const text = `the members list server ${id} at different addresses: ${groups}`;
  const mayAgree = agree((one, other) => overlap(one, other) || of(one).length === 0 || of(other).length === 0);
  if (!mayAgree) return [warning({ text, advice, kind: 'addresses', values: { id, groups } })];
  const hosts = [...new Set(hostsOf(views))].filter((host) => of(host).length === 0).join(', ');
  const hint = `this machine cannot resolve ${hosts}: look for a typing mistake`;
  return [note({ text, advice: hint, kind: 'unresolved', values: { id, groups, hosts } })];
}
