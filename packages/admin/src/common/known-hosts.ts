// The Host headers that the admin server accepts, as a defense against DNS rebinding: a rebound page still sends its
// own host name. IP addresses cannot be rebound.

import { isIP } from 'node:net';
import { hostname } from 'node:os';
import { adminAcceptsClients } from '@corral/config';
import type { ServerStatus } from '@corral/member';
import { isLoopbackAddress } from '@corral/platform';

/** The Host of a request without its port. */
export const hostNameOf = (header: string): string =>
  header
    .replace(/:\d*$/, '')
    .replace(/^\[(.*)\]$/, '$1')
    .toLowerCase();

export class KnownHosts {
  readonly #facts: ServerStatus;
  readonly #names: ReadonlySet<string>;
  readonly #loopbackOnly: boolean;

  constructor(facts: ServerStatus, bindAddress: string) {
    this.#facts = facts;
    this.#loopbackOnly = bindAddress === 'localhost' || isLoopbackAddress(bindAddress);
    this.#names = new Set(
      [...facts.config.adminAllowedHosts, bindAddress, hostname()].map((name) => name.toLowerCase()),
    );
  }

  /** True if a request's Host header, with or without a port, is one that the admin server accepts. */
  includes(header: string): boolean {
    const name = hostNameOf(header);
    if (name === 'localhost' || isLoopbackAddress(name)) return true;
    const allowed = this.#facts.config.adminAllowedHosts;
    if (allowed.includes('*') || allowed.some((one) => one.toLowerCase() === name)) return true;
    if (this.#loopbackOnly) return false;
    return isIP(name) !== 0 || this.#names.has(name) || this.#isMember(name) || this.#isCertified(name);
  }

  /** Clients use the names in the server's certificate, such as that of a load balancer, for this port too. */
  #isCertified(name: string): boolean {
    return adminAcceptsClients(this.#facts.config) && this.#facts.security.servesClientsAs(name);
  }

  #isMember(name: string): boolean {
    const members = this.#facts.ensemble()?.config.members.values() ?? [];
    return [...members].some(({ addresses }) => addresses.some(({ host }) => host.toLowerCase() === name));
  }
}
