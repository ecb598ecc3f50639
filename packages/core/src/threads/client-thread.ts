// A thread that owns some client sockets. It relays bytes to and from the main thread, and serves a read from its cache
// if all of these hold:
//
// - The connection is quiet: the main thread has answered all its requests. This keeps the session's order.
// - The node has not changed since its reply was cached. The reply arrived after the events of all earlier changes.
// - The thread holds a lease from the main thread. Clients take replies as proof that their session is alive, and only
//   the main thread can keep it so.

import { JuteReader, intAt, records } from '@corral/protocol';
import type { Link } from '../contract/effects.ts';
import { Backlogs } from './backlogs.ts';
import { Outbox, cachedOpcodes, firstByteCount, toMain, toThread, untakenBytesMin, windowBytes } from './batches.ts';
import type { Post } from './batches.ts';
import { ReplyCache, cachedBytesMax } from './reply-cache.ts';
import type { Versions } from './versions.ts';

export interface ClientThreadParts {
  readonly post: Post;
  readonly versions: Versions;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** Runs a task after `ms` milliseconds. */
  readonly after: (ms: number, task: () => void) => void;
  readonly tickMs: number;
  /** Hash seed of the reply cache. */
  readonly seed: number;
  /** Observes a read that was served from the cache. Its opcode is at `at`. */
  readonly served?: (serial: number, bytes: Uint8Array, at: number, replyBytes: number) => void;
}

/** The state that a client thread keeps for one connection. */
export class Served {
  readonly serial: number;
  readonly link: Link;
  /** Client bytes forwarded to the main thread, and how many of them it has handled; both modulo 2^32. */
  passed: number = firstByteCount;
  handled: number = firstByteCount;
  /**
   * Set while the main thread has answered all requests of this connection, so cached replies cannot overtake any. The
   * value is the count of cache invalidations (`Versions.generation`) at that time; a later one voids it.
   */
  quietIn: number | undefined;
  isPausedByMain = false;
  isPaused = false;
  isHungUp = false;
  wasCutOff = false;
  /** Output bytes not yet confirmed to the main thread by a `taken` record. */
  untaken = 0;
  // Counts, by opcode, of reads answered from the cache and not yet reported to the main thread.
  readonly counts = cachedOpcodes.map(() => 0);
  lastOpcode = 0;
  lastXid = 0;
  bytesReceived = 0;
  bytesSent = 0;

  constructor(serial: number, link: Link) {
    this.serial = serial;
    this.link = link;
  }
}

const leaseMsMax = 200;
const reportsPerLease = 4;
/**
 * Limit on cached reply bytes per socket read. The remaining requests go to the main thread, which schedules fairly.
 */
const chunkOutputMax = 1 << 20;
/** Size of a read request without its path: xid, opcode, path length and watch flag. */
const readBytesMin = 13;

export class ClientThread {
  readonly #parts: ClientThreadParts;
  readonly #outbox: Outbox;
  readonly #cache: ReplyCache;
  readonly #backlogs = new Backlogs<Served>();
  readonly #bySerial = new Map<number, Served>();
  readonly #batch = new JuteReader(new Uint8Array(0), 0, 0, Infinity);
  readonly #leaseMs: number;
  /** Connections whose cached reads or sent bytes have yet to be reported to the main thread. */
  readonly #watched = new Set<Served>();
  #generation = 0;
  #zxid = 0;
  #leaseEnd = -Infinity;
  #isTimerSet = false;
  #wantsLease = false;

