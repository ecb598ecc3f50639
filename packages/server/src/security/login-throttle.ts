// Limits how fast a caller can guess passwords and tokens, at the admin commands and in the API together.

import { Throttle } from '@corral/core';
import { isLoopbackAddress } from '../util/addresses.ts';

/** For one scheme, from one place. */
const guessesPerMinute = 10;
const rememberedMax = 1000;

export const tooManyGuesses = 'too many failed logins from this address; wait a minute';

/** A caller can choose among all loopback addresses, and among all of its IPv6 network. */
const placeOf = (address: string): string =>
  isLoopbackAddress(address) ? 'here' : address.split('::')[0].split(':', 4).join(':');

export class Guesses {
  readonly #throttle = new Throttle({ failuresPerMinute: guessesPerMinute });
  /** Oldest first. */
  readonly #remembered = new Set<string>();
  #sweptAt = 0;

  /** Whether credentials are looked at. Even right ones are not, or the refusal would tell them from wrong ones. */
  admits(scheme: string, address: string): boolean {
    return this.#throttle.admitsAttempt('sasl', `${scheme} ${placeOf(address)}`, performance.now());
  }

  count(scheme: string, address: string): void {
    const now = performance.now();
    if (now - this.#sweptAt > 60_000) this.#throttle.sweep((this.#sweptAt = now));
    this.#throttle.attemptFailed('sasl', `${scheme} ${placeOf(address)}`, now);
  }

  /** For a credential that is sent with every request: it counts only the first time. Returns whether it counted. */
  countOnce(scheme: string, id: string, address: string): boolean {
    const key = `${placeOf(address)} ${id}`;
    const isNew = !this.#remembered.delete(key);
    if (isNew) this.count(scheme, address);
    this.#remembered.add(key);
    if (this.#remembered.size > rememberedMax) this.#remembered.delete(this.#remembered.keys().next().value!);
    return isNew;
  }
}
