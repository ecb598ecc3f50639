// What the checks read and what they return. A fact that a caller could not collect is absent, and its check says so.

import { isCorral } from '@corral/admin-client';
import type { Answer } from '@corral/admin-client';
import type { Alert } from '@corral/api';
import type { EnsembleConfig, SelfCheck } from '@corral/protocol';
import type { ClusterStatus, MemberStatus, Sentence } from '../members.ts';

export type CheckName = Alert['check'];
export type Outcome = NonNullable<Alert['outcome']>;

export interface Finding extends Sentence {
  readonly level: 'ok' | 'warning' | 'problem';
  readonly advice?: string;
  /** The commands in `advice` that connect to a server, by their words after `corral`. Doctor adds its connection. */
  readonly commands?: readonly string[];
  /** By default `passed` at the level `ok`, and otherwise `found`. What is found at the level `ok` is a note. */
  readonly outcome?: Outcome;
}

/** Metrics without the prefix `zk_`. */
export type Values = Readonly<Partial<Record<string, number>>>;

/** What a server says about itself in `mntr`, `vote` and `conf`. */
export interface Report {
  /** Empty if it has not answered `mntr`. */
  readonly metrics: Values;
  /** Undefined if it has not answered `vote`. */
  readonly vote?: Answer<'vote'> | undefined;
  readonly id?: number | undefined;
  readonly startId?: string | undefined;
  readonly historyId?: string | undefined;
  readonly config?: EnsembleConfig | undefined;
  /** The values of those of `comparedSettings` that it has reported. */
  readonly settings: Readonly<Partial<Record<string, string>>>;
  readonly canStoreConfig?: boolean | undefined;
  readonly obstacles?: readonly { readonly reason: string; readonly repair: string }[];
  readonly selfCheck?: SelfCheck | undefined;
  /** The least and the most by which its clock can be ahead of the caller's, in ms. */
  readonly aheadMs?: readonly [least: number, most: number] | undefined;
}

export interface TreeFacts {
  readonly nodes: number;
  /** False if the tree walk stopped before it had visited every node. */
  readonly complete: boolean;
  readonly crowded: readonly { readonly path: string; readonly children: number }[];
  readonly heavy: readonly { readonly path: string; readonly bytes: number }[];
  /** The nodes whose sequence counter has reached `treeLimits.sequencePercent`. */
  readonly counters?: readonly { readonly path: string; readonly percent: number }[];
}

/** `failure` names the port, and says why it did not answer. */
export type AdminProbe =
  | { readonly kind: 'open' | 'mapped' | 'none' }
  | { readonly kind: 'closed'; readonly failure: string; readonly isMeantOpen: boolean };

export interface LiveFacts {
  readonly status: ClusterStatus;
  /** By the address of the server. */
  readonly reports: ReadonlyMap<string, Report>;
  /** The members that took longer than `catchUpMs` to reach the zxid that the leader had in `status`. */
  readonly lagging?: ReadonlySet<string>;
  /** The addresses of the hosts that the members' lists spell in several ways. */
  readonly resolved?: ReadonlyMap<string, readonly string[]>;
  /** Null if there was no session, absent if the caller walks no tree. */
  readonly tree?: TreeFacts | null;
  /** True if every client may create nodes at the root. */
  readonly isRootOpen?: boolean | undefined;
  /** Milliseconds by which this machine's clock is ahead of the leader's. */
  readonly clockAheadMs?: number | undefined;
  /** The latency of a test write, or why there is none. Absent if the caller makes none. */
  readonly write?: number | 'refused' | 'tree full' | 'no session';
  /** By the client address. Absent if the caller probes none. */
  readonly adminPorts?: ReadonlyMap<string, AdminProbe>;
  /** The CAs of `corral certs` on this machine: each one's list, its gauge `cas_hash`, and its revocations. */
  readonly localCas?: readonly { readonly file: string; readonly hash: number; readonly revoked: number }[];
  /** Replaces the servers' own words on why they are in no quorum. */
  readonly obstacles?: readonly Finding[];
  /** The servers that the user has named. Only their reports yield problems, or a warning if they lack metrics. */
  readonly named?: ReadonlySet<string>;
  /** The subtree that grew most. The metrics have only its first name. */
  readonly grownSubtree?: string | undefined;
}

/** A member that needs longer than this to apply what the leader has committed lags. */
export const catchUpMs = 3000;

