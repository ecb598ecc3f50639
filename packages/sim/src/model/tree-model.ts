// A reference model of the tree, written from ZooKeeper's manual and independent of the core. It keeps every version of
// every node.
//
// Some outcomes depend on timing that no client can see. There the model computes all legal outcomes, and follows the
// server's (`actual`) if it is among them.

import { errorCodes, sequenceSuffix } from '@corral/protocol';
import { formerUser, isAged, oldPath, privatePath } from '../knobs/age.ts';
import { noFeatures, sequenceMax, upgradesSessions, wornPath } from '../knobs/features.ts';
import type { Features } from '../knobs/features.ts';
import { home, quotaRoot, usagePath } from './limits.ts';
import type { SetAcl, Write } from './requests.ts';
import { isPermitted, rulesPath } from './access.ts';

export interface ModelNode {
  readonly value: string;
  readonly version: number;
  readonly aclVersion: number;
  /** The leader's wall clock at the last write. */
  readonly mtime: number;
  /** The node's time to live; 0 if it is not a TTL node. */
  readonly ttlMs: number;
  /** Number of children ever created, which is the next sequence number. */
  readonly creates: number;
  readonly children: readonly string[];
  readonly czxid: number;
  readonly mzxid: number;
  readonly pzxid: number;
  /** Id of the session that owns an ephemeral node; 0 if the node is not ephemeral. */
  readonly owner: bigint;
  readonly isContainer: boolean;
  /** The only user that the ACL admits; undefined for an open ACL. */
  readonly user: string | undefined;
}

/** The sender of a request. */
export interface Asker {
  readonly session: bigint;
  readonly user: string;
  /** The leader had applied at least this transaction when the request was sent. */
  readonly leaderAt?: number;
}

/** A change that may trigger a watch. */
export interface Change {
  readonly zxid: number;
  readonly type: 'created' | 'deleted' | 'changed' | 'children';
  readonly path: string;
  /** The only user that may receive the event; undefined for all. */
  readonly user: string | undefined;
}

/** Outcome of a write: its error, or the resulting node. */
export interface Outcome {
  readonly error: number;
  readonly path: string;
}

interface Usage {
  readonly nodes: number;
  readonly bytes: number;
}

interface State {
  readonly zxid: number;
  readonly node: ModelNode | undefined;
}

export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';
const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

const letterOf = { delete: 'd', set: 'w', check: 'r', setAcl: 'a' };

const blank: ModelNode = {
  ...{ value: '', version: 0, aclVersion: 0, creates: 0, children: [], czxid: 0, mzxid: 0, pzxid: 0 },
  ...{ mtime: 0, ttlMs: 0, owner: 0n, isContainer: false, user: undefined },
};

export class TreeModel {
  readonly changes: Change[] = [];
  /** Zxids of closeSessions that list no ephemerals, so that servers may delete them in any order. */
  readonly unordered = new Set<number>();
  /** Global sessions, with the zxids of their beginning and their end. */
  readonly sessions = new Map<bigint, { readonly from: number; to: number }>();
  readonly #states = new Map<string, State[]>();
  readonly #features: Features;
  readonly #earlier: number[] = [];
  #zxid = 0;
  #time = 0;
  /** Number of creates under a parent whose sequence counter was already at its maximum. */
  #uncounted = 0;

  constructor(features = noFeatures) {
    this.#features = features;
    for (const path of ['/', parentOf(rulesPath), quotaRoot]) this.#put(path, blank);
    if (features.sequencesLeft > 0) this.#put(wornPath, { ...blank, creates: sequenceMax - features.sequencesLeft });
    if (!isAged(features)) return;
    const version = features.agedVersion | 0;
    this.#put(oldPath, { ...blank, version, aclVersion: version, creates: features.agedCreates });
    this.#put(privatePath, { ...blank, user: formerUser });
  }

  /** A node's state after the transaction `zxid`. */
  at(path: string, zxid = Infinity): ModelNode | undefined {
    return this.#states.get(path)?.findLast((state) => state.zxid <= zxid)?.node;
  }

  /** Evaluates the access rules as they were after the transaction `zxid`. */
  permits(user: string, letter: string, path: string, zxid = Infinity): boolean {
    return isPermitted(this.at(rulesPath, zxid)?.value, user, letter, path);
  }

  /** Starts a transaction: later changes are recorded under this zxid and time. */
  begin(zxid: number, time = 0): void {
    this.#earlier.push(this.#zxid);
    this.#time = time;
    this.#zxid = zxid;
  }

