// Launches one server process, Corral's or Apache's, from the same zoo.cfg. It keeps its ports and data across restarts.

import type { ChildProcess } from 'node:child_process';
import { closeSync, mkdirSync, mkdtempSync, openSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, sep } from 'node:path';
import { writeAged } from './aged.ts';
import { apacheClasspath } from './apache.ts';
import { corral } from './places.ts';
import { freePorts } from './ports.ts';
import { killGroup, start, stop } from './process.ts';
import { until } from './wait.ts';
import { fourLetter } from './wire/wire.ts';

/** Lines of zoo.cfg by key. `undefined` removes a default of the harness. */
export type Settings = Readonly<Record<string, string | number | boolean | undefined>>;

export type Command = readonly [program: string, args: readonly string[]];

export interface ServerOptions {
  /** 'corral', or a key of `apacheVersions`. */
  readonly kind?: string;
  readonly settings?: Settings;
  /** System properties, as `name=value`. */
  readonly properties?: readonly string[];
  /** Default: a new temporary directory. */
  readonly dir?: string;
  /** Begins with the aged data directory, at this zxid. */
  readonly agedTo?: number | undefined;
  /** Default: a small heap and a quick start. */
  readonly jvmFlags?: readonly string[];
  /** Changes the command line: another build, a namespace, a probe. */
  readonly wrap?: (command: Command, server: Server) => Command;
}

export interface Usage {
  /** Resident memory in bytes. */
  readonly rss: number;
  readonly handles: number;
}

/** Settings that count only as system properties. */
const jvmOnly = /^(znode\.container\.|jute\.|java\.)/;

/** The timeouts of `corral init` and the chart. No test stretches them, or it could not see a false alarm. */
export const shippedTimeouts = { tickTime: 2000, initLimit: 10, syncLimit: 5 };

export const defaultSettings: Settings = {
  ...shippedTimeouts,
  minSessionTimeout: 1000,
  maxSessionTimeout: 40000,
  maxClientCnxns: 0,
  '4lw.commands.whitelist': '*',
  extendedTypesEnabled: true,
  preAllocSize: 1024,
  'znode.container.checkIntervalMs': 1000,
};

/** For tests that list nodes: the sweep would remove an empty container at any moment. */
export const noContainerSweep = { 'znode.container.checkIntervalMs': 86_400_000 };

const smallJvm = ['-Xmx512m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1'];
const apacheLogging = [
  '-Dzookeeper.jmx.log4j.disable=true',
  '-Dorg.slf4j.simpleLogger.showDateTime=true',
  '-Dorg.slf4j.simpleLogger.dateTimeFormat=HH:mm:ss.SSS',
  '-Dorg.slf4j.simpleLogger.levelInBraces=true',
  // A leader logs TRUNC only at this level.
  '-Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.quorum.LearnerHandler=debug',
];

export class Server {
  /** Like the settings, it may change between two starts. */
  kind: string;
  settings: Settings;
  properties: readonly string[];
  /** In addition to the environment of this process. */
  env: Readonly<Record<string, string>> = {};
  /** The `server.N` lines of an ensemble. */
  lines: readonly string[] = [];
  /** 0 for a standalone server. */
  sid = 0;
  address = '127.0.0.1';
  port: number;
  adminPort: number;
  ports: { leader: number; election: number };
  child: ChildProcess | undefined;
  /** A digest login that may read every node. */
  credential?: string;
  readonly dir: string;
  readonly dataDir: string;
  readonly logFile: string;
  readonly #options: ServerOptions;
  #logStart = 0;

  private constructor(options: ServerOptions, [port, adminPort, leader, election]: readonly number[]) {
    this.#options = options;
    this.kind = options.kind ?? 'corral';
    this.settings = { ...defaultSettings, ...options.settings };
    this.properties = options.properties ?? [];
    this.port = port;
    this.adminPort = adminPort;
    this.ports = { leader, election };
    this.dir = options.dir ?? mkdtempSync(join(tmpdir(), 'corral-server-'));
    this.dataDir = join(this.dir, 'data');
    this.logFile = join(this.dir, 'server.log');
    mkdirSync(this.dataDir, { recursive: true });
    if (options.agedTo !== undefined) writeAged(this.dataDir, options.agedTo);
    writeFileSync(this.logFile, '', { flag: 'a' });
  }

  /** Allocates the directory and the ports. */
  static async prepare(options: ServerOptions = {}): Promise<Server> {
    return new Server(options, await freePorts(4));
  }

  static async start(options?: ServerOptions): Promise<Server> {
    const server = await Server.prepare(options);
    await server.start();
    return server;
  }

  get pid(): number | undefined {
    return this.child?.pid;
  }

  get connectString(): string {
    return `${this.address}:${this.port}`;
  }

  get running(): boolean {
    return this.child?.exitCode === null && this.child.signalCode === null;
  }

