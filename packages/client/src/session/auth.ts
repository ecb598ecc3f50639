// A client proves on every connection who it is, before any call: one that overtook a refused identity would run without it.

import { records } from '@corral/protocol';
import type { JuteReader } from '@corral/protocol';
import { makeError } from '../lib/errors.ts';
import type { ZkError } from '../lib/errors.ts';
import { deferred } from '../lib/util.ts';
import type { Deferred } from '../lib/util.ts';
import { encodeSasl, encodeAuth } from './handshake.ts';
import type { Credential, AddedCredential } from './handshake.ts';
import type { EffectQueue } from './session-events.ts';

export class Proving {
  readonly #identities: Identities;
  readonly #usesSasl: boolean;
  readonly #effects: EffectQueue;
  /** A SASL exchange is under way. */
  #isExchanging = false;

  constructor(credentials: readonly Credential[], usesSasl: boolean, effects: EffectQueue) {
    this.#identities = new Identities(credentials);
    this.#usesSasl = usesSasl;
    this.#effects = effects;
  }

  get isExchanging(): boolean {
    return this.#isExchanging;
  }

  /** Whether the server has accepted everything. */
  get isDone(): boolean {
    return !this.#isExchanging && !this.#identities.pending;
  }

  /** Begins on a new connection. Returns false when there is nothing to prove. */
  begin(link: number, now: number): boolean {
    const proofs = this.#identities.begin();
    this.#isExchanging = this.#usesSasl;
    for (const proof of proofs) this.#effects.send(link, proof, now);
    if (this.#usesSasl) this.#effects.add({ kind: 'challenge', link, challenge: new Uint8Array(0) });
    return this.#usesSasl || proofs.length > 0;
  }

  /** One more identity, on this link at once and on all others from the start; null: there is none. */
  add(added: AddedCredential, link: number | null, now: number): void {
    this.#identities.add(added);
    if (link !== null) this.#effects.send(link, this.#identities.send(added), now);
  }

  /**
   * The server has judged the next identity. Returns null when it refused a newcomer, which is dropped: the server closes
   * the connection now. When an identity that the application relies on is refused, going on without it would only turn
   * into NoAuth somewhere else: then it is the error to close with.
   */
  judged(err: number): 'accepted' | ZkError | null {
    const verdict = this.#identities.answered(err);
    if (verdict === null) return null;
    const { credential, refused } = verdict;
    if (!refused) {
      this.settle(credential, null);
      return 'accepted';
    }
    if (!credential.awaited)
      return makeError('AuthFailed', { op: 'auth', message: `scheme ${credential.scheme} was refused` });
    this.#identities.forget(credential);
    this.settle(credential, 'AuthFailed');
    return null;
  }

  /** The server's part of a SASL exchange. Returns the error to close with if it refused. */
  challenged(link: number, err: number, reader: JuteReader): ZkError | null {
    if (err !== 0)
      return makeError('AuthFailed', { op: 'sasl', message: 'the server refused the login: wrong user or password?' });
    const { token } = records.saslToken.read(reader);
    // Going on without the identity would only turn into NoAuth somewhere else.
    if (token === null) this.#effects.hangUp(link, new Error('the server does not know SASL'));
    else this.#effects.add({ kind: 'challenge', link, challenge: token.slice() });
    return null;
  }

  /** The client's part; null ends the exchange. */
  answer(link: number, token: Uint8Array | null, now: number): void {
    if (token === null) this.#isExchanging = false;
    else this.#effects.send(link, encodeSasl(token), now);
  }

  /** Tells whoever waits for the verdict on an identity; null: it was accepted. */
  settle(added: AddedCredential, code: 'AuthFailed' | 'Closing' | null): void {
    if (!added.awaited) return;
    added.awaited = false;
    const error = code === null ? null : makeError(code, { op: 'auth' });
    this.#effects.add({ kind: 'authSettled', added, error });
  }

  end(): void {
    for (const credential of this.#identities.all) this.settle(credential, 'Closing');
  }
}

// The identities of a client. They are the first thing on every connection, so that no call runs without them.

interface Verdict {
  readonly credential: AddedCredential;
  readonly refused: boolean;
}

class Identities {
  #all: AddedCredential[];
  #inFlight: AddedCredential[] = [];

  constructor(credentials: readonly Credential[]) {
    this.#all = credentials.map((credential) => ({ ...credential, awaited: false }));
  }

  get all(): readonly AddedCredential[] {
    return this.#all;
  }
  /** True until the server has judged every identity sent on this connection. */
  get pending(): boolean {
    return this.#inFlight.length > 0;
  }

  /** The frames of a new connection. */
  begin(): Uint8Array[] {
    this.#inFlight = [...this.#all];
    return this.#all.map(encodeAuth);
  }

  add(credential: AddedCredential): void {
    this.#all.push(credential);
  }

  /** The frame of a newcomer on a connection that lives already. */
  send(credential: AddedCredential): Uint8Array {
    this.#inFlight.push(credential);
    return encodeAuth(credential);
  }

  /** Servers answer in order, without saying which identity they mean. */
  answered(err: number): Verdict | null {
    const credential = this.#inFlight.shift();
    return credential === undefined ? null : { credential, refused: err !== 0 };
  }

  forget(credential: AddedCredential): void {
    this.#all = this.#all.filter((other) => other !== credential);
  }
}

// The callers of `addAuth` who wait for a server's verdict.

export class AuthVerdicts {
  readonly #awaited = new Map<AddedCredential, Deferred<void>>();

  expect(added: AddedCredential): Promise<void> {
    const verdict = deferred<void>();
    this.#awaited.set(added, verdict);
    return verdict.promise;
  }

  settle(added: AddedCredential, error: Error | null): void {
    const verdict = this.#awaited.get(added);
    this.#awaited.delete(added);
    if (error === null) verdict?.resolve();
    else verdict?.reject(error);
  }
}
