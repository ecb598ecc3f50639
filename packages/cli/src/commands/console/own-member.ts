// Finds a member whose HTTP API sees the console as exactly the identities that its session has. The API applies the same
// ACLs and access rules as the client port, so such a member shows what a walk would find, and no more.
// It asks only the servers that the context names, and only at the ports that they report.

import type { Port } from '@corral/admin-client';
import { routes } from '@corral/api';
import type { Identity } from '@corral/api';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import type { Admin } from '../../admin-client/admin-ports.ts';
import { queryTimeoutMs, serversOf } from '../../connection/servers.ts';
import type { Link } from './link.ts';

/** The pause after no member has qualified. Frequent wrong passwords would block this machine's logins. */
const pauseMs = 60_000;

/** Keeps repeated names: two passwords of one user are two identities. */
const textOf = (identities: readonly Identity[]): string =>
  identities
    .map(({ scheme, id }) => JSON.stringify([scheme, id]))
    .toSorted()
    .join();

export class OwnMember {
  readonly #link: Link;
  #admin: Admin | undefined;
  #finding: Promise<void> | undefined;
  /** Set while no member qualifies. */
  #retryAt: number | undefined;

  constructor(link: Link) {
    this.#link = link;
  }

  /** Call it before each scan. True if `ask` reaches a member that has the session's identities now. */
  async isReady(): Promise<boolean> {
    // Throws if the cluster is down, which must not count as a lack of such a member.
    await this.#link.client();
    if (this.#admin !== undefined && (await this.#qualifies(this.#admin))) return true;
    if (performance.now() < (this.#retryAt ?? 0)) return false;
    this.#admin = undefined;
    this.#finding ??= this.#find().finally(() => (this.#finding = undefined));
    // A silent port costs a timeout, which only the first scan waits for.
    if (this.#retryAt !== undefined) return false;
    await this.#finding;
    return this.#admin !== undefined;
  }

  /** Sends a scan, for the session's chroot. Resolves to the unchecked body, or to null without an answer. */
  async ask(
    route: 'search' | 'space',
    query: Readonly<Record<string, string | number | boolean | undefined>>,
  ): Promise<unknown> {
    if (this.#admin === undefined) return null;
    const given = Object.entries({ ...query, chroot: this.#link.chroot || undefined }).filter(
      ([, value]) => value !== undefined,
    );
    const search = new URLSearchParams(given.map(([name, value]): [string, string] => [name, String(value)]));
    return (await this.#ports(this.#link.timeout).askApi(this.#admin, `${route}?${search.toString()}`)).answer;
  }

  /** A new instance each time, so that a member that was silent is asked again. */
  #ports(timeout = Math.min(this.#link.timeout, queryTimeoutMs)): AdminPorts {
    return new AdminPorts({ target: this.#link.target!, timeout });
  }

  async #find(): Promise<void> {
    const check = async (endpoint: Port): Promise<Admin> => {
      const admin = await this.#ports().confirmed(endpoint);
      if ('reason' in admin || admin.withheld !== undefined || !(await this.#qualifies(admin)))
        throw new Error('this member does not qualify');
      return admin;
    };
    this.#admin = await Promise.any(serversOf(this.#link.target!).endpoints.map(check)).catch(() => undefined);
    this.#retryAt = this.#admin === undefined ? performance.now() + pauseMs : undefined;
  }

  async #qualifies(admin: Admin): Promise<boolean> {
    const { data: me } = routes['GET /me'].response.safeParse((await this.#ports().askApi(admin, 'me')).answer);
    if (me?.can.read !== true) return false;
    const client = await this.#link.client();
    const own = await client.whoAmI().catch(() => undefined);
    return own !== undefined && textOf(me.identities) === textOf(own.map(({ scheme, user }) => ({ scheme, id: user })));
  }
}
