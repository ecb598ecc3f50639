// Detects dead connections and sessions. The client pings after a third of the session timeout without sending, and
// disconnects after two thirds without receiving. It treats the session as expired one full timeout after it sent the
// last request that got a reply. So it also pings while replies are late, as those behind a budget are.

export class Liveness {
  #timeoutMs: number;
  #lastSent = 0;
  #lastReceived = 0;
  #pingsInFlight: number[] = [];
  /** Send time of the latest request that got a reply. The session was alive at that time. */
  #confirmedAt = 0;
  /** The deadline before the first handshake with a read-only server; null after one with a writable server. */
  #beforeReadOnly: number | null = null;

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
  }

  /** Records a successful handshake, whose connect request was sent at `requestedAt`. */
  onConnectResponse(requestedAt: number, timeoutMs: number, readOnly = false): void {
    this.#beforeReadOnly = readOnly ? this.writableDeadline : null;
    this.#confirmedAt = requestedAt;
    this.#timeoutMs = timeoutMs;
    this.#pingsInFlight = [];
  }
  sent(now: number): void {
    this.#lastSent = now;
  }
  received(now: number): void {
    this.#lastReceived = now;
  }
  pinged(now: number): void {
    this.#pingsInFlight.push(now);
  }
  ponged(): void {
    this.#confirmedAt = this.#pingsInFlight.shift() ?? this.#confirmedAt;
  }
  answered(sentAt: number): void {
    this.#confirmedAt = Math.max(this.#confirmedAt, sentAt);
  }
  /** Extends the read timeout after this process was paused, because replies may be waiting in the socket. */
  extendReadTimeout(now: number): void {
    this.#lastReceived = now - this.#timeoutMs / 2;
  }

  get pingAt(): number {
    const askedAt = Math.max(this.#confirmedAt, this.#pingsInFlight.at(-1) ?? 0);
    return Math.min(this.#lastSent + this.#timeoutMs / 3, askedAt + this.#timeoutMs / 2);
  }
  get readTimeoutAt(): number {
    return this.#lastReceived + (this.#timeoutMs * 2) / 3;
  }
  get writableDeadline(): number {
    return this.#beforeReadOnly ?? this.deadline;
  }
  get deadline(): number {
    return this.#confirmedAt + this.#timeoutMs;
  }
}
