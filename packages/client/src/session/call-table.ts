// Tracks calls from submission to reply, and dispatches watch events. session.ts reports the connection state; results
// leave as effects.

import { errorCodes, records, syncConnected } from '@corral/protocol';
import type { Infer, JuteReader, OpName } from '@corral/protocol';
import type { Call, Cancellation } from '../calls/call.ts';
import { Outbox } from '../calls/outbox.ts';
import type { Rejection } from '../calls/outbox.ts';
import { eventNameOf, WatchRegistry } from '../calls/watch-registry.ts';
import type { WatchEvent } from '../calls/watch-registry.ts';
import { makeError, serverError, ZkError } from '../lib/errors.ts';
import type { Effect, SessionOptions } from './session-events.ts';

type ReplyHeader = Infer<typeof records.replyHeader>;

/** Error for a reply that cannot be decoded. It counts as a connection loss, so a write is ambiguous. */
const unreadable = ({ op, path, repeatable }: Call, cause: unknown): ZkError =>
  makeError('ConnectionLoss', {
    op,
    path,
    message: `cannot decode the reply: ${cause instanceof Error ? cause.message : String(cause)}`,
    ambiguous: !repeatable,
    cause,
  });

export class CallTable {
  readonly watches = new WatchRegistry();
  readonly #options: SessionOptions;
  readonly #effect: (effect: Effect) => void;
  readonly #outbox = new Outbox();
  /** Number of sessions that have ended. A pinned call runs only while its `generation` equals this. */
  #generation = 0;
  #lastZxid = 0n;
  #watchZxid = 0n;
  /** An operation that got Unimplemented, until a ping reply or a disconnect shows whether the connection survives. */
  #unknown: OpName | null = null;
  /** Unimplemented operations that made a server disconnect. The client rejects them for the rest of the session. */
  readonly #unsupported = new Set<OpName>();

  constructor(options: SessionOptions, effect: (effect: Effect) => void) {
    this.#options = options;
    this.#effect = effect;
  }

  get generation(): number {
    return this.#generation;
  }
  get lastZxid(): bigint {
    return this.#lastZxid;
  }
  /**
   * A server that restores the one-shot watches fires those whose node has changed after this zxid. Only a reply raises it:
   * one transaction can cause several events, and the connection may break between them.
   */
  get watchZxid(): bigint {
    return this.#watchZxid;
  }
  get counts(): { readonly waiting: number; readonly waitingBytes: number; readonly inFlight: number } {
    const { waiting, waitingBytes, inFlight } = this.#outbox;
    return { waiting, waitingBytes, inFlight };
  }
  get pending(): readonly Call[] {
    return this.#outbox.pending;
  }

  // Queueing and sending calls

  /** Queues a call, or rejects it. */
  submit(call: Call, link: 'live' | 'disconnected' | 'closed'): void {
    const { op, path } = call;
    if (link === 'closed') return this.reject(call, makeError('Closing', { op, path }));
    const requestBytes = call.frame.length - 4;
    if (requestBytes > this.#options.requestBytesMax) {
      const size = `a request of ${requestBytes} bytes exceeds maxRequestBytes ${this.#options.requestBytesMax}`;
      const message = `${size} (the server's limit is jute.maxbuffer)`;
      return this.reject(call, makeError('TooLarge', { op, path, message, requestBytes }));
    }
    if (call.generation !== null && call.generation !== this.#generation) {
      return this.reject(call, makeError('SessionExpired', { op, path }));
    }
    if (this.#unsupported.has(call.op)) return this.reject(call, makeError('Unimplemented', { op, path }));
    if (link === 'disconnected' && !call.alwaysQueue) {
      const refusal = this.#refusal(call);
      if (refusal !== null) return this.reject(call, refusal);
    }
    this.#outbox.push(call);
  }

  /** The error for a call that cannot join the offline queue; null if it can. */
  #refusal({ op, path, frame }: Call): ZkError | null {
    const { offlineQueue } = this.#options;
    if (offlineQueue === null) {
      return makeError('ConnectionLoss', {
        op,
        path,
        message: 'the client is disconnected, and offlineQueue is false',
      });
    }
    const full = (): boolean =>
      this.#outbox.waiting >= offlineQueue.calls || this.#outbox.waitingBytes + frame.length > offlineQueue.bytes;
    if (full()) this.#outbox.prune();
    return full() ? makeError('QueueFull', { op, path }) : null;
  }

  /** The next call to send. None while a disconnect is expected, because a write sent then would be ambiguous. */
  next(now: number, marksTraced: boolean, readOnly: boolean): Call | undefined {
    if (this.expectsDisconnect) return undefined;
    return this.#outbox.takeNext(now, marksTraced, readOnly ? (call) => this.#refuseWrite(call) : undefined);
  }

