// Runs a sequence against one target, and records everything that each connection receives.
//
// Each step is followed by a ping, and the next step waits for its reply. So every server has sent the same frames when
// a step begins. Only a burst pipelines several requests.

import { Socket } from 'node:net';
import { Reader, int } from '../../harness/wire/jute.ts';
import { Wire, WireError, frame, op } from '../../harness/wire/wire.ts';
import type { SessionRef } from '../../harness/wire/wire.ts';
import { codeOf, decode, encode, operations } from './operations.ts';
import { open, superCredential } from './pools.ts';
import type { Step } from './steps.ts';
import type { Target } from './targets.ts';
import type { Body, TranscriptEntry, Transcript } from './transcript.ts';

/** Timeout for an answer. It is long, because a busy machine is not a difference. */
const replyTimeoutMs = 120_000;

/** A connection that keeps replies and events in one list, as they came. */
class Line extends Wire {
  readonly inbox: Buffer[] = [];
  #wake: () => void = () => undefined;

  override message(payload: Buffer): void {
    if (this.pending[this.at]?.kind === 'handshake') return super.message(payload);
    this.inbox.push(payload);
    this.#wake();
  }

  override fail(error: Error): void {
    super.fail(error);
    this.#wake();
  }

  replies(): Buffer[] {
    return this.inbox.filter((payload) => payload.readInt32BE(0) !== -1);
  }

  /** Waits until this many replies have arrived or the connection is closed; false when neither happens. */
  async until(count: number): Promise<boolean> {
    const deadline = Date.now() + replyTimeoutMs;
    while (!this.dead && this.replies().length < count) {
      const left = deadline - Date.now();
      if (left <= 0) return false;
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, left);
        this.#wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
    return true;
  }
}

/** One logical client of the sequence, across its reconnects. */
interface Slot {
  line: Line | null;
  readonly entries: TranscriptEntry[];
  /** Index of the member that it is connected to. */
  member: number;
}

interface Request {
  readonly step: Step;
  readonly xid: number;
  readonly bytes: Buffer;
}

export class Player {
  readonly ports: readonly number[];
  readonly needsSync: boolean;
  readonly base: string;
  readonly slots = new Map<number, Slot>();
  /** Session id -> password, in the order they were opened. */
  readonly sessions = new Map<bigint, Buffer>();
  lastZxid = 0n;
  xid = 0;

  constructor({ ports, needsSync = false }: Target, base: string) {
    this.ports = ports;
    this.needsSync = needsSync;
    this.base = base;
  }

  async play(steps: readonly Step[]): Promise<Transcript> {
    await this.prepare();
    for (const [at, step] of steps.entries()) await this.step(at, step);
    for (const slot of this.slots.values()) await this.settle(slot, steps.length);
    const tree = await this.tree();
    const sessions = [...this.sessions.keys()];
    await this.leave();
    return { lines: [...this.slots].map(([name, { entries }]) => ({ name, entries })), tree, sessions };
  }

  async prepare() {
    const wire = await Wire.open(this.ports[0], { timeout: 30_000 });
    const create = { op: 'create', path: '~', data: 'root', acl: open, flags: 0 };
    await wire.call(op.create, encode(create, this.base), this.base);
    await wire.close();
  }

  /** Closes every session, also disconnected ones, so that none expires during a later sequence. */
  async leave() {
    for (const { line } of this.slots.values()) {
      if (line === null || line.dead) continue;
      this.sessions.delete(line.sessionId);
      await line.close();
    }
    for (const [sessionId, password] of this.sessions) {
      const wire = await Wire.open(this.ports[0], { sessionId, password, timeout: 30_000 }).catch(() => null);
      await wire?.close();
    }
  }

  slot(name: number): Slot {
    let slot = this.slots.get(name);
    if (!slot) this.slots.set(name, (slot = { line: null, entries: [], member: name % this.ports.length }));
    return slot;
  }

