// The server's side of a SASL exchange, in any mechanism.

/** Size limit of a Kerberos token. It is large because Active Directory lists a user's groups in the ticket. */
export const gssapiTokenBytesMax = 65_536;

export type SaslStep =
  | { readonly kind: 'challenge'; readonly token: Uint8Array }
  | { readonly kind: 'proven'; readonly token: Uint8Array; readonly user: string }
  | { readonly kind: 'failed' };

export type DeferredSaslStep =
  | { readonly kind: 'challenge'; readonly token: Uint8Array }
  | { readonly kind: 'proven'; readonly token: null; readonly user: string }
  /** `aborted`: the token could not be checked, so the client should reconnect. */
  | { readonly kind: 'failed' | 'aborted'; readonly reason: string };

/** Identifies the SASL request whose token is being verified asynchronously. */
export interface DeferredToken {
  readonly connection: { readonly id: number; readonly isOpen: boolean };
  readonly xid: number;
}

export interface SaslAcceptor {
  /** Answers a token of the client. */
  (token: Uint8Array): SaslStep;
  /** Offered each token first. Returns true to verify it asynchronously. The token is valid only during the call. */
  readonly defer?: (token: Uint8Array, request: DeferredToken) => boolean;
}
