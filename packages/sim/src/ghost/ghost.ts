// The checkers' knowledge of a run, which exceeds that of any server. All of it was seen on the wire or on a disk, or
// follows by majority. The servers' own bookkeeping is not used.

import { counterOf, epochOf } from '@corral/protocol';
import type { EnsembleConfig, Zxid } from '@corral/protocol';
import type { DurableHistory } from './durable-history.ts';
import { winsGroups } from '../knobs/hierarchy.ts';
import type { Hierarchy } from '../knobs/hierarchy.ts';
import { isMark } from './coverage-points.ts';
import type { Mark } from './coverage-points.ts';
import { Violation } from './violation.ts';
import type { Report } from './violation.ts';

export interface Proposal {
  readonly zxid: number;
  readonly hash: number;
  /** The transaction before it in its leader's history. */
  readonly previous: number;
  /** The newest reconfiguration in that history, this transaction included; 0 when there is none. */
  readonly configVersion: number;
  readonly leader: number;
  readonly payload: Uint8Array;
}

/** One server's try to lead one epoch. */
export interface Attempt {
  readonly epoch: number;
  readonly leader: number;
  /** End of its history when it announced the epoch. */
  readonly initialLast: number;
  /** Its current epoch then. */
  readonly initialEpoch: number;
  /** Servers that have promised the epoch although they have a longer history. */
  readonly ahead: Set<number>;
  /** It gives its history to others. */
  isBeginning: boolean;
  /** Servers that promised this epoch because of it, and those that have its history; itself included. */
  readonly promises: Set<number>;
  readonly followers: Set<number>;
  /** Configuration that takes effect when it is established; undefined without reconfigurations. */
  config: EnsembleConfig | undefined;
  isEstablished: boolean;
  /** Transactions that were decided when a quorum had its history. */
  decidedThen: number | undefined;
  /** The last transaction that earlier epochs had decided when it was established. */
  decidedBefore: number | undefined;
  /** The session key that goes with its history; undefined until it sends NEWLEADER, and for a leader of Apache's. */
  key: string | undefined;
}

export interface ServerView {
  readonly sid: number;
  /** As the last decided configuration says. */
  isVoter: boolean;
  readonly history: DurableHistory;
  isUp: boolean;
  /** Highest epoch it has promised, in all its lives. */
  promised: number;
  /** Lost its disk, and was not brought up to date since. */
  isAmnesic: boolean;
  /** Transactions that were decided when its leader told it to cut or replace its history; set until that is done. */
  decidedAtCut: number | undefined;
  /** The last of those that it held then, in a log or in a snapshot. */
  heldAtCut: number;
  /** Something was decided when it lost its disk: it may have been part of that. */
  hasForgotten: boolean;
  /** Its disk was damaged beyond what a crash may do: what it had may be gone. */
  isDamaged: boolean;
  /** Its data comes from another ensemble. */
  isForeign?: boolean;
  /** Zxids of the snapshots that were requested in read-only mode, where the state may be uncommitted. */
  readonly readOnlySnapshots: Set<number>;
  /** Highest round of an election it spoke of in this life. */
  round: number;
  /** Connection on which it was told to serve, while that lasts. */
  servesOn: number | undefined;
  /** The epoch it leads, established. */
  leads: number | undefined;
  applied: number;
  /** The configuration in force, as its disk says; undefined: as it was told when it was set up. */
  config: EnsembleConfig | undefined;
}

export const epochOfZxid = (zxid: number): number => epochOf(zxid as Zxid);
export const counterOfZxid = (zxid: number): number => counterOf(zxid as Zxid);
export const hex = (zxid: number): string => `${epochOfZxid(zxid)}.${counterOfZxid(zxid)}`;

/** The voters of a configuration. */
export const votersIn = ({ members }: EnsembleConfig): Set<number> =>
  new Set([...members.values()].filter(({ role }) => role === 'participant').map(({ sid }) => sid));