  async step(at: number, step: Step): Promise<void> {
    const slot = this.slot(step.s!);
    if (step.op === 'connect') return this.connect(at, slot, step);
    const line = slot.line === null || slot.line.dead ? await this.open(at, slot, {}) : slot.line;
    if (line.dead) return;
    if (this.needsSync) await this.catchUp(slot);
    if (step.op === 'burst') return this.send(at, slot, step.steps!);
    if (operations[step.op].closing) return this.sendClosing(at, slot, step);
    await this.send(at, slot, [step]);
    // Checks readability too, because Corral does not report unreadable nodes.
    if (step.op.startsWith('setWatches')) await this.send(at, slot, lookedAt(step));
  }

  /** Sends the requests and a ping in one write, and waits for the ping's reply. */
  async send(at: number, slot: Slot, steps: readonly Step[]): Promise<void> {
    const line = slot.line!;
    const requests = steps.map((step) => this.request(step));
    line.socket.write(Buffer.concat([...requests.map(({ bytes }) => bytes), ping]));
    const answered = await line.until(requests.length + 1);
    this.note(at, slot, requests, answered);
  }

  /** Sends a request that may close the connection, without a ping after it. */
  async sendClosing(at: number, slot: Slot, step: Step): Promise<void> {
    const line = slot.line!;
    const request = this.request(step);
    line.socket.write(request.bytes);
    const answered = await line.until(1);
    const reply = line.replies().at(0);
    if (reply !== undefined && !line.dead && (reply.readInt32BE(12) !== 0 || step.op === 'close')) {
      await Promise.race([line.closed, new Promise((resolve) => setTimeout(resolve, 1000))]);
    }
    this.note(at, slot, [request], answered);
  }

  request(step: Step): Request {
    const xid = operations[step.op].xid ?? ++this.xid;
    const body = encode(step, this.base, (since) => this.since(since));
    return { step, xid, bytes: frame(int(xid), int(codeOf(step)), body) };
  }

  since(name: string): bigint {
    const numbers: Readonly<Record<string, bigint>> = { last: this.lastZxid, maximum: 2n ** 63n - 1n, negative: -1n };
    return numbers[name] ?? 0n;
  }

  /** Moves received frames to the slot's transcript, matching replies to requests by order. */
  note(at: number, slot: Slot, requests: readonly Request[], answered: boolean): void {
    const line = slot.line!;
    const { entries } = slot;
    const waiting = [...requests];
    for (const payload of line.inbox.splice(0)) {
      const reader = new Reader(payload);
      const [xid, zxid, err] = [reader.int(), reader.long(), reader.int()];
      if (xid === -1) {
        entries.push({ at, event: reader.int(), state: reader.int(), path: reader.text(), zxid });
        continue;
      }
      if (zxid > this.lastZxid) this.lastZxid = zxid;
      if (waiting.length === 0 || (xid === -2 && waiting[0].step.op !== 'ping')) continue;
      const request = waiting.shift()!;
      const { step } = request;
      entries.push({
        at,
        op: step.op,
        step,
        err,
        zxid,
        xid: xid === request.xid ? 'its own' : xid,
        body: decode(step, reader),
      });
    }
    if (waiting.length > 0) entries.push({ at, unanswered: waiting.map(({ step }) => step.op) });
    if (!answered) {
      entries.push({ at, silent: true });
      line.drop();
      line.dead = true;
    }
    if (line.dead) entries.push({ at, closed: true });
  }

  async connect(at: number, slot: Slot, { how, turn = 0 }: Step): Promise<void> {
    const old = slot.line;
    // A request in transit to the old connection might or might not arrive.
    if (old && !old.dead) await this.settle(slot, at);
    if (how === 'move') slot.member = (slot.member + turn) % this.ports.length;
    if (how === 'new' && old) {
      if (!old.dead) await old.close();
      return void (await this.open(at, slot, {}));
    }
    if (!old) return void (await this.open(at, slot, {}));
    const password = how === 'wrong password' ? Buffer.alloc(16, 1) : old.password;
    if (how !== 'wrong password') old.drop();
    await this.open(at, slot, { sessionId: old.sessionId, password });
    if (how === 'wrong password' && !old.dead) old.drop();
  }

