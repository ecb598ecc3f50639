// Browser logins, kept only in this server's memory. A request needs both of a login's secrets: the cookie, which
// scripts cannot read but browsers send to every port of the host, and the CSRF token, which only this port's page has.

import type { Identity } from '@corral/core';
import { encodeText, sameSecret } from '@corral/protocol';
import { saslUsersOf } from '@corral/security';
import type { Holder } from '@corral/security';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { newSecret } from './credentials.ts';

export const loginsMax = 1000;
const lifeMs = 12 * 3_600_000;

/** Query parameter that carries the CSRF token for event streams and downloads, which cannot set a header. */
export const csrfParameter = 'csrfToken';

export interface Login {
  readonly id: string;
  readonly identities: readonly Identity[];
  /** The account, for counting logins per user. Not the identities, because a user can invent further ones. */
  readonly holder: string | undefined;
  readonly csrfToken: string;
  readonly endsAt: number;
}

export class Logins {
  readonly #byId = new Map<string, Login>();
  readonly #publishedPort: number | undefined;

  /** `publishedPort` is the port that browsers see, if a container's differs from it. */
  constructor(publishedPort?: number) {
    this.#publishedPort = publishedPort;
  }

  /** The login whose cookie and CSRF token the request carries. */
  of(request: FastifyRequest): Login | undefined {
    const id = new RegExp(`(?:^|; *)${this.#cookieName(request)}=([\\w-]+)`).exec(request.headers.cookie ?? '')?.[1];
    const login = this.#byId.get(id ?? '');
    if (login === undefined || !this.isAlive(login)) return undefined;
    const token = request.headers['x-csrf-token'] ?? (request.query as Record<string, string>)[csrfParameter];
    return sameSecret(encodeText(login.csrfToken), encodeText(String(token))) ? login : undefined;
  }

  isAlive({ id, endsAt }: Login): boolean {
    return this.#byId.has(id) && Date.now() < endsAt;
  }

  alive(): Login[] {
    return [...this.#byId.values()].filter((login) => this.isAlive(login));
  }

  holders(): Holder[] {
    return this.alive().map(({ id, identities }) => ({
      users: saslUsersOf(identities),
      end: () => this.#byId.delete(id),
    }));
  }

  /** Starts a login with a new cookie. Keeps the CSRF token of the previous login, which other tabs still use. */
  begin(
    { identities, holder }: Pick<Login, 'identities' | 'holder'>,
    before: Login | undefined,
    reply: FastifyReply,
    isSecure: boolean,
  ): Login {
    if (before !== undefined) this.#byId.delete(before.id);
    if (this.#byId.size >= loginsMax) this.#evict();
    const csrfToken = before?.csrfToken ?? newSecret();
    const login = { id: newSecret(), identities, holder, csrfToken, endsAt: Date.now() + lifeMs };
    this.#byId.set(login.id, login);
    this.#setCookie(reply, login.id, isSecure ? '; Secure' : '');
    return login;
  }

  /** Evicts the oldest login of the user with the most logins, so that one user cannot log the others out. */
  #evict(): void {
    const all = [...this.#byId.values()];
    const counts = new Map<string | undefined, number>();
    for (const { holder } of all) counts.set(holder, (counts.get(holder) ?? 0) + 1);
    const most = Math.max(...counts.values());
    this.#byId.delete(all.find((login) => !this.isAlive(login) || counts.get(login.holder) === most)!.id);
  }

  end(login: Login, reply: FastifyReply): void {
    this.#byId.delete(login.id);
    this.#setCookie(reply, '', '; Max-Age=0');
  }

  /** The name includes the port: browsers share cookies across ports, and members may share a host. */
  #cookieName({ socket }: FastifyRequest): string {
    return `corral_${this.#publishedPort ?? socket.localPort ?? 0}`;
  }

  /** Sets the login cookie. Without Path, it applies to the login route's directory, with any proxy prefix. */
  #setCookie(reply: FastifyReply, value: string, more: string): void {
    reply.header('set-cookie', `${this.#cookieName(reply.request)}=${value}; HttpOnly; SameSite=Strict${more}`);
  }
}
