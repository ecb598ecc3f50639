// The response of a server that serves no clients: Apache's line, and a second one if the server is stalled.

export const notServingText = ({ reason, stall }: { readonly reason: string; readonly stall?: string }): string =>
  `This ZooKeeper instance is not currently serving requests${stall === undefined ? '' : `\nStalled: ${reason}`}`;

/** The reason in such a response. Only printable text is taken, because it is shown in a terminal. */
export const whyNotServing = (response: string): string =>
  /^Stalled: ([ -~]+)$/m.exec(response)?.[1] ?? 'it runs, but serves no clients: it looks for a leader or is loading';
