// SASL mechanisms. DIGEST-MD5 is built in. Kerberos (GSSAPI) needs a library that is not part of this package; implement
// this interface with it.

/** SASL mechanism, for the client option `sasl`. */
export interface SaslMechanism {
  /**
   * Starts an exchange; called for every connection.
   * @param host the server's host name, as written in the connection string
   */
  start(host: string): SaslExchange;
}

/** One SASL exchange with a server. */
export interface SaslExchange {
  /**
   * Answers a challenge of the server; the first one is empty. Returns null when the exchange is complete, and throws when
   * the server failed to authenticate itself.
   */
  step(challenge: Uint8Array): Uint8Array | null | Promise<Uint8Array | null>;
}
