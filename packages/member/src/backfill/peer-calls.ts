// Requests and responses between a leader and its learners. They travel in the packet for client labels, so the quorum
// port authenticates them, Apache never receives one, and earlier releases ignore them.
//
// A message is a line `backfill ID KIND NUMBER...`, followed by any bytes. The kind `response` answers a request.

import { setImmediate as turn } from 'node:timers/promises';

export interface Message {
  readonly numbers: readonly number[];
  readonly bytes?: Uint8Array;
}

export type Kind = 'offer' | 'log' | 'snapshot';
/** Resolves to undefined if this server cannot help. */
export type Responder = (from: number, kind: Kind, numbers: readonly number[]) => Promise<Message | undefined>;

const timeoutMs = 10_000;
const headBytesMax = 160;
const headLine = /^backfill (\d{1,15}) (offer|log|snapshot|response)((?: -?\d{1,16})*)\n/;

export class PeerCalls {
  readonly #send: (to: number, data: Uint8Array) => void;
  readonly #respond: Responder;
  readonly #pending = new Map<string, (response?: Required<Message>) => void>();
  /** Each member gets one response at a time. */
  readonly #busy = new Set<number>();
  /** Starts at the clock, so that a late response to an earlier process matches no request. */
  #id = Date.now() * 100;

  /** `respond` never rejects. */
  constructor(send: (to: number, data: Uint8Array) => void, respond: Responder) {
    this.#send = send;
    this.#respond = respond;
  }

  /** Resolves to undefined if the peer cannot help, or after a timeout. */
  call(peer: number, kind: Kind, ...numbers: number[]): Promise<Required<Message> | undefined> {
    const key = `${peer} ${++this.#id}`;
    return new Promise((resolve) => {
      const timer = setTimeout(() => this.#pending.get(key)?.(), timeoutMs).unref();
      this.#pending.set(key, (response) => {
        clearTimeout(timer);
        this.#pending.delete(key);
        resolve(response);
      });
      this.#write(peer, this.#id, kind, { numbers });
    });
  }

  cancel(): void {
    for (const settle of this.#pending.values()) settle();
  }

  /** False if `data` is no such message. It is valid only during the call. */
  received(from: number, data: Uint8Array): boolean {
    const head = headLine.exec(Buffer.from(data.subarray(0, headBytesMax)).toString('latin1'));
    if (head === null) return false;
    const [{ length }, id, kind, list] = head;
    const numbers = list.split(' ').slice(1).map(Number);
    if (kind !== 'response') void this.#answer(from, Number(id), kind as Kind, numbers);
    else if (numbers.length === 0) this.#pending.get(`${from} ${id}`)?.();
    else this.#pending.get(`${from} ${id}`)?.({ numbers, bytes: Buffer.from(data.subarray(length)) });
    return true;
  }

  async #answer(from: number, id: number, kind: Kind, numbers: readonly number[]): Promise<void> {
    if (this.#busy.has(from)) return;
    this.#busy.add(from);
    // The engine is in the middle of an event.
    await turn();
    const response = await this.#respond(from, kind, numbers);
    this.#busy.delete(from);
    this.#write(from, id, 'response', response ?? { numbers: [] });
  }

  #write(to: number, id: number, kind: Kind | 'response', { numbers, bytes }: Message): void {
    const head = Buffer.from(`${['backfill', id, kind, ...numbers].join(' ')}\n`);
    this.#send(to, bytes === undefined ? head : Buffer.concat([head, bytes]));
  }
}
