// Checks passwords and tokens, with the same users and schemes as the client port.

import { randomBytes } from 'node:crypto';
import { ProblemError } from '@corral/api';
import type { Credentials } from '@corral/api';
import type { Config } from '@corral/config';
import type { Identity } from '@corral/core';
import { saslIdentities } from '@corral/member';
import type { EngineHost } from '@corral/member';
import { encodeText, sameSecret } from '@corral/protocol';

/** Identity scheme of token logins. It grants API capabilities and appears in the audit log, but matches no ACL. */
export const tokenScheme = 'token';

/** Proved by the token of `console.linkPort`. It stands in for being local, and has no level of its own. */
export const linkIdentity: Identity = { scheme: tokenScheme, id: 'link' };
export const isLink = ({ scheme, id }: Identity): boolean => scheme === linkIdentity.scheme && id === linkIdentity.id;

/**
 * Appends a colon to token identities. For an unknown scheme the core shows only the text before a colon, because the
 * rest may be a password.
 */
export const forPipeline = (identity: Identity): Identity =>
  identity.scheme === tokenScheme ? { ...identity, id: `${identity.id}:` } : identity;

export const newSecret = (): string => randomBytes(24).toString('base64url');

const matches = (token: string | undefined, given: string): boolean =>
  token !== undefined && sameSecret(encodeText(token), encodeText(given));

export class CredentialCheck {
  /** Valid until the server stops. Undefined without `console.linkPort`. */
  readonly linkToken: string | undefined;
  readonly #config: Config;
  readonly #host: EngineHost;
  #oneTimeToken: string | undefined;

  constructor(config: Config, host: EngineHost) {
    this.#config = config;
    this.#host = host;
    this.linkToken = config.consoleLinkPort === undefined ? undefined : newSecret();
  }

  /** The kinds of login token that are currently valid. */
  get tokenKinds(): ('admin' | 'one-time' | 'link')[] {
    const tokens = [
      ['admin', this.#config.consoleToken],
      ['one-time', this.#oneTimeToken],
      ['link', this.linkToken],
    ] as const;
    return tokens.filter(([, token]) => token !== undefined).map(([kind]) => kind);
  }

  /** Creates a token for a single login, and invalidates the previous one. */
  oneTimeToken(): string {
    return (this.#oneTimeToken = newSecret());
  }

  provesLink(credentials: Credentials): boolean {
    return credentials.scheme === 'token' && matches(this.linkToken, credentials.token);
  }

  /** Returns the identities that the credentials prove, or undefined. Any digest password yields an identity. */
  authenticate(credentials: Credentials): readonly Identity[] | undefined {
    if (credentials.scheme === 'token') return this.#token(credentials.token);
    const { scheme, user, password } = credentials;
    if (scheme === 'sasl') return saslIdentities(this.#host.options, user, password);
    const digest = this.#host.engine.inspect().schemes.get('digest');
    return digest?.authenticate(encodeText(`${user}:${password}`), { address: '', identities: [] });
  }

  #token(given: string): readonly Identity[] | undefined {
    if (matches(this.#config.consoleToken?.reveal(), given)) return [{ scheme: tokenScheme, id: 'admin' }];
    if (!matches(this.#oneTimeToken, given)) return undefined;
    this.#oneTimeToken = undefined;
    return [{ scheme: tokenScheme, id: 'one-time' }];
  }

  /**
   * Parses the Authorization header. Undefined for `ip` and `x509`, whose identity comes from the connection. Throws
   * ProblemError.
   */
  inHeader(header: string): Credentials | undefined {
    const [, word = '', rest = ''] = /^(\S+) *(.{0,2048})$/.exec(header) ?? [];
    const scheme = word.toLowerCase();
    if (scheme === 'ip' || scheme === 'x509') return undefined;
    if (scheme === 'bearer') return { scheme: 'token', token: rest };
    const pair = Buffer.from(rest, scheme === 'basic' ? 'base64' : 'latin1').toString();
    const [, user, password] = /^([^:]+):(.*)$/s.exec(pair) ?? [];
    const basic = this.#host.options.sasl?.accept === undefined ? 'digest' : 'sasl';
    const meant = scheme === 'basic' ? basic : scheme;
    if (user !== undefined && (meant === 'digest' || meant === 'sasl')) return { scheme: meant, user, password };
    const forms = '"Bearer TOKEN", "Basic …", "digest USER:PASSWORD" or "sasl USER:PASSWORD"';
    throw new ProblemError('AuthFailed', `Authorization: expected ${forms}`);
  }
}