  /** Takes back everything that the current transaction has changed. */
  undo(): void {
    for (const states of this.#states.values()) while (states.at(-1)?.zxid === this.#zxid) states.pop();
    while (this.changes.at(-1)?.zxid === this.#zxid) this.changes.pop();
  }

  /** Runs a multi atomically. On failure, the parts after the failed one get RuntimeInconsistency. */
  writeAll(writes: readonly Write[], asker: Asker, actual: readonly Outcome[] = []): Outcome[] {
    const outcomes: Outcome[] = [];
    for (const write of writes) {
      const outcome = this.write(write, asker, actual.at(outcomes.length));
      outcomes.push(outcome);
      if (outcome.error === 0) continue;
      this.undo();
      return writes.map(({ path }, at) => {
        const later = at < outcomes.length ? 0 : errorCodes.RuntimeInconsistency;
        return { path, error: at === outcomes.length - 1 ? outcome.error : later };
      });
    }
    return outcomes;
  }

  write(write: Write | SetAcl, asker: Asker, actual?: Outcome): Outcome {
    if (write.kind !== 'create' && !this.permits(asker.user, letterOf[write.kind], write.path))
      return { error: errorCodes.NoAuth, path: write.path };
    switch (write.kind) {
      case 'create':
        return this.#create(write, asker, actual);
      case 'setAcl':
        return this.#setAcl(write, asker);
      case 'delete':
        return this.#delete(write, asker);
      case 'set':
      case 'check':
        return this.#setOrCheck(write, asker, actual);
    }
  }

  #create(write: Write & { kind: 'create' }, asker: Asker, actual?: Outcome): Outcome {
    const { session, user } = asker;
    const refusal = write.mode === 'ephemeral' ? this.#ephemeralRefusal(session, actual) : 0;
    if (refusal !== 0) return { error: refusal, path: write.path };
    if (!this.permits(user, 'c', write.isSequential === true ? `${write.path}0` : write.path))
      return { error: errorCodes.NoAuth, path: write.path };
    const parent = this.at(parentOf(write.path));
    if (parent === undefined) return { error: errorCodes.NoNode, path: write.path };
    if (!mayUse(parent, user)) return { error: errorCodes.NoAuth, path: write.path };
    const path = write.isSequential === true ? this.#numbered(write.path, parent, actual) : write.path;
    if (this.at(path) !== undefined) return { error: errorCodes.NodeExists, path };
    if (parent.owner !== 0n) return { error: errorCodes.NoChildrenForEphemerals, path };
    if (this.#isOverQuota(path, { nodes: 1, bytes: write.value.length }, asker, actual))
      return { error: errorCodes.QuotaExceeded, path };
    const owner = write.mode === 'ephemeral' ? session : 0n;
    const isContainer = write.mode === 'container';
    const { value, ttlMs = 0 } = write;
    this.add(path, { value, ttlMs, owner, isContainer, user: write.isPrivate === true ? user : undefined });
    return { error: 0, path };
  }

  #ephemeralRefusal(session: bigint, actual?: Outcome): number {
    if (this.#features.localSessions === 0 || this.isGlobal(session)) return 0;
    if (upgradesSessions(this.#features)) return errorCodes.SessionExpired;
    // The leader cannot distinguish another server's local session from an expired one.
    return actual?.error === errorCodes.SessionExpired ? actual.error : errorCodes.EphemeralOnLocalSession;
  }

  /** Names a sequential node. As in Apache, the stored counter saturates, but creates in flight may wrap around. */
  #numbered(prefix: string, { creates }: ModelNode, actual?: Outcome): string {
    const length = creates === sequenceMax ? 1 + this.#uncounted : 1;
    const legal = Array.from({ length }, (_, ahead) => prefix + sequenceSuffix((creates + ahead) | 0));
    const isTaken = actual?.error === errorCodes.NodeExists;
    return legal.find((path) => (isTaken ? this.at(path) !== undefined : path === actual?.path)) ?? legal[0];
  }

  /** As in Apache, a quota is checked against what the leader has applied, without the writes in flight. */
  #isOverQuota(path: string, added: Usage, { leaderAt = 0 }: Asker, actual?: Outcome): boolean {
    if (this.at(usagePath) === undefined || !`${path}/`.startsWith(`${home}/`)) return false;
    const { quotaNodes, quotaBytes } = this.#features;
    const isOver = (zxid: number): boolean => {
      if (this.at(usagePath, zxid) === undefined) return false;
      const { nodes, bytes } = this.usage(home, zxid);
      const isTooMany = quotaNodes > 0 && added.nodes > 0 && nodes + added.nodes > quotaNodes;
      return isTooMany || (quotaBytes > 0 && added.bytes !== 0 && bytes + added.bytes > quotaBytes);
    };
    const possible = this.#earlier.slice(this.#earlier.findLastIndex((zxid) => zxid <= leaderAt));
    return actual?.error === errorCodes.QuotaExceeded ? possible.some(isOver) : possible.every(isOver);
  }

  /** Counts the nodes and data bytes of a subtree as of `zxid`. */
  usage(path: string, zxid: number): Usage {
    const node = this.at(path, zxid);
    if (node === undefined) return { nodes: 0, bytes: 0 };
    const add = (a: Usage, b: Usage): Usage => ({ nodes: a.nodes + b.nodes, bytes: a.bytes + b.bytes });
    const below = node.children.map((name) => this.usage(`${path}/${name}`, zxid));
    return below.reduce(add, { nodes: 1, bytes: node.value.length });
  }

  #setAcl({ path, version, isPrivate }: SetAcl, { user }: Asker): Outcome {
    const node = this.at(path);
    if (node === undefined) return { error: errorCodes.NoNode, path };
    if (!mayUse(node, user)) return { error: errorCodes.NoAuth, path };
    if (version !== -1 && version !== node.aclVersion) return { error: errorCodes.BadVersion, path };
    this.#put(path, { ...node, aclVersion: (node.aclVersion + 1) | 0, user: isPrivate ? user : undefined });
    return { error: 0, path };
  }

  #delete({ path, version }: Write & { kind: 'delete' | 'check' }, { user }: Asker): Outcome {
    const parent = this.at(parentOf(path));
    if (parent === undefined) return { error: errorCodes.NoNode, path };
    if (!mayUse(parent, user)) return { error: errorCodes.NoAuth, path };
    const node = this.at(path);
    if (node === undefined) return { error: errorCodes.NoNode, path };
    if (version !== -1 && version !== node.version) return { error: errorCodes.BadVersion, path };
    if (node.children.length > 0) return { error: errorCodes.NotEmpty, path };
    this.remove(path);
    return { error: 0, path };
  }

