// The callers of `addAuth` who wait for a server's verdict.

import { deferred } from '../lib/deferred.ts';
import type { Deferred } from '../lib/deferred.ts';
import type { AddedCredential } from './identities.ts';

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
