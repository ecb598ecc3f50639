// A client whose socket is in a client thread.

import type { LinkEvents, ThreadLink } from '@corral/core';
import { encodeText } from '@corral/protocol';
import type { Client, ClientEvents } from '../net/client.ts';
import { inSteps } from '../net/write-in-steps.ts';

export class RemoteClient implements Client {
  readonly address: string;
  readonly port: number;
  readonly link: ThreadLink;
  #isSendingText = false;
  #progress: (() => void) | undefined;

  constructor(
    { address, port }: Pick<Client, 'address' | 'port'>,
    open: (events: LinkEvents) => ThreadLink,
    events: ClientEvents,
  ) {
    this.address = address;
    this.port = port;
    this.link = open({
      ...events,
      drained: (hadToWait) => {
        this.#progress?.();
        events.drained(hadToWait);
      },
      ended: () => {
        if (!this.#isSendingText) this.link.close();
      },
      closed: (wasCutOff) => {
        this.#progress?.();
        events.closed(wasCutOff);
      },
    });
  }

  async sendText(pieces: Iterable<string>): Promise<void> {
    const { link } = this;
    this.#isSendingText = true;
    for await (const text of inSteps(pieces)) {
      link.out.raw(encodeText(text));
      link.flush();
      while (link.backlog > 0 && !link.isHungUp) await new Promise<void>((resolve) => (this.#progress = resolve));
      if (link.isHungUp) return;
    }
    link.close();
  }
}
