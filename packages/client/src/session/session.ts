// The session machine: what the client does next, as a pure function of what happened. It owns the session, and has the search
// for a server (search.ts), the proof of who it is (proving.ts) and the conversation (conversation.ts) with all calls and watches
// (call-table.ts). It never dials, waits or calls back itself: connection.ts performs its effects.

import { JuteReader, opcodes, records, xids } from '@corral/protocol';
import { encodeFrame } from '../calls/call.ts';
import type { WatchRegistry } from '../calls/watch-registry.ts';
import { makeError } from '../lib/errors.ts';
import { Proving } from './auth.ts';
import { CallTable } from './call-table.ts';
import { Conversation } from './dispatcher.ts';
import { decodeWelcome, encodeGreeting } from './handshake.ts';
import type { Credential, SessionState, AddedCredential } from './handshake.ts';
import { Liveness } from './liveness.ts';
import { Search } from './server-selection.ts';
import { EffectQueue } from './session-events.ts';
import type { ClientState, Effect, Input, SessionOptions } from './session-events.ts';

/** How late a wake-up must be before a silent server gets the benefit of the doubt. */
const lateMs = 100;
/** How long `close` waits for the server to confirm. */
const closeMs = 1000;
/** closeSession needs no turn of its own among the calls: it is the last one. Servers echo any xid. */
const closeXid = 0;

export class SessionMachine {
  readonly #options: SessionOptions;
  readonly #liveness: Liveness;
  readonly #effects: EffectQueue;
  readonly #calls: CallTable;
  readonly #search: Search;
  readonly #proving: Proving;
  readonly #conversation: Conversation;
  #state: ClientState = 'connecting';
  #session: SessionState | null = null;
  #previousId: bigint | null = null;
  /** Some server has taken this session for writing. */
  #seenWritable = false;
  #closingSince: number | null = null;
  #wakeAt = Infinity;

  constructor(options: SessionOptions, credentials: readonly Credential[]) {
    this.#options = options;
    this.#liveness = new Liveness(options.sessionTimeoutMs);
    this.#effects = new EffectQueue(this.#liveness);
    this.#calls = new CallTable(options, (effect) => this.#effects.add(effect));
    this.#search = new Search(options, this.#effects);
    this.#proving = new Proving(credentials, options.sasl, this.#effects);
    this.#conversation = new Conversation(this.#search, this.#calls, this.#liveness, this.#effects);
  }

  get state(): ClientState {
    return this.#state;
  }
  get watches(): WatchRegistry {
    return this.#calls.watches;
  }
  get session(): SessionState | null {
    return this.#session;
  }
  get lastZxid(): bigint {
    return this.#calls.lastZxid;
  }
  /** Monotonic moment until which the session is known to live, unless a server closed it. */
  get deadline(): number {
    return this.#session === null ? -Infinity : this.#liveness.deadline;
  }
  /** Number of the session that calls made now belong to, also before it has begun. */
  get generation(): number {
    return this.#calls.generation;
  }
  get counts(): CallTable['counts'] {
    return this.#calls.counts;
  }
  /** True while this link is the one being dialled: a name that resolves too late opens nothing. */
  awaits(link: number): boolean {
    return this.#search.awaits(link);
  }
  /** Monotonic moment at which a `wake` is due. */
  get wakeAt(): number {
    return this.#wakeAt;
  }

  step(input: Input, now: number): Effect[] {
    this.#handle(input, now);
    this.#wakeAt = this.#nextWake();
    return this.#effects.take();
  }

