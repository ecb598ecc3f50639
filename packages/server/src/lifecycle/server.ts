// Assembles a server from storage, engine, client port and admin port, and orders their startup and shutdown. It stops
// itself on an unrecoverable error.

import { run, secureStart } from '@corral/core';
import type { DiskUsage } from '@corral/core';
import { formatZxid } from '@corral/protocol';
import type { Member } from '@corral/protocol';
import { chooseInternals, usesInternals } from '../net/internals.ts';
import type { AdminServer } from '../http/admin/admin-server.ts';
import type { Api } from '../http/api/api.ts';
import { Metrics } from '../metrics/registry.ts';
import { clientPort, clientThreads } from './client-port.ts';
import { ClientPortMover } from './client-port-mover.ts';
import { LiveSettings } from '../config/live.ts';
import type { Config, LoadedConfig } from '../config/load.ts';
import { lockDataDirs } from '../storage/data-lock.ts';
import { applyHotSettings } from './hot-settings.ts';
import { collectGarbage } from '../host/garbage.ts';
import { EngineHost, moment } from '../host/host.ts';
import type { HostParts } from '../host/host.ts';
import { memberProbe } from '../metrics/member-metrics.ts';
import { reconcileMembership, initializeFile, memberParts, restoreAsMember } from '../host/member-parts.ts';
import type { Logger } from '../logging/logger.ts';
import { endpointOf } from '../net/client.ts';
import type { ClientListener, MoveOptions } from '../net/client-listener.ts';
import { checkPortsAreFree } from '../net/check-port.ts';
import type { HeldPorts } from '../net/peer-network.ts';
import { handshakeReporter } from '../logging/core-notes.ts';
import { AuditLog } from '../security/audit-log.ts';
import { Security } from '../security/security.ts';
import { SessionHistory } from '../sessions/history.ts';
import { within } from '../util/timers.ts';
import { Backfill } from '../backfill/backfill.ts';
import { SessionLabels } from '../sessions/labels.ts';
import { requestProbe } from '../metrics/replica-metrics.ts';
import { replicaOptions } from '../host/replica-options.ts';
import { dataDirs, ensureDirs, writeMyId, writeMemberConfig, readState, restore } from '../storage/restore.ts';
import { HostStatus } from '../status/host-status.ts';
import { startIndexing } from '../status/log-indexing.ts';
import { Autopurge } from '../storage/autopurge.ts';
import { makeRoom } from '../storage/make-room.ts';
import { guardFiles } from '../storage/deleted-files.ts';
import { memoryWarning } from './start-errors.ts';
import { storageParts } from './storage-parts.ts';
import { promised } from '../storage/task.ts';
import { LoadMeter } from '../load/load-meter.ts';
import { Telemetry } from '../tracing/telemetry.ts';
import type { ClientThreads } from '../threads/client-threads.ts';
import { refusalProbe } from '../logging/refusal-log.ts';

const drainMs = 10_000;

const noPorts: HeldPorts = new Map();

/** The loaded configuration, plus the environment that supplies the OTEL_* variables. */
type Setup = LoadedConfig & { readonly env?: NodeJS.ProcessEnv };
type Measured = Setup & { readonly usage: DiskUsage };

export interface StartOptions {
  /** Quorum and election ports that the caller has already bound. */
  readonly held?: HeldPorts;
  /** Runs after the state is restored and before the client port opens. */
  readonly beforeServing?: (server: CorralServer) => Promise<void>;
  /** Runs after garbage collections. An embedded server has none: the allocator belongs to its application. */
  readonly trimHeap?: () => void;
}

export class CorralServer {
  readonly settings: LiveSettings;
  readonly facts: HostStatus;
  readonly host: EngineHost;
  /** Resolves after shutdown, with the reason if a failure caused it. */
  readonly ended: Promise<string | undefined>;
  readonly #logger: Logger;
  readonly #listener: ClientListener;
  readonly #threads: ClientThreads | undefined;
  readonly #unlock: () => void;
  readonly #autopurge: Autopurge;
  #stopIndexing: (() => void) | undefined;
  #stopGuarding: (() => void) | undefined;
  readonly #security: Security;
  readonly #telemetry: Telemetry;
  readonly #mover: ClientPortMover;
  readonly #audit: AuditLog | undefined;
  readonly #history: SessionHistory;
  readonly #labels: SessionLabels;
  readonly #backfill: Backfill;
  #stopWatching: (() => void) | undefined;
  #admin: AdminServer[] = [];
  #api: Api | undefined;
  #end: (reason: string | undefined) => void = () => undefined;
  #stopping: Promise<void> | undefined;
  #failure: string | undefined;
  port = 0;

