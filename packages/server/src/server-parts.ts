// Recovers the state from the disk, builds the parts of a server around it, and connects them. Nothing is started here.
// Parts that need each other get a function, or this object, and read the other part only once the server runs.

import { LiveSettings, replicaOptions } from '@corral/config';
import type { Config, LoadedConfig, Membership } from '@corral/config';
import type { DiskUsage, Probe, ReplicaOptions, Restored } from '@corral/core';
import { sharedMemory } from '@corral/history';
import {
  Backfill,
  EngineHost,
  HostStatus,
  LoadMeter,
  Metrics,
  SessionHistory,
  SessionLabels,
  Telemetry,
  endpointOf,
  initializeFile,
  memberParts,
  memberProbe,
  moment,
  probeConfigFiles,
  readState,
  reconcileMembership,
  refusalProbe,
  requestProbe,
  restoreAsMember,
} from '@corral/member';
import type { ClientListener, ClientThreads, HeldPorts, HostParts, MemberParts } from '@corral/member';
import type { Logger } from '@corral/platform';
import { formatZxid } from '@corral/protocol';
import { AuditLog } from '@corral/security';
import type { Security } from '@corral/security';
import { Autopurge, dataDirs, restore, writeMemberConfig } from '@corral/storage';
import { ClientPortMover } from './client-port-mover.ts';
import { clientPort, clientThreads } from './client-port.ts';
import { applyHotSettings } from './hot-settings.ts';
import { memoryWarning } from './start-errors.ts';
import { storageParts } from './storage-parts.ts';

/** The loaded configuration, plus the environment that supplies the OTEL_* variables. */
export type Setup = LoadedConfig & { readonly env?: NodeJS.ProcessEnv };

/** The results of the steps before recovery. */
export interface Groundwork {
  readonly loaded: Setup;
  readonly logger: Logger;
  readonly security: Security;
  readonly held: HeldPorts;
  readonly usage: DiskUsage;
}

/** The server, as its parts see it. */
interface Owner {
  /** Stops the server after an unrecoverable error. */
  readonly halt: (reason: string) => void;
  readonly moveClients: MemberParts['moveClients'];
}

export class ServerParts {
  readonly logger: Logger;
  readonly security: Security;
  readonly audit: AuditLog | undefined;
  readonly settings: LiveSettings;
  /** True if the data directory was empty. */
  readonly isNew: boolean;
  /** Path of the `initialize` file if startup must delete it. */
  readonly usedInitializeFile: string | undefined;
  readonly metrics = new Metrics();
  readonly telemetry: Telemetry;
  readonly history: SessionHistory;
  readonly backfill: Backfill;
  readonly labels: SessionLabels;
  readonly load: LoadMeter;
  readonly threads: ClientThreads | undefined;
  readonly host: EngineHost;
  readonly listener: ClientListener;
  readonly mover: ClientPortMover;
  readonly autopurge: Autopurge;
  readonly facts: HostStatus;

  /** Throws if the data is damaged, or the disk fails. */
  static recover(groundwork: Groundwork, owner: Owner): ServerParts {
    return new ServerParts(groundwork, owner);
  }

