// corral server start | stop | restart | status: a background server with the messages, pid file and exit codes of
// zkServer.sh. Under a service manager, run `corral server` in the foreground instead.

import { accessSync, constants, existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { reasonOf } from '@corral/admin-client';
import { ConfigError, loadConfig } from '@corral/config';
import type { Config, LoadedConfig } from '@corral/config';
import { isAlive, requestStop } from '@corral/platform';
import { dataDirHolder } from '@corral/storage';
import { shellQuote } from '@corral/text';
import { apacheOn } from '../../installation/inspect.ts';
import { processesOf } from '../../installation/java-process.ts';
import { reviewStartup } from '../../installation/review.ts';
import { makeDirectories } from '../../lib/atomic-file.ts';
import type { Context } from '../../lib/context.ts';
import { exitCodes } from '../../lib/exit-codes.ts';
import { version } from '../../lib/version.ts';
import { isServer, launch, pidFileIn, readPid, removePid } from './background.ts';
import { askSrvr, portOf } from '../../admin-client/local-server.ts';

export const verbs = ['start', 'start-foreground', 'stop', 'restart', 'status', 'print-cmd', 'version'] as const;
export type Verb = (typeof verbs)[number];

export interface Service {
  /** Arguments of `corral server`: a configuration file and settings. */
  readonly argv: readonly string[];
  /** The command line that runs corral: node and the script's path, or the single executable. */
  readonly command: readonly string[];
  readonly cwd: string;
  readonly context: Pick<Context, 'env' | 'stdout' | 'stderr' | 'script' | 'enter'>;
  /** The command for `print-cmd`, if `corral server` would miss the start files. */
  readonly foreground?: readonly string[];
}

const pollMs = 100;
/** A background server that is still alive after this time counts as started; it may still be loading data. */
const startMsMax = 10_000;
const stopMsMax = 60_000;
const queryMs = 3000;

export async function runVerb(verb: Exclude<Verb, 'start-foreground'>, service: Service): Promise<number> {
  const { argv, command, cwd, context } = service;
  if (verb === 'version') return print(context, `Corral, version ${version}`);
  if (verb === 'print-cmd')
    return print(context, (service.foreground ?? [...command, 'server', ...argv]).map(shellQuote).join(' '));
  let loaded: LoadedConfig;
  try {
    loaded =
      verb === 'stop' || verb === 'status' ? await ofRunning(service) : loadConfig({ argv, env: context.env, cwd });
    if (verb === 'restart' && (await running(loaded, service)) !== null) await checkRestart(loaded.config, service);
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
    context.stderr.write(`the configuration cannot be used:\n${error.message}\n`);
    if (verb === 'restart') context.stderr.write('No server was stopped.\n');
    return exitCodes.usage;
  }
  context.stderr.write(`Using config: ${loaded.configFile ?? 'defaults'}\n`);
  if (verb === 'status') return status(loaded.config, context);
  if (verb !== 'start') {
    const code = await stop(loaded, service);
    if (verb === 'stop' || code !== exitCodes.ok) return code;
  }
  return start(loaded, service);
}

/** Finds what would fail the start while the old server still serves. Throws ConfigError. */
async function checkRestart(config: Config, service: Service): Promise<void> {
  const { argv, cwd, context } = service;
  const found = await reviewStartup({ argv, env: context.env, cwd });
  const problems = found.filter(({ level }) => level === 'problem').map(({ text }) => text);
  const log = logFileOf(config, service);
  const audit = config.auditEnabled && config.auditFile !== undefined ? [resolve(cwd, config.auditFile)] : [];
  try {
    await makeDirectories(dirname(log));
    for (const file of [log, ...audit]) accessSync(existsSync(file) ? file : dirname(file), constants.W_OK);
  } catch (error) {
    problems.push(`the log or audit.file cannot be written (${(error as Error).message})`);
  }
  if (problems.length > 0) throw new ConfigError(problems);
}

/** An invalid setting must not keep anyone from stopping a server, as long as its data directory is named. */
async function ofRunning(service: Service): Promise<LoadedConfig> {
  const { argv, cwd, context } = service;
  const problems: string[] = [];
  const loaded = loadConfig({ argv, env: context.env, cwd, onProblems: (found) => problems.push(...found) });
  if (problems.length === 0) return loaded;
  // With further arguments, a mistyped one may have been meant to select another server.
  const isCertain = argv.length === 1 && loaded.sources.dataDir !== 'default' && !/data-?dir/i.test(problems.join());
  if (!isCertain || (await running(loaded, service)) === null) throw new ConfigError(problems);
  for (const problem of problems) context.stderr.write(`warning: ${problem}\n`);
  return loaded;
}

function print({ stdout }: Service['context'], text: string): number {
  stdout.write(`${text}\n`);
  return exitCodes.ok;
}

const logFileOf = ({ dataDir }: Config, { cwd, context }: Service): string =>
  resolve(cwd, context.env['ZOO_LOG_DIR'] || dataDir, `corral-server-${hostname()}.out`);

const pidFileOf = ({ dataDir }: Config, { cwd, context }: Service): string =>
  pidFileIn(resolve(cwd, dataDir), context.env);

/** The process that holds the data directory: 'unnamed' if its pid is unknown, null if there is none. */
type Running = { readonly pid: number; readonly isApache?: true } | 'unnamed' | null;

/**
 * Trusts the directory lock over the pid file, which may be missing or stale. The pid file is used only where locks are
 * unsupported.
 */
async function running({ config, configFile }: LoadedConfig, service: Service): Promise<Running> {
  const holder = await dataDirHolder(resolve(service.cwd, config.dataDir));
  if (holder === null) {
    // Apache takes no lock, and may still run after its scripts were replaced.
    const apache = configFile === undefined ? [] : processesOf(configFile);
    const own = apache.find(({ pid }) => pid === readPid(pidFileOf(config, service)));
    return own === undefined ? null : { pid: own.pid, isApache: true };
  }
  if (holder?.pid !== undefined) return { pid: holder.pid };
  if (holder !== undefined) return 'unnamed';
  const file = pidFileOf(config, service);
  const pid = readPid(file);
  return pid !== undefined && (await isServer(pid, file)) ? { pid } : null;
}

async function start(loaded: LoadedConfig, service: Service): Promise<number> {
  const { config } = loaded;
  const { argv, command, cwd, context } = service;
  context.stdout.write('Starting zookeeper ... ');
  const found = await running(loaded, service);
  if (found !== null) {
    context.stdout.write(`already running${found === 'unnamed' ? '' : ` as process ${found.pid}`}.\n`);
    return exitCodes.failed;
  }
  // Another server on the port would make the startup check succeed by mistake.
  if ((await answers(config)) !== undefined) {
    context.stdout.write('FAILED TO START\n');
    context.stderr.write(
      `another server answers on port ${portOf(config).port}: stop it or choose another clientPort\n`,
    );
    return exitCodes.failed;
  }
  const log = logFileOf(config, service);
  const env = context.env;
  const server = launch([...command, 'server', ...argv], { cwd, env, log, pidFile: pidFileOf(config, service) });
  const deadline = performance.now() + startMsMax;
  while (server.exitCode() === null && performance.now() < deadline) {
    if ((await answers(config)) !== undefined) break;
    await sleep(pollMs);
  }
  if (server.exitCode() === null) {
    context.stderr.write(`log: ${log}\n`);
    if (config.auditEnabled)
      context.stderr.write(`audit log: ${config.auditFile ?? `${log}; audit.file names another file`}\n`);
    return print(context, 'STARTED');
  }
  removePid(pidFileOf(config, service));
  context.stdout.write('FAILED TO START\n');
  context.stderr.write(`${server.logTail()}see ${log} for the full log\n`);
  return exitCodes.failed;
}

async function stop(loaded: LoadedConfig, service: Service): Promise<number> {
  const { config } = loaded;
  const { context } = service;
  const file = pidFileOf(config, service);
  context.stdout.write('Stopping zookeeper ... ');
  const found = await running(loaded, service);
  const apache = found === null ? apacheOn(config.dataDir) : undefined;
  if (apache !== undefined) {
    // A supervisor may own it, and would start it again beside Corral.
    context.stdout.write('FAILED\n');
    context.stderr.write(
      `ZooKeeper runs on ${config.dataDir} as process ${apache.pid}, but not by this configuration and ${file}: ` +
        `stop it with its service manager, or else with: kill ${apache.pid}\n`,
    );
    return exitCodes.failed;
  }
  if (found === null) {
    const old = readPid(file);
    const staleNote =
      old !== undefined && isAlive(old)
        ? `; process ${old}, which that file names, is not the server of this data directory`
        : '';
    removePid(file);
    return print(context, `no zookeeper to stop (could not find a process of ${file})${staleNote}`);
  }
  const advice = 'stop it where it was started: its container, its service manager, its program';
  if (found === 'unnamed') {
    context.stdout.write('FAILED\n');
    context.stderr.write(`a server runs on ${config.dataDir} with an unknown process id: ${advice}\n`);
    return exitCodes.failed;
  }
  const { pid } = found;
  if (found.isApache !== true && !(await isServer(pid))) {
    context.stdout.write('FAILED\n');
    context.stderr.write(`process ${pid} is a program with an embedded server on ${config.dataDir}: ${advice}\n`);
    return exitCodes.failed;
  }
  try {
    await requestStop(pid);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') throw error;
    context.stdout.write('FAILED\n');
    context.stderr.write(`process ${pid} belongs to another user: stop it as that user, or as root\n`);
    return exitCodes.failed;
  }
  const deadline = performance.now() + stopMsMax;
  while (isAlive(pid) && performance.now() < deadline) await sleep(pollMs);
  if (isAlive(pid)) {
    context.stdout.write(`process ${pid} has not exited after ${stopMsMax / 1000} s\n`);
    return exitCodes.failed;
  }
  removePid(file);
  return print(context, 'STOPPED');
}

const answers = (config: Config): Promise<string | undefined> => askSrvr(config, queryMs).catch(() => undefined);

async function status(config: Config, context: Service['context']): Promise<number> {
  const { host, port, isSecure } = portOf(config);
  context.stdout.write(`Client port found: ${port}. Client address: ${host}. Client SSL: ${isSecure}.\n`);
  const answer = await askSrvr(config, queryMs).catch((error: unknown) => {
    // The key store may be missing or unreadable for this user, although the server runs.
    if (isSecure) context.stderr.write(`${reasonOf(error, queryMs)}\n`);
    return '';
  });
  const mode = /^Mode: .*$/m.exec(answer)?.[0];
  if (mode !== undefined) return print(context, mode);
  print(context, 'Error contacting service. It is probably not running.');
  return exitCodes.failed;
}
