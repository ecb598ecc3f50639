// `corral server`: loads the configuration, starts the server and handles signals.

import { setImmediate as nextTurn } from 'node:timers/promises';
import { ConfigError, availableMemory, loadConfig } from '@corral/config';
import type { LoadedConfig } from '@corral/config';
import { isDiskFull } from '@corral/core';
import { chooseInternals, compiledAhead, heapFor, setV8Flags, trimHeap, usesInternals } from '@corral/member';
import { Logger } from '@corral/platform';
import { formatHostPort } from '@corral/protocol';
import { MemberRecovery } from './member-recovery.ts';
import { notifyReady } from './systemd-notify.ts';
import type { CorralServer } from './server.ts';
import { explainStartError, reportClosedPort } from './start-errors.ts';
import { RoomWait } from './wait-for-room.ts';

const exitCodes = { ok: 0, failed: 1, usage: 2 } as const;

/** An exit code, or a restart after the server's vote was restored or its volume was full. */
type Outcome = number | 'restart';

interface Started {
  readonly server: CorralServer;
  readonly recovery: MemberRecovery;
}

/**
 * Runs until the server ends; resolves to the exit code. `argv` is what follows the word `server`. A caller that passes
 * `stop` handles SIGTERM itself, and aborts `stop` in its place.
 */
export async function runServer(argv: readonly string[], env: NodeJS.ProcessEnv, stop?: AbortSignal): Promise<number> {
  if (argv.some((arg) => arg === '--help' || arg === '-h')) {
    const { serverHelp } = await import('@corral/config');
    process.stdout.write(serverHelp());
    return exitCodes.ok;
  }
  // A broken pipe to the log collector must not crash the server.
  process.stdout.on('error', () => undefined);
  const room = new RoomWait();
  for (;;) {
    const outcome = await runOnce(argv, env, room, stop);
    if (outcome !== 'restart') return outcome;
  }
}

/** Each run loads the configuration, because a reconfiguration may have rewritten it. */
async function runOnce(
  argv: readonly string[],
  env: NodeJS.ProcessEnv,
  room: RoomWait,
  stop?: AbortSignal,
): Promise<Outcome> {
  let loaded: LoadedConfig;
  try {
    loaded = loadConfig({ argv, env, cwd: currentDirectory() });
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    process.stderr.write(`corral server: the configuration cannot be used:\n${error.message}\n`);
    return exitCodes.usage;
  }
  const logger = makeLogger(loaded);
  await logger.open();
  chooseInternals(loaded.config.nodeInternals);
  setV8Flags(heapFor(availableMemory().container), env, loaded.ensemble !== undefined);
  const started = await start(loaded, logger, env);
  const outcome = typeof started === 'object' ? await serve(started, loaded, logger, stop) : started;
  if (outcome !== 'full') return outcome;
  return (await room.wait(loaded, logger, stop)) ? 'restart' : exitCodes.ok;
}

function currentDirectory(): string {
  try {
    return process.cwd();
  } catch {
    throw new ConfigError(['the current directory does not exist any more; change to one that does, and start again']);
  }
}

function makeLogger({ config }: LoadedConfig): Logger {
  const isPretty = config.logFormat === 'pretty' || (config.logFormat === 'auto' && process.stdout.isTTY);
  const format = isPretty ? 'pretty' : 'json';
  return new Logger({ level: config.logLevel, format, destination: process.stdout, now: () => Date.now() });
}

/** Starts the server. Resolves to the process exit code instead if startup fails. */
async function start(loaded: LoadedConfig, logger: Logger, env: NodeJS.ProcessEnv): Promise<Started | number | 'full'> {
  const { config } = loaded;
  for (const { key, reason } of loaded.ignored) logger.warn({ key, reason }, 'setting ignored');
  for (const notice of loaded.notices) logger.warn({}, notice);
  if (!config.forceSync)
    logger.warn({}, 'FORCESYNC=NO: writes are acknowledged before they are on the disk; a power failure loses them');
  if (config.snapshotCompression === 'SNAPPY')
    logger.warn({}, 'snapshots are written uncompressed: SNAPPY is read but not written, use GZ for smaller files');
  if (config.skipAcl) logger.warn({}, 'skipACL=yes: access control lists are not checked');
  const load = () => import('./server.ts');
  // Only a member fails over.
  const code = await (loaded.ensemble === undefined ? load() : compiledAhead(load));
  try {
    let started: Started | undefined;
    await code.CorralServer.start({ ...loaded, env }, logger, {
      trimHeap,
      beforeServing(server) {
        started = { server, recovery: new MemberRecovery(server.facts, () => server.stop(), logger) };
        server.facts.recovery = started.recovery;
        return openAdmin(server, logger);
      },
    });
    // Report readiness to systemd without waiting for a quorum, or the first member to start would never be ready.
    void notifyReady(env, logger);
    return started!;
  } catch (error) {
    if (loaded.ensemble !== undefined && isDiskFull(error)) return 'full';
    const reason = explainStartError(error, loaded);
    logger.fatal({ reason }, 'the server failed to start');
    logger.flush();
    process.stderr.write(`corral server: ${reason}\n`);
    return error instanceof ConfigError ? exitCodes.usage : exitCodes.failed;
  }
}

