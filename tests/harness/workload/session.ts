// A session that moves to the next server when its connection closes or goes silent. It never resends a request.

import { setTimeout as sleep } from 'node:timers/promises';
import { connect as tlsConnect } from 'node:tls';
import type { ConnectOptions } from '@corral/client';
import { messageOf } from '../errors.ts';
import { bytes } from '../wire/jute.ts';
import { Wire, WireError, body, op } from '../wire/wire.ts';
import type { Node } from './checker.ts';

export interface Endpoint extends Pick<ConnectOptions, 'tls' | 'sasl'> {
  readonly host: string;
  readonly port: number;
}

export interface SessionOptions {
  /** The session timeout to request. Default: five minutes, which the server may lower. */
  readonly sessionMs?: number;
  /** A server that sends no response for this long is abandoned. Default: five seconds. */
  readonly silenceMs?: number;
  /** The pause before it tries the next server. Default: 20 ms. */
  readonly retryMs?: number;
}

const watchdogMs = 500;
const pingXid = -2;
const nodeExists = -110;

export const isExpiry = (error: unknown): boolean => error instanceof WireError && error.code === -112;

export class Session {
  connections = 0;
  readonly #endpoints: readonly Endpoint[];
  readonly #options: SessionOptions;
  #next: number;
  #wire: Wire | undefined;
  #isOpen = true;

  constructor(endpoints: readonly Endpoint[], options: SessionOptions = {}, first = 0) {
    this.#endpoints = endpoints;
    this.#options = options;
    this.#next = first;
  }

  /** Runs `work` again after each connection loss. Any other error, such as an expired session, is thrown. */
  async retry<T>(work: (wire: Wire) => Promise<T>): Promise<T> {
    while (this.#isOpen) {
      try {
        const wire = this.#wire?.dead === false ? this.#wire : await this.#connect();
        if (this.#isOpen) return await work(wire);
        wire.drop();
      } catch (error) {
        if (messageOf(error) !== 'connection closed') throw error;
        await sleep(this.#options.retryMs ?? 20);
      }
    }
    throw new Error('the session was abandoned');
  }

  /** Disconnects for good, and leaves the session to expire. */
  abandon(): void {
    this.#isOpen = false;
    this.#wire?.drop();
  }

  async close(): Promise<void> {
    this.#isOpen = false;
    await this.#wire?.close();
  }

  async #connect(): Promise<Wire> {
    const { host, port, tls, sasl } = this.#endpoints[this.#next++ % this.#endpoints.length];
    const { sessionMs: timeout = 300_000, silenceMs: openMs = 5000 } = this.#options;
    const { sessionId, password, lastZxid = 0n } = this.#wire ?? {};
    const socket = tls && tlsConnect({ host, port, ...tls });
    const wire = await Wire.open(port, { host, socket, timeout, openMs, sessionId, password, lastZxid });
    wire.lastZxid = lastZxid;
    this.#wire = wire;
    this.connections += 1;
    keepAlive(wire, openMs);
    if (wire.sessionId !== (sessionId ?? wire.sessionId)) throw new Error('the server replaced the session');
    const exchange = sasl?.start(host);
    for (let token = await exchange?.step(new Uint8Array(0)); token;) {
      token = await exchange?.step((await wire.call(op.sasl, bytes(Buffer.from(token)), 'SASL')).bytes()!);
    }
    return wire;
  }
}

/** Pings an idle connection and drops a silent one. It counts ticks, so a stall of this process is not silence. */
function keepAlive(wire: Wire, silenceMs: number): void {
  let quietMs = 0;
  wire.socket.on('data', () => (quietMs = 0));
  const timer = setInterval(() => {
    quietMs += watchdogMs;
    if (quietMs > silenceMs) wire.drop();
    else if (quietMs > watchdogMs && wire.at === wire.pending.length) {
      wire.request(op.ping, undefined, pingXid).catch(() => {});
    }
  }, watchdogMs);
  wire.socket.once('close', () => clearInterval(timer));
}

/** Creates a node, unless an attempt whose response was lost has done so. */
export async function ensure(wire: Wire, path: string, data = '', flags = 0): Promise<void> {
  const { err } = await wire.request(op.create, body.create(path, Buffer.from(data), flags));
  if (err !== 0 && err !== nodeExists) throw new WireError(err, `create ${path}`);
}

/** A node and its descendants by path, after a sync. */
export async function snapshot(wire: Wire, root: string): Promise<Map<string, Node>> {
  const nodes = new Map<string, Node>();
  const read = async (path: string): Promise<void> => {
    const reply = await wire.call(op.getData, body.pathWatch(path), `getData ${path}`);
    const node = { data: String(reply.bytes() ?? ''), ...reply.stat() };
    nodes.set(path, node);
    if (node.numChildren === 0) return;
    const names = (await wire.call(op.getChildren, body.pathWatch(path), `getChildren ${path}`)).names();
    await Promise.all(names.map((name) => read(`${path}/${name}`)));
  };
  await wire.call(op.sync, body.path('/'), 'sync');
  await read(root);
  return nodes;
}
