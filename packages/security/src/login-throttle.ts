// Limits how fast a caller can guess passwords and tokens, at the admin commands and in the API together.

import { Throttle } from '@corral/core';
import { isLoopbackAddress } from '@corral/platform';

/** Failed logins allowed per minute, for each auth scheme and source network. */
const guessesPerMinute = 10;
const rememberedMax = 1000;

export const tooManyGuesses = 'too many failed logins from this address; wait a minute';

/** Groups the addresses that one caller can choose from: all of loopback, or an IPv6 /64. */
const networkOf = (address: string): string =>
  isLoopbackAddress(address) ? 'here' : address.split('::')[0].split(':', 4).join(':');

export class LoginThrottle {
  readonly #throttle = new Throttle({ failuresPerMinute: guessesPerMinute });
  /** The credentials that `countOnce` has already counted, oldest first. */
  readonly #remembered = new Set<string>();
  #sweptAt = 0;

  /**
   * False if the address has failed too many logins. The caller must then reject without checking the credentials, so
   * that the response does not reveal whether they were right.
   */
  admits(scheme: string, address: string): boolean {
    return this.#throttle.admitsAttempt('sasl', `${scheme} ${networkOf(address)}`, performance.now());
  }

  count(scheme: string, address: string): void {
    const now = performance.now();
    if (now - this.#sweptAt > 60_000) this.#throttle.sweep((this.#sweptAt = now));
    this.#throttle.attemptFailed('sasl', `${scheme} ${networkOf(address)}`, now);
  }

  /**
   * Counts a login attempt only on first use of the credential, for clients that send it with every request. Returns
   * true if it was counted.
   */
  countOnce(scheme: string, id: string, address: string): boolean {
    const key = `${networkOf(address)} ${id}`;
    const isNew = !this.#remembered.delete(key);
    if (isNew) this.count(scheme, address);
    this.#remembered.add(key);
    if (this.#remembered.size > rememberedMax) this.#remembered.delete(this.#remembered.keys().next().value!);
    return isNew;
  }
}
