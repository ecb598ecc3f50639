// A socket to another member: the host's side of a PeerLink. The first data of a step leaves at once, so that the member
// can work on it while this server answers its clients. The rest of the step follows with one system call.

import type { Socket } from 'node:net';
import type { PeerLink } from '@corral/core';
import { formatHostPort } from '@corral/protocol';
import { plainAddress } from './client.ts';
import { descriptorOf, writeNow } from './direct-write.ts';

/** A member with more unread bytes than this is cut off, whatever the replica thinks of it. */
const backlogBytesMax = 256 << 20;
/** How long the other end may take to read the last bytes. */
const lingerMs = 2000;

export class PeerConnection implements PeerLink {
  readonly id: number;
  readonly socket: Socket;
  readonly address: string;
  #isClosing = false;
  /** The use of the socket in the present step. */
  #step: 'nothing' | 'sent' | 'corked' = 'nothing';
  readonly #descriptor: number | undefined;
  /** Calls that wait for SASL. */
  #held: (() => void)[] | undefined;

  constructor(id: number, socket: Socket) {
    this.id = id;
    this.socket = socket;
    this.address = formatHostPort({ host: plainAddress(socket.remoteAddress ?? ''), port: socket.remotePort ?? 0 });
    this.#descriptor = descriptorOf(socket);
  }

  get backlog(): number {
    return this.socket.writableLength;
  }

  send(bytes: Uint8Array): void {
    const { socket } = this;
    if (this.#held !== undefined) return void this.#held.push(() => this.send(bytes));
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
    socket.write(bytes.subarray(sent));
    if (socket.writableLength > backlogBytesMax) socket.destroy();
  }

  readonly #stepped = (): void => {
    const isCorked = this.#step === 'corked';
    this.#step = 'nothing';
    if (isCorked) this.socket.uncork();
  };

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
   * Of all that `open` and later steps send, only the first message leaves before `release`: SASL on the election port
   * follows the greeting, which the core writes. False if `open` closes the connection without one.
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