  /** Recovers and opens the client port. Rejects when the data is damaged or in use, or the port is taken. */
  static async start(loaded: Setup, logger: Logger, options: StartOptions = {}): Promise<CorralServer> {
    const { config } = loaded;
    const { held = noPorts, beforeServing } = options;
    const security = new Security(loaded);
    chooseInternals(config.nodeInternals);
    await checkPortsAreFree(loaded); // before anything is written
    ensureDirs(config);
    const unlock = await lockDataDirs([config.dataDir, config.dataLogDir], {
      unlocked: (dir) =>
        logger.warn(
          { dir },
          'cannot lock the data directory against a second server: the file system does not support sockets',
        ),
    });
    let server: CorralServer | undefined;
    try {
      await security.checkKerberos();
      const usage = await makeRoom(new LiveSettings(loaded), replicaOptions(config, 0, false), logger);
      server = new CorralServer({ ...loaded, usage }, logger, unlock, held, security);
      if (loaded.isNewId) writeMyId(config);
      await server.#open(beforeServing);
      if (usesInternals()) void server.ended.then(collectGarbage(server.host, options.trimHeap));
      return server;
    } catch (error) {
      if (server !== undefined) {
        server.#listener.stopAccepting();
        server.host.stop();
        server.#autopurge.stop();
        server.#stopIndexing?.();
        await server.#threads?.stop();
        await server.#telemetry.stop();
        await Promise.all(server.#admin.map((admin) => admin.close()));
      }
      security.close();
      unlock();
      throw error;
    }
  }

  private constructor(loaded: Measured, logger: Logger, unlock: () => void, held: HeldPorts, security: Security) {
    const { config, env, ensemble } = loaded;
    const audit = (this.#audit = config.auditEnabled ? new AuditLog(config, logger) : undefined);
    this.#security = security;
    const settings = (this.settings = new LiveSettings(loaded));
    this.#logger = logger;
    this.#unlock = unlock;
    this.ended = new Promise((resolve) => (this.#end = resolve));
    const options = replicaOptions(config, Date.now(), loaded.ensemble !== undefined, security.acceptSasl);
    const began = performance.now();
    const boot = { ...options, loading: memoryWarning(logger) };
    const restored = ensemble ? restoreAsMember(config, ensemble, boot, logger) : restore(config, boot, logger);
    const restoredMs = performance.now() - began;
    this.#isNew = restored.isNew;
    const membership = ensemble && reconcileMembership(ensemble, config, restored.state, logger);
    if (membership !== undefined) writeMemberConfig(loaded);
    // The restored state now records the effect of the `initialize` file, so it can be deleted.
    if (membership && membership.isLeftAlone !== true) this.#usedInitializeFile = initializeFile(config.dataLogDir);
    const metrics = new Metrics();
    const telemetry = (this.#telemetry = new Telemetry(settings, metrics, logger, () => this.host.engine.zab, env));
    const history = (this.#history = historyOf(this, () => this.#listener));
    const backfill = (this.#backfill = new Backfill(this, logger));
    const labels = (this.#labels = labelsOf(this, history, logger));
    const load = new LoadMeter(metrics, () => this.host.engine.inspect());
    const hooks = { failed: (why: string) => this.#halt(why), sampled: load.cachedRead.bind(load) };
    const threads = (this.#threads = clientThreads(config, security.clientTls, logger, hooks));
    const parts: HostParts = {
      options,
      member: membership && {
        ...memberParts(loaded, membership, held, security),
        moveClients: (own, move) => this.#moveClients(own, move),
      },
      ...storageParts(settings, logger, (ms) => this.facts.log.fsynced(ms)),
      logger,
      probe: {
        sessions: history,
        labels: backfill.sharing(labels),
        ...requestProbe(metrics),
        ...load.sharing(telemetry.probe),
        ...(audit && { audited: audit.record }),
        ...refusalProbe(logger, options.frameBytesMax),
        ...(membership && memberProbe(metrics, options.serverId)),
      },
      stepped: (began) => {
        threads?.hub.stepped(this.host.engine.cacheSource, options.outputTotalBytesMax);
        telemetry.stepped(began);
      },
      halted: hooks.failed,
      ...timingParts(this, metrics),
    };
    const host = (this.host = new EngineHost(parts, restored));
    security.clientLogins.answer = (request, step) => this.host.step({ kind: 'saslAnswered', request, step });
    this.#listener = clientPort(this, threads, security.clientTls, logger);
    this.#mover = new ClientPortMover(loaded, this.#listener, logger);
    const disk = (this.#autopurge = new Autopurge({ settings, host, logger, labels, backfill }, loaded.usage));
    const sources = { settings, history, labels, metrics, host, listener: this.#listener, security, audit, disk, load };
    this.facts = new HostStatus(loaded, { ...sources, logger }, (snapshot) => this.#restore(snapshot));
    this.facts.restored(restored.result, restoredMs);
    applyHotSettings(settings, { host: this.host, listener: this.#listener, logger });
  }

  /** The current settings, including changes made at runtime. */
  get config(): Config {
    return this.settings.config;
  }

  readonly #isNew: boolean;
  /** Path of the `initialize` file if startup must delete it. */
  readonly #usedInitializeFile: string | undefined;

  async #open(beforeServing: StartOptions['beforeServing']): Promise<void> {
    const { host } = this;
    const { storage, dirs } = host.disk;
    await promised((done) =>
      run(secureStart(storage, dirs.snapDir, this.#isNew, host.engine, this.#usedInitializeFile), done),
    );
    this.#stopGuarding = guardFiles(host.disk, () => host.storeSnapshot(), this.#logger);
    await Promise.all([this.#threads?.start(), this.#telemetry.start()]);
    await host.ports?.listen();
    await beforeServing?.(this);
    this.port = await this.#listener.listen();
    if (this.config.clientPort === 0) this.facts.assignedPorts.clientPort = this.port;
    if (this.config.secureClientPort === 0) this.facts.assignedPorts.secureClientPort = this.securePort!;
    this.#history.start();
    this.#labels.start();
    host.start();
    this.#autopurge.start();
    this.#backfill.start();
    this.#stopIndexing = startIndexing(host, this.#logger);
    this.facts.startedServing();
    this.#stopWatching = this.#security.start(this.#logger);
    this.#audit?.record({ operation: 'serverStart', code: 0 });
  }

  get securePort(): number | undefined {
    return this.#listener.securePort;
  }

  async #moveClients(own: Member, move: MoveOptions): Promise<void> {
    if (this.#stopping === undefined) this.port = (await this.#mover.move(own, move)) ?? this.port;
  }

  /** Loads the HTTP library and opens the admin and metrics ports. Rejects if either cannot be bound. */
  async openAdmin(): Promise<readonly string[]> {
    if (this.#stopping !== undefined) return [];
    if (!this.config.adminEnabled && !this.config.metricsProvider.endsWith('PrometheusMetricsProvider')) return [];
    const { startAdminServer, startMetricsServer, startSecureMetricsServer } =
      await import('../http/admin/admin-server.ts');
    const onError = (error: unknown): void => this.#logger.error({ error: String(error) }, 'admin request failed');
    const tls = this.#security.adminTls;
    const https = tls && { tls, failed: handshakeReporter(this.#logger, 'admin port') };
    const audit = this.#audit?.record;
    if (this.config.adminEnabled && this.config.consoleMode !== 'off') {
      const { Api } = await import('../http/api/api.ts');
      this.#api = new Api({
        facts: this.facts,
        host: this.host,
        listener: this.#listener,
        audit,
        recentAudit: this.#audit?.recent ?? [],
        saslUsers: this.#security.userNames,
        onError,
      });
    }
    const options = { onError, warn: this.#logger.warn.bind(this.#logger), https, audit, ...this.#api?.adminOptions };
    const opening = [startAdminServer, startMetricsServer].map((open) => open(this.facts, options));
    const { metricsTls } = this.#security;
    const metricsHttps = metricsTls && { tls: metricsTls, failed: handshakeReporter(this.#logger, 'metrics port') };
    opening.push(startSecureMetricsServer(this.facts, { ...options, https: metricsHttps }));
    const opened = await Promise.allSettled(opening); // if one fails, the others still open
    for (const one of opened) if (one.status === 'fulfilled' && one.value !== undefined) this.#admin.push(one.value);
    const [admin] = opened;
    // `new URL` would reject an IPv6 address with a zone.
    if (this.config.adminPort === 0 && admin.status === 'fulfilled' && admin.value !== undefined)
      this.facts.assignedPorts.adminPort = Number(admin.value.url.split(':').at(-1));
    const failed = opened.find(({ status }) => status === 'rejected');
    if (failed?.status === 'rejected') throw failed.reason;
    return this.#admin.map(({ url }) => url);
  }

  /** A token for one login to the console with the level admin; undefined when the console is off. */
  oneTimeToken(): string | undefined {
    return this.#api?.oneTimeToken();
  }

  /** The console's address with its token, if `console.linkPort` is set. */
  get consoleLink(): string | undefined {
    return this.#api?.link;
  }

  /** Replaces the tree with a snapshot and disconnects all clients. */
  async #restore(snapshot: AsyncIterable<Uint8Array>): Promise<number> {
    const began = performance.now();
    const state = await readState(snapshot, this.host.options);
    const zxid = await this.host.replaceState(state, () => this.#listener.destroyAll());
    this.#history.reconcile();
    this.facts.metrics.summary('restore_time').record(Math.round(performance.now() - began));
    this.#logger.warn({ zxid: formatZxid(zxid) }, 'the tree was replaced by a snapshot');
    return zxid;
  }

  #halt(reason: string): void {
    if (this.#failure !== undefined) return;
    this.#failure = reason;
    this.facts.metrics.counter('unrecoverable_error_count').add(1);
    this.#logger.fatal(
      { reason: `${reason}${adviceFor(reason)}` },
      'the server is halting and acknowledges no more requests',
    );
    void this.stop();
  }

  /** Lets writes in flight finish, answers them, and closes everything. */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    this.facts.stoppedServing();
    this.#listener.stopAccepting();
    this.#autopurge.stop();
    this.#backfill.stop();
    this.#stopIndexing?.();
    this.#stopGuarding?.();
    this.#stopWatching?.();
    this.#api?.close();
    this.#history.stop();
    this.#labels.flush();
    // A member gives up its role as soon as its in-flight requests finish, so that the others can elect a leader while
    // it closes its files.
    if (this.host.engine.zab !== undefined) this.host.step({ kind: 'handOver', restMs: Infinity });
    else for (const { link } of this.#listener.connections.values()) link.pause();
    if (this.#failure === undefined) await within(drainMs, this.host.settle());
    this.host.stop();
    this.#listener.destroyAll();
    await this.#labels.stop();
    this.#security.close();
    await Promise.all(this.#admin.map((server) => server.close()));
    if (this.#failure === undefined) await this.#closeLog();
    this.#audit?.record({ operation: 'serverStop', code: undefined });
    this.#audit?.flush();
    await this.#threads?.stop();
    this.#unlock();
    await this.#telemetry.stop();
    const zxid = formatZxid(this.host.engine.inspect().tree.lastZxid);
    this.#logger.info({ zxid }, 'stopped');
    this.#end(this.#failure);
  }

  async #closeLog(): Promise<void> {
    try {
      await promised((done) => this.host.disk.close(done));
    } catch (error) {
      this.#failure = `the transaction log could not be closed: ${String(error)}`;
    }
  }
}

function historyOf(server: CorralServer, listener: () => ClientListener): SessionHistory {
  return new SessionHistory({
    server: server.config.serverId,
    engine: () => server.host.engine,
    moment,
    endpointOf(id) {
      const client = listener().connections.get(id);
      return client && endpointOf(client);
    },
  });
}

const labelsOf = (server: CorralServer, history: SessionHistory, logger: Logger): SessionLabels =>
  new SessionLabels(history, dataDirs(server.config).snapDir, (input) => server.host.step(input), logger);

const timingParts = (
  server: CorralServer,
  metrics: Metrics,
): Pick<HostParts, 'tickLate' | 'appending' | 'appended' | 'snapshotWritten'> => ({
  tickLate: (ms) => server.facts.tickLate(ms),
  appending: (count) => server.facts.log.appending(count),
  appended: (ms) => server.facts.log.appended(ms),
  snapshotWritten: (ms) => metrics.summary('snapshottime').record(ms),
});

function adviceFor(reason: string): string {
  if (/ENOSPC|EDQUOT/.test(reason))
    return '; free some space and start again (a member retries by itself), everything acknowledged is on the disk';
  if (/EIO|EROFS/.test(reason)) return '; check the disk, then `corral doctor --data-dir`, before starting again';
  return '';
}
