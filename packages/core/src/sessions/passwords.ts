// Session passwords. No format has room to store them, so every server derives them from the session's id: with a secret
// key, or by Apache's public formula if an Apache member may have to check them. The id says which of the two applies.
//
// The roster carries the key. In the tree it would appear in exports, and a key file would leave ensembles open by
// default.

import { limits, sameSecret } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { apachePassword, isKeyedId } from './session-id.ts';

/** Which members run Corral, and their shared key for session passwords (zab/roster.ts). */
export interface RosterView {
  /** The secret from which session passwords are derived; empty if there is none. */
  readonly key: string;
  readonly isAllCorral: boolean;
}

export interface PasswordOptions {
  /**
   * Which session passwords are valid. `keyed`: a session whose id is marked as keyed needs the password derived from
   * the ensemble's secret key. `either`: Apache's predictable password is accepted as well. `apache`: both are
   * accepted, and clients are given Apache's.
   */
  readonly mode: 'keyed' | 'either' | 'apache';
  /** Secret for session passwords, used if the server has none stored: 64 random hexadecimal digits. */
  readonly newKey: string;
  /** Derives a session's password: a message authentication code of its id, at least 16 bytes long. */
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
