// The Kerberos exchanges of one server: with clients, and with other members in both directions.

import { hostname } from 'node:os';
import type { Config, LoadedConfig } from '@corral/config';
import { HelperExited, Initiator, KerberosHelper, withHost } from '@corral/kerberos';
import type { Credentials, Peer, Step } from '@corral/kerberos';
import { gssapiTokenBytesMax } from '@corral/protocol';
import type { DeferredSaslStep } from '@corral/protocol';
import { readSecurityFile, unusable } from '../watched-files.ts';
import { checkAuthorizationId, parsePrincipal } from './principals.ts';

/** Answers the tokens of one exchange. It never rejects. */
export type KerberosAcceptor = (token: Uint8Array) => Promise<DeferredSaslStep>;

/** A GSSAPI exchange starts with this ASN.1 tag, and a DIGEST-MD5 exchange with an empty token. */
export const startsKerberos = (token: Uint8Array): boolean => token[0] === 0x60;

/** A member's own `server.N` line may have a bind address instead of its name. */
export const nameOfHost = (host: string): string =>
  host === '0.0.0.0' || host === '::' ? hostname().toLowerCase() : host;

export class Kerberos {
  readonly #helper: KerberosHelper;
  readonly #config: Config;
  readonly #ownHost: string;

  /** Starts no process until Kerberos is used. `stateDir` receives the replay cache. */
  constructor({ config, ensemble }: Pick<LoadedConfig, 'config' | 'ensemble'>, stateDir = config.dataDir) {
    const host = ensemble?.config.members.get(ensemble.sid)?.addresses[0].host;
    this.#config = config;
    this.#helper = new KerberosHelper({ configFile: config.krb5File, stateDir });
    this.#ownHost = nameOfHost(host ?? hostname());
  }

  /** Throws ConfigError if the library or the key is missing. It needs no KDC, so a server can start without one. */
  async check(login: Credentials): Promise<void> {
    if (this.#config.krb5File !== undefined) readSecurityFile(this.#config.krb5File);
    if (login.keytab === undefined) return;
    const own = this.withOwnHost(login);
    try {
      await this.#helper.call('checkKeytab', own);
    } catch (error) {
      throw unusable(login.keytab, `cannot be used for ${own.principal}: ${(error as Error).message}`);
    }
  }

  withOwnHost(login: Credentials): Credentials {
    return { ...login, principal: login.principal && withHost(login.principal, this.#ownHost) };
  }

  /** `authorize` returns the user of an authenticated peer, or throws. */
  acceptor(key: Credentials, authorize: (peer: Peer) => string | Promise<string>): KerberosAcceptor {
    const helper = this.#helper;
    const { exits } = helper;
    let exchange: string | undefined;
    let nextToken: Uint8Array | undefined;
    const verify = (token: Uint8Array): Step | Promise<Step> => {
      if (exchange === undefined) return helper.call('accept', this.withOwnHost(key), token);
      return nextToken === undefined ? helper.call('next', exchange, token) : { token: nextToken };
    };
    return async (token) => {
      try {
        if (token.length > gssapiTokenBytesMax) throw new Error(`the token exceeds ${gssapiTokenBytesMax} bytes`);
        if (exchange === undefined && !startsKerberos(token)) throw new Error('the peer uses another SASL mechanism');
        const step = await verify(token);
        exchange ??= step.exchange;
        nextToken = step.nextToken;
        if (step.peer === undefined) return { kind: 'challenge', token: step.token };
        return { kind: 'proven', token: null, user: await authorize(step.peer) };
      } catch (error) {
        const kind = error instanceof HelperExited || helper.exits !== exits ? 'aborted' : 'failed';
        // The message may quote names from an unverified ticket.
        return { kind, reason: `Kerberos: ${(error as Error).message.slice(0, 500).replaceAll(/\p{Cc}/gu, '?')}` };
      }
    };
  }

  /** As in ZooKeeper, a member's principal must name the host of a `server.N` line, in the same case. */
  memberAcceptor(key: Credentials, hosts: Iterable<string>): KerberosAcceptor {
    return this.acceptor(key, async (peer) => {
      checkAuthorizationId(peer);
      const { host } = parsePrincipal(peer.principal);
      const names = await Promise.all([...hosts].map((one) => this.#memberName(one)));
      if (host !== undefined && names.includes(host)) return peer.principal;
      throw new Error(`${peer.principal} is not a member: its host must be one of ${names.join(', ')}`);
    });
  }

  async memberPrincipal(host: string): Promise<string> {
    return withHost(this.#config.quorumServicePrincipal, await this.#memberName(nameOfHost(host)));
  }

  /** A service without a realm is in the realm of the login. */
  initiator(login: Credentials, service: string): Initiator {
    const realm = service.includes('@') ? '' : (/@.*/.exec(login.principal ?? '')?.[0] ?? '');
    return new Initiator(this.#helper, this.withOwnHost(login), { type: 'principal', name: service + realm });
  }

  close(): void {
    this.#helper.close();
  }

  async #memberName(host: string): Promise<string> {
    return this.#config.kerberosCanonicalizes ? await this.#helper.call('canonicalHost', host) : host;
  }
}