/** Data size, child count and used share of a sequence counter at which a node is reported. `nodes` caps the walk. */
export const treeLimits = { children: 10_000, bytes: 512 * 1024, sequencePercent: 80, nodes: 20_000 };

type Message = Required<Pick<Sentence, 'kind' | 'values'>> & Pick<Finding, 'text' | 'advice' | 'commands'>;

export const warning = (message: Message): Finding => ({ level: 'warning', ...message });

/** For what explains a failure if there is one, but also occurs in healthy ensembles. */
export const note = (message: Message): Finding => ({ level: 'ok', outcome: 'found', ...message });

export const notRun = (reason: string): Finding => ({
  level: 'ok',
  outcome: 'unchecked',
  text: `not checked: ${reason}`,
  kind: 'notRun',
  values: { reason },
});

export function notRunOn(addresses: readonly string[], reason: string): Finding[] {
  if (addresses.length === 0) return [];
  const servers = addresses.join(', ');
  return [
    { ...notRun(reason), text: `not checked on ${servers}: ${reason}`, kind: 'notRunOn', values: { servers, reason } },
  ];
}

/** The keys by their value, in the order of the first occurrence. */
export function grouped<Key>(entries: Iterable<readonly [Key, string]>): [value: string, keys: Key[]][] {
  const groups = new Map<string, Key[]>();
  for (const [key, value] of entries) groups.set(value, [...(groups.get(value) ?? []), key]);
  return [...groups];
}

export const hasMetrics = ({ metrics }: Report): boolean => Object.keys(metrics).length > 0;

export const isApache = ({ version }: Pick<MemberStatus, 'version'>): boolean => version !== null && !isCorral(version);

/** Written out, because the console finds its translations by these texts. */
const unanswered = {
  mntr: 'no answer to mntr; see 4lw.commands.whitelist',
  vote: 'no answer to vote; see 4lw.commands.whitelist',
};

type Word = keyof typeof unanswered;

function whyUnknown(member: MemberStatus | undefined, report: Report | undefined, word: Word): string {
  if (member?.state === 'unreachable') return 'unreachable';
  const isKnownFromZab = member?.state === 'serving' && member.version === null;
  if (report === undefined)
    return isKnownFromZab ? 'this server cannot ask it; corral console can check all members' : 'not asked';
  const hasAnswered = word === 'mntr' ? hasMetrics(report) : report.vote !== undefined;
  if (member?.state === 'not serving' && !hasAnswered) return 'not serving';
  if (member !== undefined && isApache(member) && (hasAnswered || word === 'vote'))
    return 'Apache ZooKeeper does not report this';
  return hasAnswered ? 'this release does not report it' : unanswered[word];
}

interface Picked<T> {
  readonly known: [address: string, value: T][];
  /** Names the servers without a value, and says why. */
  readonly unchecked: Finding[];
}

/** Takes one fact, which comes from the response to `word`, from the report of each server. */
export function fromEach<T>(
  { status, reports }: LiveFacts,
  word: Word,
  pick: (report: Report) => T | undefined,
): Picked<T> {
  const known: [string, T][] = [];
  const unknown: [string, string][] = [];
  for (const address of new Set([...status.members.map((member) => member.address), ...reports.keys()])) {
    const report = reports.get(address);
    const value = report && pick(report);
    const member = status.members.find((one) => one.address === address);
    if (value === undefined) unknown.push([address, whyUnknown(member, report, word)]);
    else known.push([address, value]);
  }
  return { known, unchecked: grouped(unknown).flatMap(([reason, addresses]) => notRunOn(addresses, reason)) };
}

/** The metrics of the servers that have the metric `name`. */
export const metricsWith = (facts: LiveFacts, name: string): Picked<Values> =>
  fromEach(facts, 'mntr', ({ metrics }) => (Object.hasOwn(metrics, name) ? metrics : undefined));

/** Names the members for which `srvr` has not given `field`. */
export function withoutStatus({ status }: LiveFacts, field: 'lag' | 'version'): Finding[] {
  const unknown = status.members
    .filter((member) => member[field] === null)
    .map(({ address, state }) => [address, state === 'serving' ? 'only Zab tells its state' : state] as const);
  return grouped(unknown).flatMap(([reason, addresses]) => notRunOn(addresses, reason));
}
