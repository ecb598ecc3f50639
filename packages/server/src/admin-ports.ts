// The HTTP ports of a server: the AdminServer with the console's API, and the plain and the secure metrics port. The
// HTTP library is loaded only if one of them is enabled.

import type { AdminServer, Api } from '@corral/admin';
import { addressesToBind, handshakeReporter, lacksAddress, retryBind, tryToBind } from '@corral/member';
import type { ServerParts } from './server-parts.ts';
import { reportClosedPort } from './start-errors.ts';

/** Resolves to undefined if the port is switched off. */
type Start = () => Promise<AdminServer | undefined>;

export class AdminPorts {
  /** Undefined while the console is off. */
  api: Api | undefined;
  readonly #parts: ServerParts;
  readonly #servers: AdminServer[] = [];
  #isClosed = false;

  constructor(parts: ServerParts) {
    this.#parts = parts;
  }

  /** Resolves to the URLs of the open ports. Rejects if one cannot be bound; the others then stay open. */
  async open(): Promise<readonly string[]> {
    const { config, facts, security, audit, logger } = this.#parts;
    if (!config.adminEnabled && !config.metricsProvider.endsWith('PrometheusMetricsProvider')) return [];
    const { startAdminServer, startMetricsServer, startSecureMetricsServer } = await import('@corral/admin');
    if (config.adminEnabled && config.consoleMode !== 'off') {
      const { newApi } = await import('./console-api.ts');
      this.api = newApi(this.#parts, this.#requestFailed);
    }

    const { adminTls, metricsTls } = security;
    const options = {
      onError: this.#requestFailed,
      warn: logger.warn.bind(logger),
      https: adminTls && { tls: adminTls, failed: handshakeReporter(logger, 'admin port') },
      audit: audit?.record,
      ...this.api?.adminOptions,
    };
    const metricsHttps = metricsTls && { tls: metricsTls, failed: handshakeReporter(logger, 'metrics port') };
    const { adminAddress, metricsAddress } = config;
    const results = await Promise.allSettled([
      this.#openPort(adminAddress, async () => {
        const admin = await startAdminServer(facts, options);
        facts.admin = admin;
        // The port answers already. A caller that asks for the sockets now must wait for them, or it would be denied.
        await admin?.locateSockets();
        return admin;
      }),
      this.#openPort(metricsAddress, () => startMetricsServer(facts, options)),
      this.#openPort(metricsAddress, () => startSecureMetricsServer(facts, { ...options, https: metricsHttps })),
    ]);
    return results.flatMap((result) => {
      if (result.status === 'rejected') throw result.reason;
      return result.value?.url ?? [];
    });
  }

  async #openPort(host: string, start: Start): Promise<AdminServer | undefined> {
    try {
      return await this.#start(start);
    } catch (error) {
      if (lacksAddress(error)) void this.#openLater(host, start);
      throw error;
    }
  }

  async #start(start: Start): Promise<AdminServer | undefined> {
    const server = await start();
    if (this.#isClosed) await server?.close();
    else if (server !== undefined) this.#servers.push(server);
    return server;
  }

  /** Clients do not wait for an HTTP port, so it can wait for its address without a limit. */
  async #openLater(host: string, start: Start): Promise<void> {
    const { config, logger } = this.#parts;
    const probe = async (): Promise<void> => tryToBind((await addressesToBind(host, config)).main, 0);
    try {
      await retryBind(probe, { tries: { name: 0, address: 0 }, isStopped: () => this.#isClosed });
      const server = await this.#start(start);
      logger.info({ url: server?.url }, 'an HTTP port has been opened, because its address has arrived');
    } catch (error) {
      if (!this.#isClosed) reportClosedPort(error, config, logger);
    }
  }

  readonly #requestFailed = (error: unknown): void => {
    this.#parts.logger.error({ error: String(error) }, 'admin request failed');
  };

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#servers.map((server) => server.close()));
  }
}