  constructor(parts: ClientThreadParts) {
    this.#parts = parts;
    this.#cache = new ReplyCache(parts.versions, parts.seed);
    this.#leaseMs = Math.min(leaseMsMax, parts.tickMs / 2);
    this.#outbox = new Outbox(parts.post, () => {
      const out = this.#outbox.piggyback(toMain.end);
      out.longNumber(Math.floor(parts.now()));
      out.bool(this.#wantsLease);
      this.#wantsLease = false;
    });
  }

  // Socket events.

  opened(serial: number, link: Link): Served {
    const client = new Served(serial, link);
    this.#bySerial.set(serial, client);
    return client;
  }

  /** Handles bytes[start, end) from the client. The buffer is valid only during the call. */
  received(client: Served, bytes: Uint8Array, start: number, end: number): void {
    if (client.isHungUp) return;
    const rest = this.#mayAnswer(client) ? this.#answerCached(client, bytes, start, end) : start;
    if (rest === end || client.isHungUp) return;
    this.#report(client);
    const out = this.#outbox.record(toMain.received);
    out.int(client.serial);
    out.int(end - rest);
    out.rawFrom(bytes, rest, end);
    client.passed = (client.passed + end - rest) | 0;
    client.quietIn = undefined;
    this.#regulate(client);
  }

  /** Called when the socket's send backlog is empty. */
  drained(client: Served): void {
    this.#confirm(client, true);
  }

  /** The client has half-closed. It still gets the replies that the main thread can give at once. */
  ended(client: Served): void {
    this.#outbox.record(toMain.ended).int(client.serial);
  }

  closed(client: Served): void {
    this.#report(client);
    this.#bySerial.delete(client.serial);
    this.#watched.delete(client);
    this.#backlogs.set(client, 0);
    this.lost(client.serial, client.wasCutOff);
  }

  /** Tells the main thread that a socket has closed, possibly before this thread began to serve it. */
  lost(serial: number, wasCutOff = false): void {
    const out = this.#outbox.record(toMain.closed);
    out.int(serial);
    out.bool(wasCutOff);
  }

  #flush(client: Served): void {
    if (client.isHungUp) return client.link.out.clear();
    client.link.flush(0);
    this.#backlogs.set(client, client.link.backlog);
    for (let victim; (victim = this.#backlogs.takeLargest()) !== undefined;) {
      victim.isHungUp = victim.wasCutOff = true;
      victim.link.cut();
    }
  }

  // Answering read requests from the reply cache.

  #mayAnswer({ quietIn }: Served): boolean {
    return quietIn === this.#parts.versions.generation && this.#parts.now() < this.#leaseEnd;
  }

  /** Serves leading requests from the cache. Returns the offset of the first one that needs the main thread. */
  #answerCached(client: Served, bytes: Uint8Array, start: number, end: number): number {
    const { link } = client;
    let at = start;
    for (let sent = 0; end - at >= 4 + readBytesMin && sent < chunkOutputMax;) {
      const length = intAt(bytes, at);
      const next = at + 4 + length;
      const operation = cachedOpcodes.indexOf(intAt(bytes, at + 8));
      if (length < readBytesMin || length > cachedBytesMax || next > end) break;
      if (operation < 0 || bytes[next - 1] !== 0) break; // the last byte is the watch flag
      if (link.out.length >= cachedBytesMax) this.#flush(client);
      if (link.backlog >= cachedBytesMax) break;
      const body = this.#cache.find(bytes, at + 8, next);
      if (body === undefined) {
        if (this.#cache.missedTwice(bytes, at + 8, next))
          this.#outbox.record(toMain.lookUp).buffer(bytes.subarray(at + 8, next));
        break;
      }
      this.#reply(client, intAt(bytes, at + 4), operation, body);
      this.#parts.served?.(client.serial, bytes, at + 8, body.length);
      client.bytesReceived += next - at;
      sent += body.length;
      at = next;
    }
    if (at > start) this.#flush(client);
    return at;
  }

  #reply(client: Served, xid: number, operation: number, body: Uint8Array): void {
    const { out } = client.link;
    const frame = out.skip(4 + records.replyHeaderBytes);
    out.setInt(frame, records.replyHeaderBytes + body.length);
    out.setInt(frame + 4, xid);
    out.setLongNumber(frame + 8, this.#zxid);
    out.setInt(frame + 16, 0);
    out.raw(body);
    if (client.bytesSent === 0) this.#watch(client);
    client.counts[operation]++;
    client.lastOpcode = cachedOpcodes[operation];
    client.lastXid = xid;
    client.bytesSent += out.length - frame;
  }

  #report(client: Served): void {
    if (client.bytesSent === 0) return;
    const out = this.#outbox.piggyback(toMain.answered);
    out.int(client.serial);
    for (const count of client.counts) out.int(count);
    out.int(client.lastOpcode);
    out.int(client.lastXid);
    out.longNumber(this.#zxid);
    out.longNumber(client.bytesReceived);
    out.longNumber(client.bytesSent);
    client.counts.fill(0);
    client.bytesReceived = client.bytesSent = 0;
  }

  #watch(client: Served): void {
    this.#watched.add(client);
    if (this.#isTimerSet) return;
    this.#isTimerSet = true;
    this.#parts.after(this.#leaseMs / reportsPerLease, () => this.#reportAll());
  }

  /** Reports cached reads to the main thread. That keeps sessions alive; its reply lets the cache serve longer. */
  #reportAll(): void {
    const watched = [...this.#watched];
    this.#watched.clear();
    this.#isTimerSet = false;
    for (const client of watched) {
      this.#report(client);
      this.#confirmIfTaken(client);
    }
    this.#wantsLease = true;
    this.#outbox.sendSoon();
  }

  // Handling of batches from the main thread.

  read(batch: Uint8Array): void {
    const from = this.#batch.reset(batch, 0, batch.length);
    this.#leaseEnd = -Infinity; // no cached reply until the batch's end has updated the zxid
    for (let kind = from.byte(); kind !== toThread.end; kind = from.byte()) {
      if (kind === toThread.toBeContinued) return;
      if (kind === toThread.reply) this.#cache.add(from.view()!, from.int(), from.int(), from.view()!);
      else if (kind === toThread.generation) {
        this.#generation = from.int();
        this.#backlogs.bytesMax = from.longNumber();
        this.#cache.clear();
      } else {
        const client = this.#bySerial.get(from.int());
        if (kind === toThread.output) this.#output(client, from);
        else if (kind === toThread.progress) this.#progress(client, from);
        else if (client !== undefined) {
          client.isHungUp = true;
          client.link[kind === toThread.close ? 'close' : 'cut']();
        }
      }
    }
    this.#zxid = from.longNumber();
    this.#leaseEnd = from.longNumber() + this.#leaseMs;
  }

  #output(client: Served | undefined, from: JuteReader): void {
    const length = from.skipField();
    if (client === undefined) return;
    client.link.out.rawFrom(from.bytes, from.at - length, from.at);
    this.#flush(client);
    client.untaken += length;
    this.#confirmIfTaken(client);
  }

  #progress(client: Served | undefined, from: JuteReader): void {
    const handled = from.int();
    const isPaused = from.bool();
    const isQuiet = from.bool();
    if (client === undefined) return;
    client.handled = handled;
    client.isPausedByMain = isPaused;
    client.quietIn = isQuiet && handled === client.passed ? this.#generation : undefined;
    this.#regulate(client);
  }

  // Back-pressure: pausing and resuming reads from client sockets.

  #regulate(client: Served): void {
    const isPaused = client.isPausedByMain || ((client.passed - client.handled) | 0) >= windowBytes;
    if (isPaused === client.isPaused) return;
    client.isPaused = isPaused;
    client.link[isPaused ? 'pause' : 'resume']();
  }

  /** A socket emits no drain event for a short send backlog, so a timer calls this to check if the output was sent. */
  #confirmIfTaken(client: Served): void {
    if (client.untaken < untakenBytesMin) return;
    if (client.link.backlog === 0) this.#confirm(client, false);
    else this.#watch(client);
  }

  #confirm(client: Served, hadToWait: boolean): void {
    const out = this.#outbox.record(toMain.taken);
    out.int(client.serial);
    out.longNumber(client.untaken);
    out.bool(hadToWait);
    client.untaken = 0;
  }
}
