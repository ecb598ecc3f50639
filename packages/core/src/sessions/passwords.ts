// Session passwords. No format has room to store them, so every server derives them from the session's id: with a secret
// key, or by Apache's public formula if an Apache member may have to check them. The id says which of the two applies.

import { limits, sameSecret } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { apachePassword, isKeyedId } from './session-id.ts';

/** A roster (zab/roster.ts) as the pipeline sees it. */
export interface RosterView {
  /** The secret from which session passwords are derived; empty if there is none. */
  readonly key: string;
  readonly isAllCorral: boolean;
}

export interface PasswordOptions {
  /**
   * `keyed`: a session with a keyed id needs its keyed password. `either`: Apache's is accepted as well. `apache`: both are
   * accepted, and clients are given Apache's.
   */
  readonly mode: 'keyed' | 'either' | 'apache';
  /** 64 random hexadecimal digits, for a server that finds no key. */
  readonly newKey: string;
  /** A message authentication code of at least 16 bytes. */
  readonly mac: (key: string, id: SessionId) => Uint8Array;
}

export class SessionPasswords {
  readonly #options: PasswordOptions | undefined;
  readonly #roster: RosterView;

  constructor(options: PasswordOptions | undefined, roster: RosterView) {
    this.#options = options;
    this.#roster = roster;
  }

  /** New sessions get passwords from the secret key only if there is one and every member runs Corral. */
  get areKeyed(): boolean {
    return this.#mode !== 'apache' && this.#roster.key !== '' && this.#roster.isAllCorral;
  }

  /** The password for a ConnectResponse. Clients replace theirs with it at every reconnect. */
  of(id: SessionId): Uint8Array {
    return (this.#mode === 'apache' ? undefined : this.#keyed(id)) ?? apachePassword(id);
  }

  opens(id: SessionId, password: Uint8Array): boolean {
    const keyed = this.#keyed(id);
    if (keyed !== undefined && sameSecret(keyed, password)) return true;
    return (this.#mode !== 'keyed' || !isKeyedId(id)) && sameSecret(apachePassword(id), password);
  }

  get #mode(): PasswordOptions['mode'] {
    return this.#options?.mode ?? 'apache';
  }

  #keyed(id: SessionId): Uint8Array | undefined {
    const { key } = this.#roster;
    return isKeyedId(id) && key !== '' ? this.#options?.mac(key, id).subarray(0, limits.passwordBytes) : undefined;
  }
}