export function isQuorumOf(config: EnsembleConfig, sids: ReadonlySet<number>): boolean {
  if (config.groups !== undefined) return winsGroups(config, (sid) => sids.has(sid));
  const voters = [...votersIn(config)];
  return 2 * voters.filter((sid) => sids.has(sid)).length > voters.length;
}

export class Ghost {
  readonly servers = new Map<number, ServerView>();
  /** Servers that speak as Apache ZooKeeper does. */
  readonly apache = new Set<number>();
  readonly proposals = new Map<number, Proposal>();
  /** The highest zxid that was ever proposed. */
  newestProposal = 0;
  /** The one history: transactions in the order in which they were decided. */
  readonly decided: { readonly zxid: number; readonly hash: number }[] = [];
  readonly decidedHash = new Map<number, number>();
  readonly attempts = new Map<number, Map<number, Attempt>>();
  readonly established = new Map<number, number>();
  readonly promisedTo = new Map<number, number>();
  /** No epoch has more transactions than this. */
  counterMax = Infinity;
  /** Requests that may still be on their way when a leader sees that its counter is nearly used up. */
  counterSlack = 30;
  /** Digest of the tree at a zxid, and who had it first. */
  readonly digests = new Map<number, { readonly value: bigint; readonly sid: number }>();
  /** Open sessions in the state at a zxid, and who had them first. */
  readonly sessions = new Map<number, { readonly text: string; readonly sid: number }>();
  readonly #report: Report;
  /** The first thing that went wrong. */
  violation: Violation | undefined;

  /** Situations this run has come into. */
  readonly marks = new Set<Mark>();
  /** Reads that client threads have answered. */
  cachedReads = 0;

  constructor(report?: Report) {
    this.#report = report ?? ((): undefined => undefined);
  }

  /** The run has come into a situation, if it is so. */
  mark(name: Mark, isSo = true): void {
    if (isSo) this.marks.add(name);
  }

  /** For names that are put together. */
  markIfKnown(name: string): void {
    if (isMark(name)) this.marks.add(name);
  }

  fail(invariant: number, title: string, facts: string): void {
    const violation = new Violation(invariant, title, facts);
    this.violation ??= violation;
    this.#report(violation);
  }

  /** The configuration that was decided last; undefined before the first reconfiguration. */
  config: EnsembleConfig | undefined;
  /** All decided configurations, oldest first. */
  readonly configs: EnsembleConfig[] = [];
  /** The groups and weights in force. */
  hierarchy: Hierarchy = {};
  /** Configurations that were proposed and are not decided, by zxid. */
  readonly pendingConfigs = new Map<number, EnsembleConfig>();

  /** Undecided configurations that were proposed at this zxid or before. */
  configsToCome(zxid: number): EnsembleConfig[] {
    return [...this.pendingConfigs].filter(([at]) => at <= zxid).map(([, config]) => config);
  }

  isNewer(config: EnsembleConfig | undefined): config is EnsembleConfig {
    return config !== undefined && config.version > (this.config?.version ?? 0);
  }

  /** Undecided transactions up to this one, in the order of their proposals. */
  undecidedTo(zxid: number): Proposal[] {
    const chain: Proposal[] = [];
    for (let at = this.proposals.get(zxid); at !== undefined && at.zxid > this.lastDecided;) {
      chain.push(at);
      at = this.proposals.get(at.previous);
    }
    return chain.reverse();
  }

  /** The next transaction of the one history. A configuration says from now on who votes. */
  decide(zxid: number, hash: number): void {
    this.decided.push({ zxid, hash });
    this.decidedHash.set(zxid, hash);
    const config = this.pendingConfigs.get(zxid);
    for (const at of [...this.pendingConfigs.keys()]) if (at <= zxid) this.pendingConfigs.delete(at);
    if (config !== undefined) this.configure(config);
  }

  /** A configuration is decided. */
  configure(config: EnsembleConfig): void {
    for (const view of this.servers.values()) {
      const role = config.members.get(view.sid)?.role;
      this.#markRole(view, role);
      view.isVoter = role === 'participant';
    }
    this.config = this.hierarchy = config;
    this.configs.push(config);
  }

