// The client connections of a server in one role: when their bytes are taken, when their answers are sent, and which of
// them have to go.

import type { DiskOp, Input } from '../../contract/effects.ts';
import { invariant } from '../../base/invariant.ts';
import type { Closer } from '../../contract/probe.ts';
import { sweptPerTurn } from '../../watches/watch-table.ts';
import type { Admission, Next } from '../requests/admit.ts';
import { Connection } from '../connection/connection.ts';
import type { Context } from '../context/context.ts';
import type { SessionOwners } from '../connection/session-owners.ts';
import type { Ordering } from '../context/ordering.ts';
import { refuseClient } from '../context/reply.ts';

type Of<K extends Input['kind']> = Extract<Input, { kind: K }>;

/** The other parts of the pipeline, see pipeline.ts. */
export interface ConnectionParts {
  readonly ctx: Context;
  readonly ordering: Ordering;
  readonly admission: Admission;
  readonly holders: SessionOwners;
  readonly load: Pick<Next, 'isFull' | 'isThrottled'>;
}

export class Connections {
  readonly #byId: Map<number, Connection>;
  readonly #parts: ConnectionParts;
  readonly #ctx: Context;
  #isHeld = false;
  /** Answers stay here: the tree they come from may be wrong. */
  isWithheld = false;
  #dirty: Connection[] = [];
  /** Disk operation that the last flush depended on. */
  #durable: DiskOp = 0;
  /** Stopped for their output, all of which the network has taken. */
  #taken: Connection[] = [];
  #isResumeDue = false;

  /** `byId`: empty, and shown to the other parts as `ctx.connections`. */
  constructor(byId: Map<number, Connection>, parts: ConnectionParts) {
    this.#byId = byId;
    this.#parts = parts;
    this.#ctx = parts.ctx;
  }

  // Inputs from the host.

