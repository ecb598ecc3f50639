// A client that rewrites, creates and deletes the children of one node, and remembers what was acknowledged.
// Sets and deletes name the expected version, so overwriting a node cannot hide a lost write.

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Server } from '../../../tests/harness/server.ts';
import { Wire, WireError, body, op } from '../../../tests/harness/wire/wire.ts';
import { randomOf } from '../../generator/random.ts';
import type { Random } from '../../generator/random.ts';

/** Every value is a slice of this, so it costs nothing to make and does not compress. */
const noise = randomBytes(32 * 2 ** 20);
const writesPerSession = 100;
const code = { connectionLoss: -4, noNode: -101, badVersion: -103, nodeExists: -110, sessionExpired: -112 } as const;
const ephemeralSequential = 3;

interface Written {
  readonly path: string;
  readonly value: Buffer;
  readonly version: number;
}

export class Writer {
  writes = 0;
  sessions = 0;
  liveBytes = 0;
  readonly #parent: string;
  readonly #servers: readonly Server[];
  readonly #liveBytesMax: number;
  readonly #random: Random;
  readonly #nodes: Written[] = [];
  #wire: Wire | undefined;

  constructor(id: number, servers: readonly Server[], liveBytesMax: number) {
    this.#parent = `/writer-${id}`;
    this.#servers = servers;
    this.#liveBytesMax = liveBytesMax;
    this.#random = randomOf(id);
  }

  createParent(): Promise<void> {
    return this.#commit(op.create, body.create(this.#parent, null), code.nodeExists);
  }

  /** Writes one value of up to `sizeMax` bytes, and returns its size. */
  async write(sizeMax: number): Promise<number> {
    const [nodes, random] = [this.#nodes, this.#random];
    while (this.liveBytes > this.#liveBytesMax) await this.#deleteOne();
    const size = random(random(8) === 0 ? 256 : sizeMax);
    const from = random(noise.length - size);
    const value = noise.subarray(from, from + size);
    const at = random(4) === 0 ? nodes.length : random(nodes.length);
    const old = nodes.at(at);
    const path = old?.path ?? `${this.#parent}/${this.writes}`;
    if (old === undefined) await this.#commit(op.create, body.create(path, value), code.nodeExists);
    else await this.#commit(op.setData, body.setData(path, value, old.version), code.badVersion);
    nodes[at] = { path, value, version: (old?.version ?? -1) + 1 };
    this.liveBytes += size - (old?.value.length ?? 0);
    return size;
  }

  /** Throws unless the server has exactly the acknowledged nodes, values and versions. */
  async verify({ port, sid }: Server): Promise<void> {
    const wire = await Wire.open(port);
    await wire.call(op.sync, body.path('/'));
    const { numChildren } = (await wire.call(op.exists, body.pathWatch(this.#parent))).stat();
    if (numChildren !== this.#nodes.length)
      throw new Error(`server ${sid}: ${this.#parent} has ${numChildren} children, expected ${this.#nodes.length}`);
    for (const { path, value, version } of this.#nodes) {
      const reply = await wire.call(op.getData, body.pathWatch(path), `server ${sid}: getData ${path}`);
      if (reply.bytes()?.equals(value) !== true || reply.stat().version !== version)
        throw new Error(`server ${sid}: ${path} differs from its acknowledged version ${version}`);
    }
    await wire.close();
  }

  async #deleteOne(): Promise<void> {
    const [{ path, value, version }] = this.#nodes.splice(this.#random(this.#nodes.length), 1);
    await this.#commit(op.delete, body.pathVersion(path, version), code.noNode);
    this.liveBytes -= value.length;
  }

  /** Retries after a connection loss. The error `ifApplied` then means that an earlier attempt was committed. */
  async #commit(type: number, record: Buffer, ifApplied: number): Promise<void> {
    if (++this.writes % writesPerSession === 0) await this.#endSession();
    for (let attempt = 0; ; attempt++) {
      try {
        await (this.#wire ?? (await this.#openSession())).call(type, record, `op ${type} below ${this.#parent}`);
        return;
      } catch (error) {
        const failure = error instanceof WireError ? error.code : code.connectionLoss;
        if (attempt > 0 && failure === ifApplied) return;
        if (failure !== code.connectionLoss && failure !== code.sessionExpired) throw error;
        await this.#endSession();
        await sleep(10);
      }
    }
  }

  /** Each session has an ephemeral node and a watch that never fires, which the servers must release. */
  async #openSession(): Promise<Wire> {
    const { port } = this.#servers[this.#random(this.#servers.length)];
    const wire = (this.#wire = await Wire.open(port, { timeout: 10_000, openMs: 10_000 }));
    this.sessions++;
    await wire.call(op.create, body.create('/session-', null, ephemeralSequential));
    await wire.request(op.exists, body.pathWatch(`/missing-${wire.sessionId}`, true));
    return wire;
  }

  /** One session in four is left to expire. */
  async #endSession(): Promise<void> {
    if (this.#random(4) === 0) this.#wire?.drop();
    else await this.#wire?.close();
    this.#wire = undefined;
  }
}
