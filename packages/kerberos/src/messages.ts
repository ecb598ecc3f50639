// The calls that a process can make to its Kerberos helper.

/** Without a keytab, an initiator uses a ticket cache. */
export interface Credentials {
  readonly principal?: string | undefined;
  readonly keytab?: string | undefined;
  readonly ticketCache?: string | undefined;
  /** JAAS has isInitiator=false: the KDC need not let this principal log in. */
  readonly onlyAccepts?: boolean;
}

/** A principal. If it is host-based, the library derives host and realm from `service/host` as krb5.conf says. */
export interface Service {
  readonly type: 'principal' | 'hostBased';
  readonly name: string;
}

/** An authenticated initiator. */
export interface Peer {
  readonly principal: string;
  /** The identity that the peer asks to act as. It is unverified, and may be empty. */
  readonly authorizationId: string;
  /** The acceptor's default realm; empty if krb5.conf has none. */
  readonly defaultRealm: string;
}

export interface Step {
  readonly token: Uint8Array;
  /** An acceptor's answer to the initiator's next token, which carries no data. It saves one call of `next`. */
  readonly nextToken?: Uint8Array;
  /** The id to pass to `next`; undefined after the last step. */
  readonly exchange?: string;
  /** Set in the last step of an acceptor. */
  readonly peer?: Peer;
  /** Set in the first step of an initiator: true if `forgetTickets` would lead to a newer ticket. */
  readonly reusesTicket?: boolean;
}

export interface Calls {
  /** Fails unless the keytab has a key of the principal. Does not contact the KDC. */
  checkKeytab(credentials: Credentials): void;
  accept(credentials: Credentials, token: Uint8Array): Step;
  /** Fails unless the credentials yield a valid ticket-granting ticket. */
  logIn(credentials: Credentials): Promise<void>;
  initiate(credentials: Credentials, service: Service): Promise<Step>;
  next(exchange: string, token: Uint8Array): Step;
  forgetTickets(credentials: Credentials, service: Service): void;
  /** The name of a host by forward and reverse DNS; the argument if there is none. */
  canonicalHost(host: string): Promise<string>;
}

export interface Request {
  readonly id: number;
  readonly name: keyof Calls;
  readonly args: readonly unknown[];
}

export interface Reply {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: string;
}

/** Messages travel as JSON, with tokens in base64. On Node 20, V8's serializer leaves objects that prolong GC pauses. */
export const encode = (message: Request | Reply): string =>
  JSON.stringify(message, function (this: Record<string, unknown>, key, value: unknown) {
    const original = this[key];
    return original instanceof Uint8Array ? { base64: Buffer.from(original).toString('base64') } : value;
  });

export const decode = (text: string): unknown =>
  JSON.parse(text, (_, value: { base64?: string } | null) =>
    value?.base64 === undefined ? value : Buffer.from(value.base64, 'base64'),
  );
