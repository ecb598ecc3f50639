// Plain-text messages for a client that is rejected over TLS. Read as a frame length, their first four bytes exceed
// every client's limit, so none mistakes them for a reply.

import { decodeText } from '../jute/text.ts';

export const tlsRefusals = {
  needsTls: 'This port requires TLS.\n',
  noTls: 'This port does not use TLS.\n',
  certificate: (reason: string): string => `This client is refused: ${reason}.\n`,
} as const;

/** Returns the TLS refusal message that a server's first bytes contain, if any. */
export const tlsRefusalIn = (bytes: Uint8Array): string | undefined =>
  /^This (port|client) [^\p{Cc}]*/u.exec(decodeText(bytes, 0, Math.min(bytes.length, 500)))?.[0];