  async open(at: number, slot: Slot, session: SessionRef): Promise<Line> {
    const opened = await this.#line(at, slot, session);
    slot.line = opened;
    return opened;
  }

  async #line(at: number, slot: Slot, session: SessionRef): Promise<Line> {
    try {
      const lastZxid = this.ports.length > 1 ? 0n : this.lastZxid;
      const options = { timeout: 30_000, lastZxid, openMs: replyTimeoutMs, ...session };
      const line = await Line.open(this.ports[slot.member], options);
      this.sessions.set(line.sessionId, line.password);
      slot.entries.push({ at, opened: line.timeout, session: line.sessionId });
      return line;
    } catch (error) {
      slot.entries.push({ at, refused: error instanceof WireError ? error.code : 'closed' });
      // A dead placeholder connection keeps the session id for later steps.
      const line = new Line(new Socket());
      const { sessionId = 0n, password = Buffer.alloc(16) } = session;
      return Object.assign(line, { dead: true, sessionId, password });
    }
  }

  /** Syncs, so that the member has applied all earlier commits and has sent their events. */
  async catchUp(slot: Slot): Promise<void> {
    const line = slot.line!;
    const before = line.replies().length;
    line.socket.write(frame(int(2147483647), int(op.sync), encode({ op: 'sync', path: '/' }, this.base)));
    await line.until(before + 1);
    const index = line.inbox.findIndex((payload) => payload.readInt32BE(0) === 2147483647);
    if (index >= 0) line.inbox.splice(index, 1);
  }

  /** Brings in the events that are still on their way. */
  async settle(slot: Slot, at: number): Promise<void> {
    if (!slot.line || slot.line.dead) return;
    if (this.needsSync) await this.catchUp(slot);
    await this.send(at, slot, []);
  }

  /** The subtree of the sequence and its quotas, as the super user sees them. */
  async tree(): Promise<TranscriptEntry[]> {
    const wire = await Wire.open(this.ports[0], { timeout: 30_000 });
    try {
      await wire.call(op.auth, encode({ op: 'auth', scheme: 'digest', credential: superCredential }, ''));
      await wire.call(op.sync, encode({ op: 'sync', path: '/' }, ''));
      const nodes: (TranscriptEntry & { path: string })[] = [];
      const queue = [this.base, `/zookeeper/quota${this.base}`];
      while (queue.length > 0) await this.look(wire, queue, nodes);
      return nodes.sort((one, other) => (one.path < other.path ? -1 : 1));
    } finally {
      await wire.close();
    }
  }

  async look(wire: Wire, queue: string[], nodes: TranscriptEntry[]): Promise<void> {
    await Promise.all(
      queue.splice(0).map(async (path) => {
        const ask = async (name: string): Promise<Body> => {
          const step = { op: name, path, watch: false };
          const reply = await wire.request(codeOf(step), encode(step, ''));
          return reply.err === 0 ? decode(step, new Reader(reply.body)) : { err: reply.err };
        };
        const [data, acl, kids] = await Promise.all([ask('getData'), ask('getAcl'), ask('getChildren')]);
        nodes.push({ path, ...data, ...(acl.acl === undefined ? {} : { acl: acl.acl }) });
        for (const kid of (kids.names ?? []) as readonly string[]) queue.push(`${path}/${kid}`);
      }),
    );
  }
}

const lookedAt = ({ dataPaths, existPaths, childPaths }: Step): Step[] =>
  [dataPaths, existPaths, childPaths].flatMap((list) =>
    (list ?? []).map((path) => ({ op: 'exists', path, watch: false })),
  );

const ping = frame(int(-2), int(op.ping));
