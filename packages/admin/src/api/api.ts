// The HTTP API and the console of a server.

import type { Route } from '@corral/api';
import { hasAdminTls } from '@corral/config';
import { MetricsHistory, Scans, readingOf } from '@corral/member';
import { saslUsersOf } from '@corral/security';
import type { Holder } from '@corral/security';
import type { FastifyInstance } from 'fastify';
import type { AdminOptions } from '../commands/admin-server.ts';
import { consolePath } from '../common/links.ts';
import type { ApiParts, Call, Handlers } from './context/call.ts';
import { handlersOf } from './handlers/index.ts';
import { maskOf } from './common/patterns.ts';
import { Timeline } from './context/timeline.ts';
import { SessionPool } from './session/pool.ts';
import { feeds } from './events/feeds.ts';
import { localHistory } from './operations/local-history.ts';
import { localTree } from './operations/local-tree.ts';
import { badAddress, serveRoutes } from './router.ts';
import type { Exchange } from './router.ts';
import { Listings } from './tree/listings.ts';
import { channelOf } from './web/channel.ts';
import { Callers } from './web/callers.ts';
import type { Caller } from './web/callers.ts';
import { csrfParameter } from './web/logins.ts';
import { serveUi } from './web/ui.ts';

export class Api {
  readonly #parts: ApiParts;
  readonly #callers: Callers;
  readonly #sessions: SessionPool;
  readonly #scans = new Scans();
  readonly #listings = new Listings();
  /** The requests of SASL users that are being answered, such as event streams. */
  readonly #answering = new Set<Holder>();
  readonly #handlers: Handlers;
  readonly #isMasked: Call['isMasked'];
  readonly #history: MetricsHistory;
  readonly #timeline: Timeline;
  readonly #sampling: NodeJS.Timeout;

  constructor(parts: ApiParts) {
    this.#parts = parts;
    this.#callers = new Callers(parts);
    parts.holders.track('HTTP API', () => [...this.#callers.logins.holders(), ...this.#answering]);
    this.#sessions = new SessionPool(parts);
    this.#handlers = handlersOf(this.#callers);
    this.#isMasked = maskOf(parts.facts.config.consoleMask);
    this.#history = new MetricsHistory(parts.facts.metrics, () => readingOf(parts.host), performance.now());
    this.#timeline = new Timeline(parts.facts.ensemble(), Date.now());
    this.#sampling = setInterval(() => {
      this.#history.sample(performance.now(), Date.now());
      this.#timeline.sample(parts.facts.ensemble(), Date.now());
    }, 1000).unref();
  }

  /** The options that mount the API and the console on the admin server. */
  get adminOptions(): Pick<AdminOptions, 'extend' | 'badAddress' | 'hasLogin'> {
    return {
      extend: (app) => this.#mount(app),
      badAddress,
      hasLogin: (request) => this.#callers.identify(request, false).account() !== undefined,
    };
  }

  #mount(app: FastifyInstance): Promise<void> {
    serveUi(app, (request) => channelOf(request, this.#parts.facts.config));
    return serveRoutes<Call>(app, {
      handlers: this.#handlers,
      parameters: [csrfParameter],
      callOf: (name, exchange) =>
        this.#callOf(this.#callers.identify(exchange.reply.request, name === 'POST /login'), exchange),
      audit: (route, { caller }, code, detail) => this.#audit(route, caller, code, detail),
      onError: this.#parts.onError,
    });
  }

  /** A token that is good for one login with the level admin. */
  oneTimeToken(): string {
    return this.#callers.credentials.oneTimeToken();
  }

  /** The address that opens the console through a published port. Undefined without `console.linkPort`. */
  get link(): string | undefined {
    const { config } = this.#parts.facts;
    const { linkToken } = this.#callers.credentials;
    const scheme = hasAdminTls(config) ? 'https' : 'http';
    return linkToken && `${scheme}://127.0.0.1:${config.consoleLinkPort}${consolePath}#token=${linkToken}`;
  }

  /** Closes the HTTP API's ZooKeeper sessions, instead of leaving them to expire. */
  close(): void {
    clearInterval(this.#sampling);
    this.#sessions.close();
  }

  #hold({ identities }: Caller, { reply, signal }: Exchange): void {
    const holder = { users: saslUsersOf(identities), end: () => reply.raw.destroy() };
    if (holder.users.length === 0 || reply.raw.destroyed) return;
    this.#answering.add(holder);
    signal.addEventListener('abort', () => this.#answering.delete(holder));
  }

  #callOf(caller: Caller, exchange: Exchange): Call {
    this.#hold(caller, exchange);
    const [sessions, listings] = [this.#sessions, this.#listings];
    const call: Call = {
      ...this.#parts,
      ...exchange,
      caller,
      get session() {
        return sessions.of(caller);
      },
      get tree() {
        return localTree(call, listings);
      },
      get past() {
        return localHistory(call);
      },
      subscribe: (topic, path) => feeds[topic](path, call),
      scans: this.#scans,
      history: this.#history,
      timeline: this.#timeline,
      isMasked: this.#isMasked,
    };
    return call;
  }

  #audit({ id }: Route, { address, names }: Caller, code: number, detail?: string): void {
    this.#parts.audit?.({ operation: `api.${id}`, address, identities: names, code, ...(detail && { detail }) });
  }
}