  private constructor(groundwork: Groundwork, owner: Owner) {
    const { loaded, logger, security, usage } = groundwork;
    const { config, ensemble } = loaded;
    this.logger = logger;
    this.security = security;
    this.audit = config.auditEnabled ? new AuditLog(config, logger) : undefined;
    this.settings = new LiveSettings(loaded);

    // 1. The state on the disk. No closure may keep `restored`, whose tree a snapshot can replace later.
    const options = replicaOptions(config, Date.now(), ensemble !== undefined, security.acceptSasl);
    const began = performance.now();
    const restored = recoverState(loaded, options, logger);
    const restoredMs = performance.now() - began;
    this.isNew = restored.isNew;
    const membership =
      ensemble && reconcileMembership(probeConfigFiles(ensemble, loaded, logger), config, restored.state, logger);
    if (membership !== undefined) writeMemberConfig(loaded);
    // The restored state now records the effect of the `initialize` file, so it can be deleted.
    if (membership && membership.isLeftAlone !== true) this.usedInitializeFile = initializeFile(config.dataLogDir);

    // 2. The parts that the engine reports to.
    this.telemetry = new Telemetry(this.settings, this.metrics, logger, () => this.host.engine.zab, loaded.env);
    this.history = this.#newHistory();
    this.backfill = new Backfill(this, logger);
    this.labels = new SessionLabels(this.history, dataDirs(config).snapDir, (input) => this.host.step(input), logger);
    this.load = new LoadMeter(this.metrics, () => this.host.engine.inspect());
    const sampled = this.load.cachedRead.bind(this.load);
    this.threads = clientThreads(config, security.clientTls, logger, { failed: owner.halt, sampled });

    // 3. The engine, with its disk and its ports for other members.
    this.host = new EngineHost(this.#hostParts(groundwork, owner, options, membership), restored);
    security.clientLogins.answer = (request, step) => this.host.step({ kind: 'saslAnswered', request, step });

    // 4. The client port.
    this.listener = clientPort(this, this.threads, security.clientTls, logger);
    this.mover = new ClientPortMover(loaded, this.listener, logger);

    // 5. The parts for the operator.
    const { settings, host, listener, history, labels, backfill, metrics, audit, load } = this;
    this.autopurge = new Autopurge({ settings, host, logger, labels, backfill }, usage);
    this.facts = new HostStatus(
      loaded,
      { settings, history, labels, metrics, host, listener, security, audit, disk: this.autopurge, load, logger },
      (snapshot) => this.#replaceTree(snapshot),
    );
    this.facts.restored(restored.result, restoredMs);
    applyHotSettings(settings, { host, listener, logger });
  }

  /** The current settings, including changes made at runtime. */
  get config(): Config {
    return this.settings.config;
  }

  #newHistory(): SessionHistory {
    return new SessionHistory({
      server: this.config.serverId,
      engine: () => this.host.engine,
      moment,
      endpointOf: (id) => {
        const client = this.listener.connections.get(id);
        return client && endpointOf(client);
      },
    });
  }

  #hostParts(
    { loaded, held }: Groundwork,
    owner: Owner,
    options: ReplicaOptions,
    membership: Membership | undefined,
  ): HostParts {
    const { settings, security, logger, metrics, threads, telemetry } = this;
    return {
      options,
      member: membership && { ...memberParts(loaded, membership, held, security), moveClients: owner.moveClients },
      ...storageParts(settings, logger, (ms) => this.facts.log.fsynced(ms)),
      logger,
      probe: this.#probe(options, membership),
      stepped: (began) => {
        threads?.hub.stepped(this.host.engine.cacheSource, options.outputTotalBytesMax);
        telemetry.stepped(began);
      },
      halted: owner.halt,
      tickLate: (ms) => this.facts.tickLate(ms),
      appending: (count) => this.facts.log.appending(count),
      appended: (ms) => this.facts.log.appended(ms),
      snapshotWritten: (ms) => metrics.summary('snapshottime').record(ms),
    };
  }

  /** The hooks through which the core reports sessions, requests and refusals. */
  #probe(options: ReplicaOptions, membership: Membership | undefined): Probe {
    return {
      sessions: this.history,
      labels: this.backfill.sharing(this.labels),
      ...requestProbe(this.metrics),
      ...this.load.sharing(this.telemetry.probe),
      ...(this.audit && { audited: this.audit.record }),
      ...refusalProbe(this.logger, options.frameBytesMax),
      ...(membership && memberProbe(this.metrics, options.serverId)),
    };
  }

  /** Replaces the tree with a snapshot and disconnects all clients. */
  async #replaceTree(snapshot: AsyncIterable<Uint8Array>): Promise<number> {
    const began = performance.now();
    const { host, listener } = this;
    const zxid = await sharedMemory.restore(async (claim) => {
      const state = await readState(snapshot, { live: () => host.engine.inspect(), options: host.options, claim });
      return host.replaceState(state, () => listener.destroyAll());
    });
    this.history.reconcile();
    this.metrics.summary('restore_time').record(Math.round(performance.now() - began));
    this.logger.warn({ zxid: formatZxid(zxid) }, 'the tree was replaced by a snapshot');
    return zxid;
  }
}

function recoverState({ config, ensemble }: LoadedConfig, options: ReplicaOptions, logger: Logger): Restored {
  const withWarning = { ...options, loading: memoryWarning(logger) };
  if (ensemble === undefined) return restore(config, withWarning, logger);
  return restoreAsMember(config, ensemble, withWarning, logger);
}
