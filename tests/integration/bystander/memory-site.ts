// An ensemble of cores in virtual time. Disks and clients' links take a step of time, so that load builds up.

import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { setImmediate } from 'node:timers/promises';
import { loadSettings, tuningOf } from '@corral/config';
import type { FlatSettings } from '@corral/config';
import type { EnsembleOptions, ReplicaOptions } from '@corral/core';
import { MemoryCluster } from '../../../packages/core/src/testing/memory-cluster.ts';
import type { ClusterNode } from '../../../packages/core/src/testing/memory-cluster.ts';
import { trickle } from '../../../packages/core/src/testing/slow-link.ts';
import type { TestClient } from '../../../packages/core/src/testing/test-client.ts';
import { shippedTimeouts } from '../../harness/server.ts';
import type { Role, Site, Tenant } from './site.ts';

const stepMs = 100;
const { tickTime, initLimit, syncLimit } = shippedTimeouts;
const timeouts = { initLimitMs: initLimit * tickTime, syncLimitMs: syncLimit * tickTime };

export interface Layout {
  readonly settings?: FlatSettings;
  /** Limits that have no setting. */
  readonly replica?: Partial<ReplicaOptions>;
  readonly ensemble?: Partial<EnsembleOptions>;
  /** Observers besides the one that has a bystander. */
  readonly remotes?: number;
}

/** The part of a socket that `Wire` uses. */
class MemorySocket extends EventEmitter {
  readonly #node: ClusterNode;
  readonly #client: TestClient;
  /** Makes each request arrive in two steps, so that a bystander is among those whom a limit may choose. */
  readonly #isSplitting: boolean;
  #written: Uint8Array[] = [];
  #rest: Uint8Array | undefined;
  #isReading = true;
  isClosed = false;

  constructor(node: ClusterNode, { address, isBystander }: Tenant) {
    super();
    this.#node = node;
    this.#client = node.open(address);
    this.#client.link.isStuck = true;
    this.#isSplitting = isBystander;
  }

  write(bytes: Uint8Array): void {
    this.#written.push(bytes);
  }

  pause(): void {
    this.#isReading = false;
  }

  destroy(): void {
    this.#client.link.cut();
  }

  send(): void {
    if (this.#rest !== undefined) this.#client.send(this.#rest);
    this.#rest = undefined;
    if (this.#written.length === 0) return;
    const bytes = Buffer.concat(this.#written.splice(0));
    const end = this.#isSplitting ? 10 : bytes.length;
    for (let at = 0; at < end; at += 1 << 16) this.#client.send(bytes.subarray(at, Math.min(end, at + (1 << 16))));
    if (end < bytes.length) this.#rest = bytes.subarray(end);
  }

  receive(): void {
    const { link, id } = this.#client;
    if (this.#isReading && link.backlog > 0) {
      link.unstick();
      link.isStuck = true;
      this.emit('data', Buffer.from(link.arrived.toBytes()));
      link.arrived.clear();
      this.#node.feed({ kind: 'drained', connection: id });
    }
    this.isClosed = link.isClosed;
    if (this.isClosed) this.emit('close');
  }
}

export class MemorySite implements Site {
  readonly sessionTimeoutMs = 6000;
  /** More than a session timeout. */
  readonly beats = 7;
  readonly beatsMax = 20;
  readonly cluster: MemoryCluster;
  readonly nodes: Readonly<Record<Role, ClusterNode>>;
  readonly remotes: readonly ClusterNode[];
  readonly hungDisks = new Set<ClusterNode>();
  /** They run at the beginning of each step. */
  readonly #tasks = new Set<() => void>();
  #sockets: MemorySocket[] = [];

  constructor({ settings, replica, ensemble, remotes = 0 }: Layout) {
    const { config } = loadSettings({ dataDir: '/data', clientPort: 2181, tickTime, ...settings }, () => undefined);
    this.cluster = new MemoryCluster(3, 1 + remotes);
    const all = [...this.cluster.nodes.values()];
    for (const node of all) {
      node.replica = { ...tuningOf(config), ...replica };
      node.ensemble = { ...timeouts, commitLogBytes: 32 << 20, ...ensemble };
    }
    this.cluster.start();
    const leader = this.cluster.elect();
    this.nodes = { leader, follower: all.find((node) => node !== leader)!, observer: all[3] };
    this.remotes = all.slice(4);
  }

  get now(): number {
    return this.cluster.now;
  }

  pipeline(role: Role) {
    return this.nodes[role].member.pipeline;
  }

  dial(tenant: Tenant): Socket {
    const socket = new MemorySocket(this.nodes[tenant.role], tenant);
    this.#sockets.push(socket);
    return socket as unknown as Socket;
  }

  sleep(ms: number): Promise<void> {
    const end = this.now + ms;
    return new Promise((resolve) => {
      const wake = (): void => void (this.now >= end && this.#tasks.delete(wake) && resolve());
      this.#tasks.add(wake);
    });
  }

  /** Limits each link on which a server receives from another. */
  slowDown(node: ClusterNode, bytesPerSecond: number): void {
    this.#tasks.add(() => trickle(node, Math.floor((bytesPerSecond * stepMs) / 1000)));
  }

  async pass(look: () => void): Promise<void> {
    for (let passed = 0; passed < 1000; passed += stepMs) await this.#step(look);
  }

  async finish<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    void Promise.allSettled([work]).then(() => (isDone = true));
    for (const end = this.now + 120_000; this.now < end;) {
      await this.#step();
      if (isDone) return work;
    }
    throw new Error('the work is not done after two minutes of virtual time');
  }

  async #step(look?: () => void): Promise<void> {
    for (const task of this.#tasks) task();
    for (const socket of this.#sockets) socket.send();
    for (const node of this.cluster.nodes.values()) {
      if (!this.hungDisks.has(node)) node.releaseDisk();
      node.isDiskHeld = true;
    }
    this.cluster.pass(stepMs);
    const halts = [...this.cluster.nodes.values()].flatMap((node) => node.halts);
    if (halts.length > 0) throw new Error(`a server has halted: ${halts.join()}`);
    look?.();
    for (const socket of this.#sockets) socket.receive();
    this.#sockets = this.#sockets.filter(({ isClosed }) => !isClosed);
    await setImmediate();
  }
}

export const inMemory =
  (layout: Layout = {}) =>
  (): Promise<MemorySite> =>
    Promise.resolve(new MemorySite(layout));
