// The life of a server, in order: it locks its directories, recovers, opens its ports, serves, and stops.
//
// Until recovery has succeeded there is no server and nothing runs, so a failure only gives back what it has
// taken. From then on, a request to stop, an unrecoverable error and a failed start all end in `#stop`.

import { LiveSettings, replicaOptions } from '@corral/config';
import type { Config } from '@corral/config';
import { run, secureStart } from '@corral/core';
import { checkPortsAreFree, chooseInternals, collectGarbage, startIndexing, usesInternals } from '@corral/member';
import type { EngineHost, HeldPorts, HostStatus, MoveOptions } from '@corral/member';
import { within } from '@corral/platform';
import type { Logger } from '@corral/platform';
import { formatZxid } from '@corral/protocol';
import type { Member } from '@corral/protocol';
import { Security } from '@corral/security';
import { ensureDirs, guardFiles, lockDataDirs, makeRoom, promised, writeMyId } from '@corral/storage';
import { AdminPorts } from './admin-ports.ts';
import { ServerParts } from './server-parts.ts';
import type { Groundwork, Setup } from './server-parts.ts';

/** The longest wait for writes in flight when the server stops. */
const drainMs = 10_000;

const noPorts: HeldPorts = new Map();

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
  port = 0;

  readonly #parts: ServerParts;
  readonly #admin: AdminPorts;
  readonly #logger: Logger;
  readonly #unlock: () => void;
  /** For each piece of background work that has been started, the function that stops it. */
  readonly #background: (() => void)[] = [];
  /** False until the engine runs. Before that, there is no request to finish and no open log. */
  #hasServed = false;
  #failure: string | undefined;
  #stopping: Promise<void> | undefined;
  #end: (reason: string | undefined) => void = () => undefined;

  // Starting.

  /** Recovers and opens the client port. Rejects if the data is damaged or in use, a port is taken, or it halts. */
  static async start(loaded: Setup, logger: Logger, options: StartOptions = {}): Promise<CorralServer> {
    const server = await CorralServer.#lockAndRecover(loaded, logger, options.held ?? noPorts);
    try {
      if (loaded.isNewId) writeMyId(loaded.config);
      await server.#secureFiles();
      await server.#openPorts(options.beforeServing);
      server.#serve();
      server.#collectGarbageUntilEnd(options.trimHeap);
      return server;
    } catch (error) {
      await server.stop();
      throw error;
    }
  }

  /** Builds a server from the contents of the data directories. Nothing of it runs yet. */
  static async #lockAndRecover(loaded: Setup, logger: Logger, held: HeldPorts): Promise<CorralServer> {
    const { config } = loaded;
    const security = new Security(loaded);
    chooseInternals(config.nodeInternals);

    // 1. Take the directories. A port that is in use must refuse the start before anything is written.
    await checkPortsAreFree(loaded, (reason) => logger.warn({ reason }, 'a client port cannot be opened'));
    ensureDirs(config);
    const unlock = await lockDirsOf(config, logger);

    try {
      // 2. Check the Kerberos setup, and make room on the disk.
      await security.checkKerberos();
      const usage = await makeRoom(new LiveSettings(loaded), replicaOptions(config, 0, false), logger);

      // 3. Recover. The constructor does it, because the server's parts are built around the recovered state.
      return new CorralServer({ loaded, logger, security, held, usage }, unlock);
    } catch (error) {
      security.close();
      unlock();
      throw error;
    }
  }

  private constructor(groundwork: Groundwork, unlock: () => void) {
    this.#logger = groundwork.logger;
    this.#unlock = unlock;
    this.ended = new Promise((resolve) => (this.#end = resolve));
    // This loads the snapshot and replays the log.
    this.#parts = ServerParts.recover(groundwork, {
      halt: (reason) => this.#halt(reason),
      moveClients: (own, move) => this.#moveClients(own, move),
    });
    this.#admin = new AdminPorts(this.#parts);
    this.settings = this.#parts.settings;
    this.facts = this.#parts.facts;
    this.host = this.#parts.host;
  }

  /** Writes the first snapshot of a new directory, and from then on rewrites data files that get deleted. */
  async #secureFiles(): Promise<void> {
    const { host, isNew, usedInitializeFile } = this.#parts;
    const { storage, dirs } = host.disk;
    await promised((done) => run(secureStart(storage, dirs.snapDir, isNew, host.engine, usedInitializeFile), done));
    this.#background.push(guardFiles(host.disk, () => host.storeSnapshot(), this.#logger));
  }

  /** Opens the ports for other members, and last those for clients. */
  async #openPorts(beforeServing: StartOptions['beforeServing']): Promise<void> {
    const { host, threads, telemetry, listener, facts } = this.#parts;
    await Promise.all([threads?.start(), telemetry.start()]);
    this.#throwIfHalted();
    await host.ports?.listen();
    await beforeServing?.(this);
    this.port = await listener.listen();
    if (this.config.clientPort === 0) facts.assignedPorts.clientPort = this.port;
    if (this.config.secureClientPort === 0) facts.assignedPorts.secureClientPort = this.securePort!;
  }

  /** Starts the engine and the background work. */
  #serve(): void {
    const { host, listener, history, labels, autopurge, backfill, security, audit, facts } = this.#parts;
    // A server that was stopped while its ports opened must start nothing, because nothing would stop it.
    if (this.#isStopping()) {
      listener.stopAccepting();
      return this.#throwIfHalted();
    }

    history.start();
    this.#background.push(() => history.stop());
    labels.start(); // it stops after the engine, whose last writes need their labels
    host.start();
    this.#throwIfHalted();
    this.#hasServed = true;

    autopurge.start();
    this.#background.push(() => autopurge.stop());
    backfill.start();
    this.#background.push(() => backfill.stop());
    this.#background.push(startIndexing(host, this.#logger));
    facts.startedServing();
    this.#background.push(security.start(this.#logger));
    audit?.record({ operation: 'serverStart', code: 0 });
  }

  /** A halt fails the start. A disk's own error is passed on, so that the caller can recognize a full volume. */
  #throwIfHalted(): void {
    if (this.#failure === undefined) return;
    throw this.host.disk.failure ?? new Error(`the server halted while it was starting: ${this.#failure}`);
  }

  #collectGarbageUntilEnd(trimHeap: StartOptions['trimHeap']): void {
    if (!usesInternals()) return;
    const stopCollecting = collectGarbage(this.host, trimHeap);
    void this.ended.then(stopCollecting);
  }

  // Serving.

  /** The current settings, including changes made at runtime. */
  get config(): Config {
    return this.settings.config;
  }

  get securePort(): number | undefined {
    return this.#parts.listener.securePort;
  }

  /** Loads the HTTP library and opens the admin and metrics ports. Rejects if either cannot be bound. */
  async openAdmin(): Promise<readonly string[]> {
    if (this.#isStopping()) return [];
    try {
      return await this.#admin.open();
    } finally {
      // A stop in the meantime could not close what was not open yet.
      if (this.#isStopping()) {
        this.#admin.api?.close();
        await this.#admin.close();
      }
    }
  }

  /** A token for one login to the console with the level admin; undefined when the console is off. */
  oneTimeToken(): string | undefined {
    return this.#admin.api?.oneTimeToken();
  }

  /** The console's address with its token, if `console.linkPort` is set. */
  get consoleLink(): string | undefined {
    return this.#admin.api?.link;
  }

  /** Moves the client port to the address that a reconfiguration gives this member. */
  async #moveClients(own: Member, move: MoveOptions): Promise<void> {
    if (this.#isStopping()) return;
    const port = await this.#parts.mover.move(own, move);
    if (port !== undefined) this.port = port;
  }

  // Stopping.

  #isStopping(): boolean {
    return this.#stopping !== undefined;
  }

  /** Stops after an unrecoverable error. */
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

  /** Every step must also work on a part that was never started. */
  async #stop(): Promise<void> {
    const { host, listener, labels, security, audit, threads, telemetry, facts } = this.#parts;

    // 1. Take on no new work.
    facts.stoppedServing();
    listener.stopAccepting();
    for (const stop of this.#background) stop();
    this.#admin.api?.close();

    // 2. Finish the requests in flight. After a failure, nothing more may be acknowledged.
    if (this.#hasServed) {
      labels.flush();
      this.#takeNoMoreRequests();
      if (this.#failure === undefined) await within(drainMs, host.settle());
    }

    // 3. Stop the engine, and close all connections.
    host.stop();
    listener.destroyAll();
    await labels.stop();
    security.close();
    await this.#admin.close();

    // 4. Close the files. Only then may another server have the directories.
    if (this.#hasServed) {
      if (this.#failure === undefined) await this.#closeLog();
      audit?.record({ operation: 'serverStop', code: undefined });
    }
    audit?.flush();
    await threads?.stop();
    this.#unlock();

    // 5. Report the end.
    await telemetry.stop();
    if (this.#hasServed) this.#logger.info({ zxid: formatZxid(host.engine.inspect().tree.lastZxid) }, 'stopped');
    this.#end(this.#failure);
  }

  #takeNoMoreRequests(): void {
    const { host, listener } = this.#parts;
    if (host.engine.zab === undefined) {
      for (const { link } of listener.connections.values()) link.pause();
    } else {
      // A member gives up its role as soon as its in-flight requests finish, so that the others can elect a leader
      // while it closes its files.
      host.step({ kind: 'handOver', restMs: Infinity });
    }
  }

  async #closeLog(): Promise<void> {
    try {
      await promised((done) => this.host.disk.close(done));
    } catch (error) {
      this.#failure = `the transaction log could not be closed: ${String(error)}`;
    }
  }
}

/** Returns the function that releases the locks. */
function lockDirsOf({ dataDir, dataLogDir }: Config, logger: Logger): Promise<() => void> {
  const warning = 'cannot lock the data directory against a second server: the file system does not support sockets';
  return lockDataDirs([dataDir, dataLogDir], { unlocked: (dir) => logger.warn({ dir }, warning) });
}

function adviceFor(reason: string): string {
  if (/ENOSPC|EDQUOT/.test(reason))
    return '; free some space and start again (a member retries by itself), everything acknowledged is on the disk';
  if (/EIO|EROFS/.test(reason)) return '; check the disk, then `corral doctor --data-dir`, before starting again';
  return '';
}
