// The HTTP ports of a server: the AdminServer with the console's API, and the plain and the secure metrics port. The
// HTTP library is loaded only if one of them is enabled.

import type { AdminServer } from '../http/admin/admin-server.ts';
import type { Api } from '../http/api/api.ts';
import { handshakeReporter } from '../logging/core-notes.ts';
import type { ServerParts } from './server-parts.ts';

export class AdminPorts {
  /** Undefined while the console is off. */
  api: Api | undefined;
  readonly #parts: ServerParts;
  readonly #servers: AdminServer[] = [];

  constructor(parts: ServerParts) {
    this.#parts = parts;
  }

  /** Resolves to the URLs of the open ports. Rejects if one cannot be bound; the others then stay open. */
  async open(): Promise<readonly string[]> {
    const { config, facts, security, audit, logger } = this.#parts;
    if (!config.adminEnabled && !config.metricsProvider.endsWith('PrometheusMetricsProvider')) return [];
    const http = await import('../http/admin/admin-server.ts');
    if (config.adminEnabled && config.consoleMode !== 'off') this.api = await this.#newApi();

    const { adminTls, metricsTls } = security;
    const options = {
      onError: this.#requestFailed,
      warn: logger.warn.bind(logger),
      https: adminTls && { tls: adminTls, failed: handshakeReporter(logger, 'admin port') },
      audit: audit?.record,
      ...this.api?.adminOptions,
    };
    const metricsHttps = metricsTls && { tls: metricsTls, failed: handshakeReporter(logger, 'metrics port') };
    const results = await Promise.allSettled([
      http.startAdminServer(facts, options),
      http.startMetricsServer(facts, options),
      http.startSecureMetricsServer(facts, { ...options, https: metricsHttps }),
    ]);

    for (const result of results) {
      if (result.status === 'fulfilled' && result.value !== undefined) this.#servers.push(result.value);
    }
    const [admin] = results;
    if (admin.status === 'fulfilled') facts.admin = admin.value;
    for (const result of results) {
      if (result.status === 'rejected') throw result.reason;
    }
    return this.#servers.map(({ url }) => url);
  }

  async #newApi(): Promise<Api> {
    const { facts, host, listener, security, audit } = this.#parts;
    const { Api } = await import('../http/api/api.ts');
    return new Api({
      facts,
      host,
      listener,
      audit: audit?.record,
      recentAudit: audit?.recent ?? [],
      saslUsers: security.userNames,
      holders: security.clientHolders,
      onError: this.#requestFailed,
    });
  }

  readonly #requestFailed = (error: unknown): void => {
    this.#parts.logger.error({ error: String(error) }, 'admin request failed');
  };

  async close(): Promise<void> {
    await Promise.all(this.#servers.map((server) => server.close()));
  }
}
