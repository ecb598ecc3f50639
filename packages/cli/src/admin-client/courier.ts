// Delivers a request to an AdminServer: through its admin socket if that admits this user, and with a password only
// where that is safe. Every request with a login passes through here.

import { fetchWith } from '@corral/admin-client';
import type { Fetch } from '@corral/admin-client';
import { apiBase } from '@corral/api';
import { isUnbound } from '@corral/platform';
import { formatHostPort } from '@corral/protocol';
import type { Target } from '../connection/target.ts';
import { socketOf } from './admin-socket.ts';
import { ownershipOf } from './ownership.ts';
import type { ClaimedPort, Ownership } from './ownership.ts';
import { hasPassword, hidesPasswords, isPrivate, noLogin, withoutTls } from './passwords.ts';

export interface Destination extends ClaimedPort {
  /** Set if no password may go here: the advice after a denial. */
  readonly withheld?: string;
}

/** A command may run for days, and another program may take the port of a server that has stopped. */
const ownershipMs = 1000;
/** Behind a tunnel, every search for the admin socket fails, and costs a round trip. */
const socketlessMs = 5000;

export class Courier {
  readonly #target: Target;
  readonly #queryMs: number;
  /** These four are by the address of the admin port. */
  readonly #sockets = new Map<string, Fetch>();
  readonly #socketlessUntil = new Map<string, number>();
  readonly #owned = new Map<string, { readonly ownership: Ownership; readonly until: number }>();
  readonly #withheld = new Map<string, string>();

  constructor(target: Target, queryMs: number) {
    this.#target = target;
    this.#queryMs = queryMs;
  }

  /** Why a password was not sent to `port`, if so. */
  withheldAt(port: Destination): string | undefined {
    return port.withheld ?? this.#withheld.get(formatHostPort(port));
  }

  async ownership(port: Destination): Promise<Ownership> {
    const at = formatHostPort(port);
    const known = this.#owned.get(at);
    if (known !== undefined && performance.now() < known.until) return known.ownership;
    const ownership = await ownershipOf(port, this.#queryMs);
    this.#owned.set(at, { ownership, until: performance.now() + ownershipMs });
    return ownership;
  }

  async send(port: Destination, url: string, init: RequestInit, { usesSocket = true } = {}): Promise<Response> {
    const at = formatHostPort(port);
    const direct = fetchWith(port.tls);
    const known = this.#sockets.get(at);
    try {
      const socket = usesSocket ? (known ?? (await this.#findSocket(port, direct, init))) : undefined;
      const headers = new Headers(init.headers);
      const address = await this.#guard(port, url, headers, socket !== undefined || isPrivate(port));
      const pinned = address === undefined ? url : url.replace(at, formatHostPort({ ...port, host: address }));
      const response = await (socket ?? direct)(pinned, { ...init, headers: Object.fromEntries(headers) });
      // The socket of a server that is starting may have come since.
      if (!response.ok) this.#socketlessUntil.delete(at);
      return response;
    } catch (error) {
      this.#sockets.delete(at);
      this.#socketlessUntil.delete(at);
      this.#owned.delete(at);
      // The port tells whether the server is down, or makes its socket anew.
      if (known !== undefined && isUnbound(error) && init.body === undefined)
        return this.send(port, url, init, { usesSocket });
      throw error;
    }
  }

  async #findSocket(port: Destination, direct: Fetch, { signal = null }: RequestInit): Promise<Fetch | undefined> {
    const at = formatHostPort(port);
    if (performance.now() < (this.#socketlessUntil.get(at) ?? 0)) return undefined;
    const socket = await socketOf(port, direct, { signal });
    if (socket === undefined) this.#socketlessUntil.set(at, performance.now() + socketlessMs);
    else this.#sockets.set(at, socket);
    return socket;
  }

  /** Removes a password that may not go to `port`. Resolves to the address that it must go to, if that matters. */
  async #guard(port: Destination, url: string, headers: Headers, isUnseen: boolean): Promise<string | undefined> {
    if (!hasPassword(headers.get('authorization') ?? noLogin)) return undefined;
    const withhold = (why: string): undefined => {
      this.#withheld.set(formatHostPort(port), why);
      headers.set('authorization', noLogin);
    };
    if (port.withheld !== undefined) return withhold(port.withheld);
    if (!isUnseen && hidesPasswords(this.#target)) return withhold(withoutTls);
    const ownership = await this.ownership(port);
    if (!('doubt' in ownership)) return ownership.address;
    const why = `the password was not sent, because ${unproven(ownership.doubt)}`;
    // The HTTP API would not refuse a local caller without its login, but leave out what only the login may read.
    if (url.includes(`${apiBase}/`)) throw new Error(why);
    return withhold(why);
  }
}

export const unproven = (doubt: string): string =>
  `this port may be another program's (${doubt}): name the server's AdminServer with --admin`;