async function serve(
  { server, recovery }: Started,
  loaded: LoadedConfig,
  logger: Logger,
  stop?: AbortSignal,
): Promise<Outcome | 'full'> {
  let stopNow: (code: number) => void = () => undefined;
  const stoppedNow = new Promise<number>((resolve) => (stopNow = resolve));
  let signals = 0;
  const onSignal = (signal: NodeJS.Signals): void => {
    if (++signals > 1) return stopNow(signal === 'SIGINT' ? 130 : 143);
    logger.info({ signal }, 'stopping: writes in flight are finished first; a second signal stops at once');
    void server.stop();
  };
  const onAbort = (): void => onSignal('SIGTERM');
  if (stop === undefined) process.on('SIGTERM', onSignal);
  else stop.addEventListener('abort', onAbort);
  process.on('SIGINT', onSignal);
  announce(server, loaded, logger);
  if (stop?.aborted === true) onAbort();
  const ended = server.ended.then((failure) => (failure === undefined ? exitCodes.ok : exitCodes.failed));
  const code = await Promise.race([ended, stoppedNow]);
  const restarts = (): boolean => recovery.isRequested && code === exitCodes.ok && signals === 0;
  if (restarts()) {
    await recovery.repair();
    // The repair blocks. Let a signal that arrived meanwhile reach its handler, which takes a full turn.
    await nextTurn();
    await nextTurn();
  }
  const { disk } = server.host;
  const isFull = loaded.ensemble !== undefined && signals === 0 && isDiskFull(disk.failure);
  if (isFull) await new Promise((resolve) => disk.release(resolve));
  logger.flush();
  stop?.removeEventListener('abort', onAbort);
  process.off('SIGTERM', onSignal);
  process.off('SIGINT', onSignal);
  if (isFull && signals === 0) return 'full';
  return restarts() ? 'restart' : code;
}

function announce(server: CorralServer, { config, configFile }: LoadedConfig, logger: Logger): void {
  const { port, securePort } = server;
  const where = {
    ...(config.clientPort !== undefined && {
      clients: formatHostPort({ host: config.clientPortAddress ?? '0.0.0.0', port }),
    }),
    ...(securePort !== undefined && {
      tlsClients: formatHostPort({ host: config.secureClientPortAddress ?? '0.0.0.0', port: securePort }),
    }),
    ...(config.isLocalByDefault && { reach: 'this machine only; to serve others, add --client-address 0.0.0.0' }),
    ...(config.threads > 0 && usesInternals() && { threads: config.threads }),
    node: process.versions.node,
    nodeInternals: usesInternals(),
  };
  const isServing = server.host.engine.isServing;
  const message = isServing ? 'serving clients' : 'listening; clients are served when there is a leader';
  logger.info({ ...where, dataDir: config.dataDir, config: configFile ?? 'defaults' }, message);
}

/** Opens the AdminServer. Runs before other ports open, as loading the HTTP library would stall clients and peers. */
async function openAdmin(server: CorralServer, logger: Logger): Promise<void> {
  try {
    const urls = await server.openAdmin();
    const { adminEnabled, consoleMode } = server.config;
    const where = adminEnabled && consoleMode !== 'off' && { console: `${urls[0]}/ui/`, consoleMode };
    if (urls.length > 0) logger.info({ urls, ...where }, 'admin server ready');
    // Not a log record, which the log level could hide.
    if (server.consoleLink !== undefined) process.stderr.write(`Open the console at ${server.consoleLink}\n`);
  } catch (error) {
    reportClosedPort(error, server.config, logger);
  }
}
