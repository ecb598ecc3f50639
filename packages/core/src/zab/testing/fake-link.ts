// A connection between servers that records what is sent on it.

import type { PeerLink } from '../../contract/effects.ts';

export class FakeLink implements PeerLink {
  readonly address: string;
  backlog = 0;
  isOpen = true;
  isPaused = false;
  readonly sent: Uint8Array[] = [];

  constructor(address: string) {
    this.address = address;
  }
  send(bytes: Uint8Array): void {
    this.sent.push(bytes);
  }
  close(): void {
    this.isOpen = false;
  }
  pause(): void {
    this.isPaused = true;
  }
  resume(): void {
    this.isPaused = false;
  }
}