  #handle(input: Input, now: number): void {
    switch (input.kind) {
      case 'start':
        return this.#dial(now);
      case 'opened':
        return this.#opened(input, now);
      case 'frame':
        return this.#received(input.link, input.bytes, now);
      case 'oversized':
        return this.#conversation.oversized(input, this.#options.replyBytesMax, now);
      case 'broken':
        return this.#broken(input.link, input.cause, input.roundFinished, now);
      case 'submit':
        this.#calls.submit(input.call, this.#linkState());
        return this.#conversation.flush(now);
      case 'cancel':
        return this.#calls.cancel(input);
      case 'addAuth':
        return this.#addAuth(input.added, now);
      case 'proof':
        return this.#proof(input.link, input.token, now);
      case 'unproved':
        return this.#isExchanging(input.link) ? this.#effects.hangUp(input.link, input.cause) : undefined;
      case 'writableFound':
        return this.#writableFound(now);
      case 'close':
        return this.#close(now);
      case 'wake':
        return this.#wake(now);
      default:
        return unreachable(input);
    }
  }

  // Connecting

  #dial(now: number): void {
    if (this.#state !== 'closed') this.#search.dial(now);
  }

  #opened({ link, offersContext = false }: Extract<Input, { kind: 'opened' }>, now: number): void {
    if (!this.#search.awaits(link)) return;
    const { sessionTimeoutMs, acceptReadOnly } = this.#options;
    // A session that only read-only servers have seen means nothing to the others.
    const session = this.#seenWritable ? this.#session : null;
    const greeting = { lastZxid: this.lastZxid, timeoutMs: sessionTimeoutMs, session, acceptReadOnly, offersContext };
    this.#search.greet(encodeGreeting(greeting), now);
  }

  #welcomed(link: number, since: number, frame: Uint8Array, now: number): void {
    const { expired, session, readOnly, takesContext } = decodeWelcome(frame);
    if (expired) {
      if (this.#session === null) return this.#effects.hangUp(link, new Error('the server refused a new session'));
      this.#effects.hangUp(link, null);
      this.#sessionEnded(null, now);
      return this.#dial(now);
    }
    if (this.#session !== null && this.#session.id !== session.id) this.#sessionEnded(null, now);
    if (this.#state === 'closed') return;
    this.#session = session;
    this.#conversation.sendsContext = takesContext;
    if (!readOnly) this.#seenWritable = true;
    this.#liveness.welcomed(since, session.timeoutMs);
    if (this.#proving.begin(link, now)) this.#search.authenticate(link, readOnly, now);
    else this.#goLive(link, readOnly, now);
  }

  #goLive(link: number, readOnly: boolean, now: number): void {
    this.#search.found(link, readOnly, now);
    const { id } = this.#session!;
    if (id !== this.#previousId) this.#effects.add({ kind: 'session', old: this.#previousId, new: id });
    this.#previousId = id;
    this.#enter(readOnly ? 'readonly' : 'connected', null);
    this.#conversation.begin(link, readOnly, now);
  }

  #broken(link: number, cause: Error | null, roundFinished: boolean, now: number): void {
    const phase = this.#search.phaseOf(link);
    if (phase === undefined) return;
    if (this.#closingSince !== null) return this.#closed(null);
    if (phase.kind === 'live') this.#suspend(cause);
    else if (!roundFinished) return this.#dial(now);
    if (!this.#search.rest(cause, now)) this.#closed(cause ?? new Error('no server left to try'));
  }

  #suspend(cause: Error | null): void {
    this.#calls.linkBroke(cause);
    this.#enter('suspended', cause);
  }

  /** This server only reads; the connection knows where one is that takes writes. */
  #writableFound(now: number): void {
    const { phase } = this.#search;
    if (phase.kind !== 'live' || !phase.readOnly || this.#closingSince !== null) return;
    this.#effects.hangUp(phase.link, null);
    this.#suspend(new Error('a server that takes writes was found'));
    this.#dial(now);
  }

  /** The session is gone, by the server's word or by our own clock. */
  #sessionEnded(cause: Error | null, now: number): void {
    this.#session = null;
    this.#seenWritable = false;
    this.#enter('lost', cause);
    this.#calls.sessionEnded();
    if (this.#options.sessionRecovery === 'fail') this.#closed(makeError('SessionExpired', { op: 'connect' }));
    else this.#search.hurry(now);
  }

  // Frames

  #received(link: number, bytes: Uint8Array, now: number): void {
    const phase = this.#search.phaseOf(link);
    if (phase === undefined || phase.kind === 'dialing') return;
    this.#liveness.heard(now);
    try {
      if (phase.kind === 'greeting') this.#welcomed(link, phase.since, bytes, now);
      else this.#reply(link, bytes, now);
    } catch (thrown) {
      if (thrown instanceof Error) this.#effects.hangUp(link, thrown);
      else throw thrown;
    }
  }

  #reply(link: number, bytes: Uint8Array, now: number): void {
    const reader = new JuteReader(bytes, 0, bytes.length, this.#options.replyBytesMax);
    const header = records.replyHeader.read(reader);
    if (header.xid === closeXid) return this.#closed(null);
    if (header.xid === xids.auth) return this.#judged(header.err, now);
    if (this.#conversation.hear(link, header, reader, now)) return;
    if (this.#search.phase.kind !== 'authenticating')
      return this.#conversation.answered(link, header, reader, this.#session?.id ?? 0n, now);
    const refusal = this.#proving.challenged(link, header.err, reader);
    if (refusal !== null) this.#closed(refusal);
  }

  #linkState(): 'live' | 'away' | 'closed' {
    if (this.#state === 'closed' || this.#closingSince !== null) return 'closed';
    return this.#search.phase.kind === 'live' ? 'live' : 'away';
  }

  // Identities

  #addAuth(added: AddedCredential, now: number): void {
    if (this.#linkState() === 'closed') return this.#proving.settle(added, 'Closing');
    const { phase } = this.#search;
    this.#proving.add(added, phase.kind === 'live' || phase.kind === 'authenticating' ? phase.link : null, now);
  }

  #judged(err: number, now: number): void {
    const verdict = this.#proving.judged(err);
    if (verdict === 'accepted') this.#proceed(now);
    else if (verdict !== null) this.#closed(verdict);
  }

  /** On to the calls, once every identity is accepted. */
  #proceed(now: number): void {
    const { phase } = this.#search;
    if (phase.kind === 'authenticating' && this.#proving.isDone) this.#goLive(phase.link, phase.readOnly, now);
  }

  #isExchanging(link: number): boolean {
    return this.#search.phaseOf(link)?.kind === 'authenticating' && this.#proving.isExchanging;
  }

  #proof(link: number, token: Uint8Array | null, now: number): void {
    if (!this.#isExchanging(link)) return;
    this.#proving.answer(link, token, now);
    this.#proceed(now);
  }

  // Time

  #nextWake(): number {
    const { phase } = this.#search;
    if (this.#closingSince !== null && phase.kind !== 'closed') return this.#closingSince + closeMs;
    if (phase.kind === 'live') return this.#conversation.wakeAt;
    return 'until' in phase ? Math.min(phase.until, this.#session === null ? Infinity : this.deadline) : Infinity;
  }

  #wake(now: number): void {
    const { phase } = this.#search;
    if (phase.kind === 'closed') return;
    if (this.#closingSince !== null) {
      if (now >= this.#closingSince + closeMs) this.#closed(null);
      return;
    }
    if (phase.kind === 'live') return this.#conversation.wake(phase.link, now, now - this.#wakeAt > lateMs);
    if (this.#session !== null && now >= this.deadline) {
      this.#sessionEnded(new Error('no server confirmed the session within its timeout'), now);
      // A greeting under way still offers the old session: start over without it.
      if ((phase.kind === 'greeting' || phase.kind === 'authenticating') && this.#search.phase === phase) {
        this.#effects.hangUp(phase.link, null);
        return this.#dial(now);
      }
    }
    this.#search.wake(now);
  }

  // Ending

  #close(now: number): void {
    if (this.#linkState() === 'closed') return;
    this.#calls.closing(null);
    const { phase } = this.#search;
    if (phase.kind !== 'live') return this.#closed(null);
    this.#closingSince = now;
    // closeSession queues behind the calls in flight, so that they are still answered.
    const frame = encodeFrame(opcodes.closeSession, () => undefined, closeXid);
    this.#effects.send(phase.link, frame, now);
  }

  #closed(cause: Error | null): void {
    if (!this.#search.end()) return;
    this.#calls.closed(cause);
    this.#proving.end();
    this.#enter('closed', cause);
  }

  #enter(state: ClientState, cause: Error | null): void {
    if (this.#state === state || this.#state === 'closed') return;
    this.#state = state;
    this.#effects.add({ kind: 'state', state, cause });
  }
}

function unreachable(value: never): never {
  throw new Error(`unhandled case ${JSON.stringify(value)}`);
}