  #markRole({ sid, isVoter, leads }: ServerView, role: 'participant' | 'observer' | undefined): void {
    const before = this.config?.members.get(sid)?.role;
    this.mark('a voter joins', role === 'participant' && !isVoter);
    this.mark('a voter leaves', role === undefined && isVoter);
    this.mark('an observer gets a vote', role === 'participant' && before === 'observer');
    this.mark('a voter becomes an observer', role === 'observer' && isVoter);
    this.mark('an observer joins', role === 'observer' && before === undefined && !isVoter);
    this.mark('the leader is voted out', leads !== undefined && role !== 'participant');
  }

  /** Servers that the last decided configuration names; undefined before the first reconfiguration. */
  get members(): EnsembleConfig['members'] | undefined {
    return this.config?.members;
  }

  /** A majority by heads, whatever the weights are. */
  get majority(): number {
    let voters = 0;
    for (const { isVoter } of this.servers.values()) if (isVoter) voters++;
    return Math.floor(voters / 2) + 1;
  }

  get lastDecided(): number {
    return this.decided.at(-1)?.zxid ?? 0;
  }

  /**
   * The last transaction that was decided in this epoch or before. A superseded leader may cut later ones from a learner: the
   * learner has promised no later epoch, so no quorum has counted its copy.
   */
  decidedBy(epoch: number): number {
    let last = this.lastDecided;
    for (const [later, leader] of this.established)
      if (later > epoch) last = Math.min(last, this.attempt(later, leader)!.decidedBefore!);
    return last;
  }

  server(sid: number): ServerView {
    const view = this.servers.get(sid);
    if (view === undefined) throw new Error(`no server ${sid}`);
    return view;
  }

  attempt(epoch: number, leader: number): Attempt | undefined {
    return this.attempts.get(epoch)?.get(leader);
  }

  /**
   * The last transaction of the state with this zxid. An established leader of Apache's names its state after the start of its
   * epoch until it decides something, and a snapshot passes that name on. Every other zxid stands for itself.
   */
  lastTxnAt(zxid: number): number {
    if (this.apache.size === 0 || counterOfZxid(zxid) !== 0) return zxid;
    const epoch = epochOfZxid(zxid);
    const leader = this.established.get(epoch);
    return leader !== undefined && this.apache.has(leader) ? this.attempt(epoch, leader)!.initialLast : zxid;
  }

  isQuorum(sids: ReadonlySet<number>): boolean {
    return this.hasQuorum(({ sid }) => sids.has(sid));
  }

  /** Whether something is true of a quorum of the voters. */
  hasQuorum(isSo: (view: ServerView) => boolean): boolean {
    if (this.hierarchy.groups !== undefined) return winsGroups(this.hierarchy, (sid) => isSo(this.server(sid)));
    let lead = 0;
    for (const view of this.servers.values()) if (view.isVoter) lead += isSo(view) ? 1 : -1;
    return lead > 0;
  }

  /** Whether a quorum has a transaction on disk. A server that has lost or damaged its disk since may have had it. */
  isOnQuorum(zxid: number, hash: number): boolean {
    return this.hasQuorum((view) => view.isAmnesic || view.isDamaged || this.has(view, zxid, hash));
  }

  /** Whether a server certainly still has a transaction after a loss of power. */
  has(view: ServerView, zxid: number, hash: number): boolean {
    const logged = view.history.find(zxid);
    if (logged !== undefined) return logged.hash === hash;
    return zxid <= view.history.base && this.decidedHash.get(zxid) === hash;
  }

  /** Whether a server has the history that ends with this transaction. */
  hasHistory(view: ServerView, last: number): boolean {
    if (last === 0 || counterOfZxid(last) === 0) return true;
    const proposal = this.proposals.get(last);
    if (view.history.base >= last) return true;
    return proposal !== undefined && this.has(view, last, proposal.hash);
  }

  holders(zxid: number, hash: number): number {
    let count = 0;
    for (const view of this.servers.values()) if (view.isVoter && this.has(view, zxid, hash)) count++;
    return count;
  }
}
