// The core's `PeerLink` over a socket. The first write of a step is sent immediately, so the peer can process it while
// this server replies to clients. The remaining writes are corked into one system call.

import type { Socket } from 'node:net';
import type { PeerLink } from '@corral/core';
import { formatHostPort } from '@corral/protocol';
import { plainAddress } from './client.ts';
import { descriptorOf, writeNow } from './direct-write.ts';
import { writeCopy } from './write-copy.ts';

/** A peer with more unread bytes than this is disconnected, regardless of the core's flow control. */
const backlogBytesMax = 256 << 20;
/** Time the peer gets to read the remaining bytes after `close`. */
const lingerMs = 2000;

export class PeerConnection implements PeerLink {
  readonly id: number;
  readonly socket: Socket;
  readonly address: string;
  #isClosing = false;
  #isYielding = false;
  /** State of the socket writes in the current tick; reset to 'nothing' on the next tick. */
  #step: 'nothing' | 'sent' | 'corked' = 'nothing';
  readonly #descriptor: number | undefined;
  /** Deferred `send` and `close` calls. Defined only while SASL is pending. */
  #held: (() => void)[] | undefined;

  constructor(id: number, socket: Socket) {
    this.id = id;
    this.socket = socket;
    const { remoteAddress: host, remotePort: port = 0 } = socket;
    // A socket that the peer has already reset has no address.
    this.address = host === undefined ? 'unknown' : formatHostPort({ host: plainAddress(host), port });
    this.#descriptor = descriptorOf(socket);
  }

  /** 0 below the stream's high-water mark: no 'drain' would follow, so a paused synchronization would never resume. */
  get backlog(): number {
    return this.socket.writableNeedDrain ? this.socket.writableLength : 0;
  }

  send(bytes: Uint8Array): void {
    const { socket } = this;
    if (this.#held !== undefined) return void this.#held.push(this.send.bind(this, new Uint8Array(bytes)));
    if (this.#isClosing || socket.destroyed) return;
    let sent = 0;
    if (this.#step === 'nothing') {
      this.#step = 'sent';
      process.nextTick(this.#stepped);
      if (socket.writableLength === 0) sent = writeNow(this.#descriptor, bytes, bytes.length);
      if (sent === bytes.length) return;
    }
    if (this.#step === 'sent') socket.cork();
    this.#step = 'corked';
    writeCopy(socket, bytes.subarray(sent));
    if (socket.writableLength > backlogBytesMax) socket.destroy();
  }

  readonly #stepped = (): void => {
    const isCorked = this.#step === 'corked';
    this.#step = 'nothing';
    if (isCorked) this.socket.uncork();
  };

  yieldToClients(): void {
    this.#isYielding = true;
  }

  /** True once after `yieldToClients`. */
  takeYield(): boolean {
    const isYielding = this.#isYielding;
    this.#isYielding = false;
    return isYielding;
  }

  close(): void {
    if (this.#held !== undefined) return void this.#held.push(() => this.close());
    if (this.#isClosing) return;
    this.#isClosing = true;
    const { socket } = this;
    socket.destroySoon();
    if (socket.destroyed) return;
    const timer = setTimeout(() => socket.destroy(), lingerMs);
    socket.once('close', () => clearTimeout(timer));
  }

  /**
   * Sends the first message that `open` writes and defers the rest until `release`, because on the election port SASL
   * follows the initial message. Returns false if `open` closes the connection without sending one.
   */
  holdAfterGreeting(open: () => void): boolean {
    const held: (() => void)[] = (this.#held = []);
    open();
    this.#held = undefined;
    held.shift()?.();
    this.#held = held;
    return !this.#isClosing;
  }

  release(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const call of held) call();
  }

  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    this.socket.resume();
  }
}