  #setOrCheck(write: Write & { kind: 'set' | 'delete' | 'check' }, asker: Asker, actual?: Outcome): Outcome {
    const { path, version } = write;
    const node = this.at(path);
    if (node === undefined) return { error: errorCodes.NoNode, path };
    if (!mayUse(node, asker.user)) return { error: errorCodes.NoAuth, path };
    const bytes = write.kind === 'set' ? write.value.length - node.value.length : 0;
    if (this.#isOverQuota(path, { nodes: 0, bytes }, asker, actual)) return { error: errorCodes.QuotaExceeded, path };
    if (version !== -1 && version !== node.version) return { error: errorCodes.BadVersion, path };
    if (write.kind === 'set') this.set(path, write.value);
    return { error: 0, path };
  }

  isGlobal(session: bigint, zxid = this.#zxid): boolean {
    const life = this.sessions.get(session);
    return life !== undefined && life.from <= zxid && zxid < life.to;
  }

  /** Containers and TTL nodes that the reaper may delete at this time. */
  dueAt(time: number): string[] {
    return [...this.#states.keys()].filter((path) => isDue(this.at(path), time));
  }

  /** Ends a session and deletes its ephemerals. */
  endSession(session: bigint, order: readonly string[] | null): void {
    const life = this.sessions.get(session);
    if (life !== undefined) life.to = this.#zxid;
    if (order === null) this.unordered.add(this.#zxid);
    for (const path of order ?? this.ephemeralsOf(session)) if (this.at(path)?.owner === session) this.remove(path);
  }

  ephemeralsOf(session: bigint): string[] {
    if (session === 0n) return []; // the owner of every persistent node
    return [...this.#states.keys()].filter((path) => this.at(path)?.owner === session);
  }

  add(path: string, facts: Pick<ModelNode, 'value' | 'owner' | 'isContainer' | 'user' | 'ttlMs'>): void {
    const zxid = this.#zxid;
    const parentPath = parentOf(path);
    const parent = this.at(parentPath)!;
    this.#put(path, { ...blank, ...facts, czxid: zxid, mzxid: zxid, pzxid: zxid, mtime: this.#time });
    const children = [...parent.children, nameOf(path)].sort();
    const isCounted = parent.creates < sequenceMax;
    if (!isCounted) this.#uncounted++;
    this.#put(parentPath, { ...parent, children, ...(isCounted && { creates: parent.creates + 1, pzxid: zxid }) });
    this.#changed('created', path, facts.user);
    this.#changed('children', parentPath, parent.user);
  }

  remove(path: string): void {
    const parentPath = parentOf(path);
    const parent = this.at(parentPath)!;
    const { user } = this.at(path)!;
    this.#put(path, undefined);
    const children = parent.children.filter((name) => name !== nameOf(path));
    this.#put(parentPath, { ...parent, children, pzxid: this.#zxid });
    this.#changed('deleted', path, user);
    this.#changed('children', parentPath, parent.user);
  }

  set(path: string, value: string): void {
    const node = this.at(path)!;
    this.#put(path, { ...node, value, version: (node.version + 1) | 0, mzxid: this.#zxid, mtime: this.#time });
    this.#changed('changed', path, node.user);
  }

  #put(path: string, node: ModelNode | undefined): void {
    const states = this.#states.get(path);
    if (states === undefined) this.#states.set(path, [{ zxid: this.#zxid, node }]);
    else states.push({ zxid: this.#zxid, node });
  }

  #changed(type: Change['type'], path: string, user: string | undefined): void {
    this.changes.push({ zxid: this.#zxid, type, path, user });
  }
}

export const mayUse = (node: ModelNode, user: string): boolean => node.user === undefined || node.user === user;

export function isDue(node: ModelNode | undefined, time: number): boolean {
  if (node === undefined || node.children.length > 0) return false;
  return node.isContainer ? node.creates > 0 : node.ttlMs > 0 && time - node.mtime > node.ttlMs;
}