  /** A read-only ZooKeeper sends its refusal ahead of the replies to earlier reads, which would end the connection. */
  #refuseWrite(call: Call): void {
    const { op, path, expected } = call;
    if (call.repeatable && op !== 'sync') return;
    call.settled = true;
    this.#effect({ kind: 'refuse', call, error: serverError(errorCodes.NotReadOnly, { op, path, expected }) });
  }

  /** True after an Unimplemented reply, until it is known if the server closes the connection because of it. */
  get expectsDisconnect(): boolean {
    return this.#unknown !== null;
  }

  /** Called on a ping reply: the server did not disconnect after Unimplemented, so sending can resume. */
  connectionSurvived(): void {
    this.#unknown = null;
  }

  cancel({ call, plain, ambiguous }: Cancellation): void {
    if (!call.settled) this.reject(call, !call.repeatable && call.xid !== 0 ? ambiguous : plain);
    this.#outbox.pruneFront();
  }

  reject(call: Call, error: unknown): void {
    if (call.settled) return;
    call.settled = true;
    this.#effect({ kind: 'reject', call, error });
  }

  // Matching replies to the calls in flight

  /** Removes and returns the oldest call in flight, if it has this xid. */
  answered(xid: number): Call | undefined {
    return this.#outbox.answered(xid);
  }

  acceptsAnyReply(xid: number): boolean {
    return this.#outbox.sent.some((call) => call.xid === xid && call.acceptsAnyReply === true);
  }

  /** Rejects every call in flight with the operation of this xid, which the server does not implement. */
  unimplemented(xid: number): void {
    for (const call of this.#outbox.withOperationOf(xid)) {
      this.#unknown = call.op;
      this.reject(call, makeError('Unimplemented', { op: call.op, path: call.path }));
    }
  }

  /** Rejects the calls in flight, none of which the server has run, with its error code. */
  rejectInFlight(err: number): void {
    for (const { call } of this.#outbox.clearInFlight(null))
      this.reject(call, serverError(err, { op: call.op, path: call.path }));
  }

  settle(call: Call, { zxid, err }: ReplyHeader, reader: JuteReader, session: bigint): void {
    this.#saw(zxid);
    if (zxid > this.#watchZxid) this.#watchZxid = zxid;
    if (err === errorCodes.Unimplemented) this.#unknown = call.op;
    if (call.settled) return;
    this.#setWatcher(call, err);
    if (err !== 0 && !(err === errorCodes.NoNode && call.acceptsMissing === true)) {
      return this.reject(call, serverError(err, { op: call.op, path: call.path, expected: call.expected }));
    }
    call.settled = true;
    try {
      this.#effect({ kind: 'resolve', call, value: err === 0 ? call.decode(reader, { zxid, session }) : null });
    } catch (error) {
      this.#effect({ kind: 'reject', call, error: ZkError.is(error) ? error : unreadable(call, error) });
      if (!ZkError.is(error)) throw error;
    }
  }

  /** Servers set a data watch on success, and for `exists` on a missing node as well. */
  #setWatcher(call: Call, err: number): void {
    const watcher = call.watcher;
    if (watcher === null) return;
    if (watcher.kind === 'persistent' || watcher.kind === 'persistentRecursive') watcher.armed = err === 0;
    else if (err === 0) {
      if (watcher.kind === 'exists') watcher.kind = 'data';
      this.watches.add(watcher);
    } else if (err === errorCodes.NoNode && watcher.kind === 'exists') this.watches.add(watcher);
  }

  event(reader: JuteReader, zxid: bigint): void {
    const { type, state, path } = records.watcherEvent.read(reader);
    const name = eventNameOf(type);
    if (name === undefined || path === null || state !== syncConnected) return;
    this.#saw(zxid);
    const event: WatchEvent = { type: name, path, zxid: zxid > 0n ? zxid : null };
    for (const watcher of this.watches.take(name, path)) this.#effect({ kind: 'fire', watcher, event });
    for (const watcher of this.watches.takeAbove(name, path))
      this.#effect({ kind: 'fire', watcher, event: { ...event, type: 'children', path: watcher.path } });
  }

  /** Sends `reset` to persistent watchers after a reconnect, because servers do not replay their missed events. */
  reset(): void {
    for (const watcher of this.watches.armedPersistent()) {
      this.#effect({ kind: 'fire', watcher, event: { type: 'reset', path: watcher.path, zxid: null } });
    }
  }

  #saw(zxid: bigint): void {
    if (zxid > this.#lastZxid) this.#lastZxid = zxid;
  }

  // Disconnect, expiry and close

  connectionLost(cause: Error | null): void {
    // Servers disconnect after an unsupported operation, so do not send it again in this session.
    if (this.#unknown !== null) this.#unsupported.add(this.#unknown);
    this.#unknown = null;
    this.#rejectAll(this.#outbox.connectionLost(cause ?? undefined));
  }

  sessionEnded(): void {
    this.#rejectAll(this.#outbox.sessionEnded(this.#generation));
    this.#generation += 1;
    this.#unsupported.clear();
  }

  /** Forgets what the client has seen beyond the servers' `zxid`. Any node may differ now, whatever its own zxid. */
  historyWentBack(zxid: bigint): void {
    this.#lastZxid = zxid;
    this.#watchZxid = -1n;
  }

  /** Rejects the unsent calls. Calls in flight still get their replies. */
  closing(cause: Error | null): void {
    this.#rejectAll(this.#outbox.clearWaiting(({ op, path }) => makeError('Closing', { op, path, cause })));
  }

  closed(cause: Error | null): void {
    this.#rejectAll(this.#outbox.clearInFlight(cause));
    this.closing(cause);
  }

  #rejectAll(rejections: readonly Rejection[]): void {
    for (const { call, error } of rejections) this.reject(call, error);
  }
}