  opened(input: Of<'opened'>): void {
    const { connection: id, link, now, wall } = input;
    invariant(!this.#byId.has(id), 'the number of a connection is given out again only after it was closed', { id });
    this.#byId.set(id, new Connection(id, link, input, now, wall));
  }

  received({ connection: id, bytes, start, end }: Of<'received'>): void {
    const connection = this.#byId.get(id);
    if (connection === undefined) return;
    const { stats } = this.#ctx;
    stats.bytesReceived += end - start;
    // Not before it has spoken: a four-letter word is answered in every role, and only its first bytes tell.
    const { ordering, admission } = this.#parts;
    const isClosed = ordering.kind === 'closed' && !this.#isHeld;
    if (isClosed) stats.closedWithoutLeader++;
    if (isClosed || (ordering.kind === 'leading' && ordering.turnsClientsAway === true))
      return refuseClient(this.#ctx, connection, isClosed ? 'noLeader' : 'leaderServes');
    admission.receive(connection, bytes, start, end);
    this.#makeRoom();
  }

  drained({ connection: id, hadToWait = true }: Of<'drained'>): void {
    const connection = this.#byId.get(id);
    if (connection === undefined) return;
    this.#ctx.memory.sent(connection);
    // It reads: its pings may be far behind.
    if (hadToWait && connection.session !== undefined) this.#ctx.heard(connection.session);
    if (connection.stalled === 'output') this.#resume(connection);
  }

  closed({ connection: id, wasCutOff = false }: Of<'closed'>): void {
    const connection = this.#byId.get(id);
    if (connection === undefined) return;
    if (wasCutOff) this.#reportCutOff(connection);
    this.#forget(connection, wasCutOff ? 'server' : 'client');
    this.#byId.delete(id);
  }

  // Answers.

  /** There is something to send at the end of the step. */
  markDirty(connection: Connection): void {
    if (connection.dirty) return;
    connection.dirty = true;
    this.#dirty.push(connection);
  }

  /** Sends what is written; all of it rests on disk operations up to `durable`. */
  flush(durable: DiskOp = this.#durable): void {
    invariant(durable >= this.#durable, 'what was durable stays durable', { durable, before: this.#durable });
    this.#durable = durable;
    const dirty = this.#dirty;
    if (dirty.length === 0 || this.isWithheld) return;
    this.#dirty = [];
    const { stats, memory } = this.#ctx;
    for (const connection of dirty) {
      connection.dirty = false;
      if (connection.state === 'gone') continue;
      stats.bytesSent += connection.link.out.length;
      connection.link.flush(durable);
      memory.sent(connection);
      if (connection.stalled === 'output' && connection.link.backlog === 0) this.#taken.push(connection);
    }
    this.#makeRoom();
  }

  // Requests that had to wait.

  /** Takes no requests: what is in flight is answered, the rest waits for `resume` or the end of the role. */
  hold(): void {
    this.#isHeld = true;
  }

  get isHeld(): boolean {
    return this.#isHeld;
  }

  /** Whether requests are taken, and their answers sent. */
  get isAnswering(): boolean {
    const { ordering } = this.#parts;
    if (this.#isHeld || this.isWithheld || ordering.kind === 'closed') return false;
    return ordering.kind !== 'leading' || ordering.turnsClientsAway !== true;
  }

  /** Takes requests again. */
  resume(): void {
    this.#isHeld = false;
    this.resumeWaiting();
  }

  /** Takes requests of clients that waited for others to be answered, if there is room for more. */
  resumeWaiting(): void {
    const { stalled } = this.#ctx;
    const { load } = this.#parts;
    if (stalled.size === 0 || this.#isHeld || load.isFull) return;
    for (const connection of [...stalled]) {
      if (load.isThrottled) return; // the others keep their place in line
      if (connection.stalled === 'outstanding') this.#resume(connection);
    }
  }

  /**
   * Asks for `resumeWaiting` at the end of the step. After each transaction of a batch, every waiting client would be
   * woken for the one place that has become free.
   */
  resumeLater(): void {
    this.#isResumeDue = true;
  }

  /** The step ends. */
  resumeIfDue(): void {
    if (!this.#isResumeDue) return;
    this.#isResumeDue = false;
    this.resumeWaiting();
  }

  /** Takes requests of clients whose answers the network took at once: no `drained` follows. False if there are none. */
  resumeDrained(): boolean {
    const taken = this.#taken;
    if (taken.length === 0) return false;
    this.#taken = [];
    for (const connection of taken) this.#resume(connection);
    return true;
  }

  /**
   * The host's event loop has turned: clients that had to wait continue, starting with those that used the least
   * recently.
   */
  turn(): void {
    const { stalled, work } = this.#ctx;
    if (stalled.size === 0) return;
    const waiting = [...stalled].filter((one) => one.stalled === 'turn');
    if (this.#isHeld) return waiting.forEach((connection) => (connection.stalled = 'outstanding')); // until `resume`
    waiting.sort((a, b) => work.recent(a) - work.recent(b));
    for (const connection of waiting) {
      if (work.isSpent) break;
      work.slice(waiting.length, () => this.#resume(connection));
    }
    if (waiting.length > 0) work.ask();
  }

  #resume(connection: Connection): void {
    if (!this.#ctx.stalled.delete(connection)) return;
    connection.stalled = 'no';
    this.#parts.admission.resume(connection);
    // Under overload most are stopped again by what they had sent before, and starting a socket takes a system call.
    if (!this.#ctx.stalled.has(connection)) connection.link.resume();
  }

  // Ends.

  /** Ends a connection after what is written; its session lives on. */
  hangUp(connection: Connection, by: Closer = 'server'): void {
    if (connection.state === 'gone') return;
    this.#forget(connection, by);
    this.#ctx.stats.hungUp++;
    connection.link[this.isWithheld ? 'cut' : 'close']();
  }

  /** Ends those that never said who they are. */
  expire(): void {
    const { now, options, stats } = this.#ctx;
    for (const connection of this.#byId.values()) {
      if (connection.state !== 'greeting' || now - connection.openedAt < options.sessionlessTimeoutMs) continue;
      stats.sessionlessExpired++;
      refuseClient(this.#ctx, connection, 'handshakeTimeout', { timeoutMs: options.sessionlessTimeoutMs });
    }
  }

  /** The role of this server is over. */
  closeAll(): void {
    this.#isHeld = false;
    for (const connection of this.#byId.values()) this.hangUp(connection, 'election');
  }

  /** The role is over: ends the connections whose clients wait for something, and returns the others. */
  releaseIdle(): Connection[] {
    const kept: Connection[] = [];
    for (const connection of this.#byId.values()) {
      if (connection.isAtRest) kept.push(connection);
      else this.hangUp(connection, 'election');
    }
    return kept;
  }

  /** Goes on with a connection of the role before. Its requests are not taken before `resume`. */
  keep(connection: Connection): void {
    const { stalled, memory, sessions } = this.#ctx;
    const { session } = connection;
    this.#isHeld = true;
    this.#byId.set(connection.id, connection);
    if (connection.stalled !== 'no') {
      connection.stalled = 'outstanding'; // its output may be gone by now: `resume` looks again
      stalled.add(connection);
    }
    if (connection.dirty) this.#dirty.push(connection);
    memory.kept(connection);
    memory.sent(connection);
    if (session === undefined) return;
    connection.barrier = 'needed'; // the session may move before the next leader can report that here
    const isAlive = sessions.get(session.id) === session && !session.closing;
    if (!isAlive || !this.#parts.holders.keep(session.id, connection)) this.hangUp(connection);
  }

  #makeRoom(): void {
    const { memory } = this.#ctx;
    for (let victim = memory.tooGreedy(); victim !== undefined; victim = memory.tooGreedy()) {
      this.#reportCutOff(victim);
      this.#forget(victim, 'server');
      victim.link.cut();
    }
  }

  #reportCutOff({ address }: Connection): void {
    this.#ctx.stats.cutOff++;
    this.#ctx.host.probe?.refused?.(address, 'memory');
  }

  #forget(connection: Connection, by: Closer): void {
    const { stalled, memory, watches, work, host, now } = this.#ctx;
    host.probe?.sessions?.detached(connection.id, by, now);
    connection.state = 'gone';
    connection.waiting = [];
    connection.stash = undefined;
    connection.stashLength = 0;
    stalled.delete(connection);
    memory.forget(connection);
    watches.removeConnection(connection.id);
    if (!watches.sweep(sweptPerTurn / 10)) work.ask();
    const { session } = connection;
    if (session !== undefined) this.#parts.holders.detach(session.id, connection);
  }
}
