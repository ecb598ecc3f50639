// Limits the requests of one kind that run or wait. A caller that has none in progress may also wait beyond the limit, so
// that a few callers cannot keep all others out.

import { ProblemError } from '@corral/api';

/** The places beyond the limit. */
const reserve = 16;

export class RequestLimit {
  readonly #max: number;
  readonly #what: string;
  /** The account of each request in progress. */
  readonly #accounts: (string | undefined)[] = [];

  constructor(max: number, what: string) {
    this.#max = max;
    this.#what = what;
  }

  /** Throws ProblemError at the limit. A request that `isLarge` holds memory while it waits, so it gets no reserve. */
  async run<T>(account: string | undefined, work: () => Promise<T>, isLarge = false): Promise<T> {
    const accounts = this.#accounts;
    const max = isLarge || accounts.includes(account) ? this.#max : this.#max + reserve;
    if (accounts.length >= max)
      throw new ProblemError('TooManyRequests', `${this.#max} ${this.#what} are in progress, which is the limit`);
    accounts.push(account);
    try {
      return await work();
    } finally {
      accounts.splice(accounts.indexOf(account), 1);
    }
  }
}
