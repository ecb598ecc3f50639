// The callers of `corral console`. Being local grants nothing: other users of the machine can reach its port too.

import { ProblemError } from '@corral/api';
import type { Credentials } from '@corral/api';
import { encodeText, sameSecret } from '@corral/protocol';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { Authorized } from './callers.ts';
import { newSecret, tokenScheme } from './credentials.ts';
import { Logins } from './logins.ts';
import type { Login } from './logins.ts';

export interface TokenCaller extends Authorized {
  readonly login: Login | undefined;
  readonly isWritable: boolean;
}

const operator = [{ scheme: tokenScheme, id: 'console' }];

export class TokenCallers {
  /** Valid until the process ends. It is too long to guess, so attempts are not throttled. */
  readonly token = newSecret();
  readonly #logins = new Logins();

  identify(request: FastifyRequest, isWritable: boolean): TokenCaller {
    const { authorization } = request.headers;
    if (authorization === undefined) return this.#callerOf(this.#logins.of(request), isWritable);
    this.#check(/^Bearer +(.*)$/i.exec(authorization)?.[1] ?? '');
    return this.#callerOf('bearer', isWritable);
  }

  logIn({ login, isWritable }: TokenCaller, credentials: Credentials, reply: FastifyReply): TokenCaller {
    this.#check(credentials.scheme === 'token' ? credentials.token : '');
    return this.#callerOf(
      this.#logins.begin({ identities: operator, holder: undefined }, login, reply, false),
      isWritable,
    );
  }

  logOut({ login }: TokenCaller, reply: FastifyReply): TokenCaller {
    if (login !== undefined) this.#logins.end(login, reply);
    return this.#callerOf(undefined, false);
  }

  #check(given: string): void {
    if (!sameSecret(encodeText(this.token), encodeText(given)))
      throw new ProblemError(
        'AuthFailed',
        'expected the token in the address that corral console printed at its start',
      );
  }

  #callerOf(proof: Login | 'bearer' | undefined, isWritable: boolean): TokenCaller {
    const isAdmitted = (): boolean => proof === 'bearer' || (proof !== undefined && this.#logins.isAlive(proof));
    return {
      identities: proof === undefined ? [] : operator,
      login: proof === 'bearer' ? undefined : proof,
      isWritable,
      advice: isWritable
        ? "use a Corral server's own console"
        : 'corral console was not started with --write for this cluster',
      can: () => ({ read: isAdmitted(), inspect: isAdmitted(), write: isAdmitted() && isWritable, administer: false }),
      isAdministrator: isAdmitted,
      account: () => undefined,
    };
  }
}