  writeConfig(): string {
    const all: Settings = {
      clientPort: this.port,
      clientPortAddress: this.address,
      dataDir: this.dataDir.replaceAll(sep, '/'),
      'admin.serverAddress': this.address,
      'admin.serverPort': this.adminPort,
      ...this.settings,
    };
    const file = join(this.dir, 'zoo.cfg');
    writeFileSync(file, [...linesOf(all).filter((line) => !jvmOnly.test(line)), ...this.lines, ''].join('\n'));
    return file;
  }

  async #command(config: string): Promise<Command> {
    const fromSettings = linesOf(this.settings).filter((line) => jvmOnly.test(line));
    const properties = [...fromSettings, ...this.properties].map((line) => `-D${line}`);
    if (this.kind === 'corral') return [process.execPath, [corral, 'server', ...properties, config]];
    const flags = [...apacheLogging, ...(this.#options.jvmFlags ?? smallJvm), ...properties];
    const classpath = await apacheClasspath(this.kind, { logging: true });
    return ['java', [...flags, '-cp', classpath, 'org.apache.zookeeper.server.quorum.QuorumPeerMain', config]];
  }

  /** Starts the process without waiting for it to serve. Pass `config` to keep a file that the server has rewritten. */
  async launch(config = this.writeConfig()): Promise<ChildProcess> {
    const plain = await this.#command(config);
    const [command, args] = this.#options.wrap?.(plain, this) ?? plain;
    this.#logStart = this.logText(0).length;
    const log = openSync(this.logFile, 'a');
    this.child = start(command, args, {
      cwd: this.dir,
      env: { ...process.env, ...this.env },
      stdio: ['ignore', log, log],
    });
    closeSync(log);
    return this.child;
  }

  async ready(): Promise<void> {
    const serves = await until(async () => !this.running || (await this.mode())).then(
      () => this.running,
      () => false,
    );
    if (serves) return;
    const state = this.running ? 'does not serve' : 'has exited';
    throw new Error(`server ${this.sid} (${this.kind}) ${state}:\n${this.logTail()}`);
  }

  async start(): Promise<void> {
    await this.launch();
    await this.ready();
  }

  /** Starts as another kind of server on the same data. */
  async become(kind: string): Promise<void> {
    this.kind = kind;
    await this.start();
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    if (this.child) await stop(this.child, signal);
  }

  async restart(signal?: NodeJS.Signals): Promise<void> {
    await this.stop(signal);
    await this.start();
  }

  /** Sends SIGSTOP, and waits until every thread has stopped. */
  async freeze(): Promise<void> {
    killGroup(this.child!, 'SIGSTOP');
    await until(() => !this.running || this.#threads('stat').every((stat) => /\) [TtZX] /.test(stat)), {
      intervalMs: 1,
    });
  }

  thaw(): void {
    killGroup(this.child!, 'SIGCONT');
  }

  /** Marks the empty data directory as new, not lost. */
  isNew(): void {
    writeFileSync(join(this.dataDir, 'initialize'), '');
  }

  /** Removes all data but `myid`, as after the loss of a disk. */
  wipe(): void {
    rmSync(join(this.dataDir, 'version-2'), { recursive: true, force: true });
  }

  /** Kills the process, and removes the directory unless it is kept for the analysis of a failure. */
  async close({ keep = false } = {}): Promise<void> {
    await this.stop('SIGKILL');
    if (keep) console.log(`data and log are kept in ${this.dir}`);
    else rmSync(this.dir, { recursive: true, force: true });
  }

  word(word: string, timeoutMs = 60_000): Promise<string> {
    return fourLetter(this.port, word, timeoutMs, this.address);
  }

  /** 'standalone', 'leader', 'follower', 'observer' or 'read-only'; null while it does not serve. */
  async mode(): Promise<string | null> {
    return /^Mode: (\S+)/m.exec(await this.word('srvr', 5000).catch(() => ''))?.[1] ?? null;
  }

  /** The log from an offset, by default from the latest start. */
  logText(since = this.#logStart): string {
    return readFileSync(this.logFile, 'utf8').slice(since);
  }

  logTail(): string {
    return this.logText(-2000);
  }

  /** CPU time of all threads. */
  cpuNs(): number {
    return this.#threads('schedstat').reduce((sum, text) => sum + parseInt(text), 0);
  }

  usage(): Usage {
    const status = readFileSync(`/proc/${this.pid}/status`, 'utf8');
    return {
      rss: Number(/VmRSS:\s+(\d+)/.exec(status)![1]) * 1024,
      handles: readdirSync(`/proc/${this.pid}/fd`).length,
    };
  }

  #threads(file: string): string[] {
    const tasks = `/proc/${this.pid}/task`;
    return readdirSync(tasks).map((id) => readFileSync(join(tasks, id, file), 'utf8'));
  }
}

const linesOf = (settings: Settings): string[] =>
  Object.entries(settings).flatMap(([key, value]) => (value === undefined ? [] : [`${key}=${value}`]));
