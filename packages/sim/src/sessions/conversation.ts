// What a client and a server have said on one connection, as an observer of its bytes can tell.

import { errorCodes, records, xids } from '@corral/protocol';
import type { JuteReader } from '@corral/protocol';
import { FrameReader } from '../clients/frame-reader.ts';
import type { Connection } from '../network/pipe.ts';

/** What a server's frame tells the client about its session. */
export type Verdict = 'alive' | 'expired';

export class Conversation {
  readonly connection: Connection;
  /** The session that the client has asked for, or was given. */
  session = 0n;
  /** The negotiated timeout; 0 until the server accepts the session. */
  timeoutMs = 0;
  /** When the server last sent bytes, and when bytes last reached the client. */
  sentAt = 0;
  arrivedAt = 0;
  /** When the client sent the newest request that has been answered. */
  provenAt = 0;
  /** The number of the event in which the server closed the connection. */
  closedIn: number | undefined;
  /** True if the server was not bound by a lease when it last sent bytes. */
  isExempt = false;
  readonly #requests = new FrameReader();
  readonly #replies = new FrameReader();
  readonly #asked: { readonly xid: number; readonly at: number }[] = [];
  #greetedAt: number | undefined;
  /** When a running server last got bytes from the client, and the longest time without any before that. */
  #heardAt: number | undefined;
  #gapMsMax = 0;

  constructor(connection: Connection) {
    this.connection = connection;
  }

  clientSent(bytes: Uint8Array, now: number): void {
    this.#requests.push(bytes, 0, bytes.length);
    for (let frame = this.#requests.next(); frame !== undefined; frame = this.#requests.next()) {
      if (this.#greetedAt === undefined) {
        this.#greetedAt = now;
        this.session = records.connectRequest.read(frame).sessionId;
      } else this.#asked.push({ xid: frame.int(), at: now });
    }
  }

  heard(now: number): void {
    this.#gapMsMax = Math.max(this.#gapMsMax, now - (this.#heardAt ?? now));
    this.#heardAt = now;
  }

  /** True if the server has heard the client again after a whole timeout without it. */
  get hasReturned(): boolean {
    return this.#gapMsMax >= this.timeoutMs;
  }

  /** True if the server has ever gone without hearing the client for its whole timeout. */
  wasUnheard(now: number): boolean {
    return this.hasReturned || now - (this.#heardAt ?? 0) >= this.timeoutMs;
  }

  /** Returns the verdict of each frame that these bytes complete. */
  serverSent(bytes: Uint8Array, now: number): Verdict[] {
    const verdicts: Verdict[] = [];
    this.sentAt = now;
    this.#replies.push(bytes, 0, bytes.length);
    for (let frame = this.#replies.next(); frame !== undefined; frame = this.#replies.next())
      verdicts.push(this.timeoutMs === 0 ? this.#handshake(frame) : this.#reply(frame, now));
    return verdicts;
  }

  #handshake(frame: JuteReader): Verdict {
    const { sessionId, timeOut } = records.connectResponse.read(frame);
    if (sessionId === 0n) return 'expired';
    this.session = sessionId;
    this.timeoutMs = timeOut;
    this.provenAt = this.#greetedAt!;
    return 'alive';
  }

  #reply(frame: JuteReader, now: number): Verdict {
    const xid = frame.int();
    frame.long();
    const error = frame.int();
    const index = xid === xids.watchEvent ? -1 : this.#asked.findIndex((asked) => asked.xid === xid);
    const asked = index < 0 ? undefined : this.#asked.splice(index, 1)[0];
    // The request has arrived during a pause of the server, which heard it only when it woke.
    if (asked !== undefined && asked.at > (this.#heardAt ?? 0)) this.heard(now);
    if (error === errorCodes.SessionExpired) return 'expired';
    if (asked !== undefined && error !== errorCodes.SessionMoved) this.provenAt = Math.max(this.provenAt, asked.at);
    return 'alive';
  }
}
