// Runs containers without an engine, in private namespaces, with the image's read-only root, user, variables and
// volumes.

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, existsSync, mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { aptInstall } from '../../harness/install.ts';
import { asset } from '../../harness/places.ts';
import { freePort } from '../../harness/ports.ts';
import { ended, run, start, stop } from '../../harness/process.ts';
import { startUntil } from '../background.ts';
import type { Background } from '../background.ts';
import { scratch } from '../one-file/build.ts';

/** The configuration of an image, in Docker's format. */
export interface ImageConfig {
  readonly User: string;
  readonly Env: readonly string[];
  readonly Entrypoint: readonly string[];
  readonly Cmd: readonly string[];
  readonly WorkingDir: string;
  readonly StopSignal: NodeJS.Signals;
  readonly Volumes: Readonly<Record<string, unknown>>;
  readonly Healthcheck: { readonly Test: readonly string[] };
}

export interface ContainerOptions {
  /** 1 to 3: the container is zoo1 to zoo3 in the network. Default 1. */
  readonly host?: number;
  readonly env?: Readonly<Record<string, string>>;
  readonly user?: string;
  /** Arguments that replace the image's CMD. */
  readonly args?: readonly string[];
  /** Further volumes that start empty. */
  readonly volumes?: readonly string[];
  /** The content of mounted files, by their paths in the container. */
  readonly files?: Readonly<Record<string, string | Uint8Array>>;
}

export interface Ran {
  readonly code: number | null;
  readonly output: string;
}

const hosts = [1, 2, 3];

/** Three hosts on a bridge. Each network namespace lives as long as a process that sleeps in it. */
export class Engine {
  readonly root: string;
  readonly config: ImageConfig;
  /** The files created in the root as mount points. */
  readonly places = new Set<string>();
  readonly #holders: ChildProcess[] = [];
  readonly #forwarders: Background[] = [];
  readonly #containers: Container[] = [];

  constructor(root: string, config: ImageConfig) {
    this.root = root;
    this.config = config;
  }

  async up(): Promise<void> {
    for (const name of ['proc', 'dev']) mkdirSync(join(this.root, name), { recursive: true });
    for (const host of [0, ...hosts]) {
      const holder = start('unshare', ['--net', 'sh', '-c', 'echo; exec sleep infinity']);
      this.#holders[host] = holder;
      await once(holder.stdout, 'data');
    }
    const ip = (host: number, ...lines: string[]) =>
      run('nsenter', [this.netOf(host), 'ip', '-batch', '-'], { input: `${lines.join('\n')}\n` });
    await ip(0, 'link add hub type bridge', 'link set hub up', 'addr add 10.78.0.254/24 dev hub');
    for (const host of hosts) {
      await ip(
        0,
        `link add v${host} type veth peer name eth0 netns ${this.#holders[host].pid}`,
        `link set v${host} master hub up`,
      );
      await ip(host, 'link set lo up', 'link set eth0 up', `addr add 10.78.0.${host}/24 dev eth0`);
    }
  }

  /** The option of nsenter that enters the network of this host. */
  netOf(host: number): string {
    return `--net=/proc/${this.#holders[host].pid}/ns/net`;
  }

  /** Forwards a free port of 127.0.0.1 to a host, and returns it. As with Docker, callers arrive from the gateway. */
  async publish(host: number, port: number): Promise<number> {
    await aptInstall(['socat']);
    const published = await freePort();
    const listen = `TCP-LISTEN:${published},bind=127.0.0.1,fork,reuseaddr,backlog=64`;
    const forward = `SYSTEM:nsenter ${this.netOf(0)} socat - $TARGET`;
    const env = { ...process.env, TARGET: `TCP:10.78.0.${host}:${port}` };
    this.#forwarders.push(await startUntil(['socat', '-d', '-d', listen, forward], [/listening on/], { env }));
    return published;
  }

  /** The body of a page, as another host gets it. */
  fetch(url: string): Promise<string> {
    const script = 'fetch(process.argv[1]).then((answer) => answer.text()).then(console.log)';
    return run('nsenter', [this.netOf(3), process.execPath, '-e', script, url]);
  }

  create(options: ContainerOptions = {}): Container {
    const container = new Container(this, options);
    this.#containers.push(container);
    return container;
  }

  async removeContainers(): Promise<void> {
    await Promise.all(this.#containers.splice(0).map((container) => container.stop()));
    for (const place of this.places) rmSync(place, { force: true });
  }

  async down(): Promise<void> {
    await this.removeContainers();
    await Promise.all(this.#forwarders.map(({ close }) => close()));
    await Promise.all(this.#holders.map((holder) => stop(holder)));
  }
}

export class Container {
  /** Everything that the main process has printed. */
  log = '';
  readonly #engine: Engine;
  readonly #options: ContainerOptions;
  readonly #mounts = new Map<string, string>();
  #main: ChildProcess | undefined;

  constructor(engine: Engine, options: ContainerOptions) {
    this.#engine = engine;
    this.#options = options;
    const directory = scratch();
    const names = `127.0.0.1 localhost\n${hosts.map((host) => `10.78.0.${host} zoo${host}\n`).join('')}`;
    for (const path of [...Object.keys(engine.config.Volumes), ...(options.volumes ?? [])]) {
      this.#mounts.set(path, join(directory, String(this.#mounts.size)));
      // A new volume gets the owner and the mode of its directory in the image.
      const { uid, gid, mode } = statSync(join(engine.root, path));
      mkdirSync(this.outside(path));
      chownSync(this.outside(path), uid, gid);
      chmodSync(this.outside(path), mode);
    }
    for (const [path, content] of Object.entries({ '/etc/hosts': names, ...options.files })) {
      this.#mounts.set(path, join(directory, String(this.#mounts.size)));
      writeFileSync(this.outside(path), content);
      chmodSync(this.outside(path), 0o644);
      // The mount point is an empty file, which must be removed before a container without that mount starts.
      const place = join(engine.root, path);
      mkdirSync(dirname(place), { recursive: true });
      if (!existsSync(place)) writeFileSync(place, '');
      engine.places.add(place);
    }
  }

  /** The host path of a volume. */
  outside(path: string): string {
    return this.#mounts.get(path)!;
  }

  #spawn(command: readonly string[], more: Readonly<Record<string, string>> = {}) {
    const { root, config } = this.#engine;
    const { host = 1, env, user = config.User } = this.#options;
    return start('nsenter', [
      ...[this.#engine.netOf(host), 'unshare', '--mount', '--pid', '--fork', '--kill-child'],
      ...['sh', asset('tests/packaging/one-file/container.sh'), root, ...user.split(':'), config.WorkingDir],
      ...[...this.#mounts].map(([inside, outside]) => `${outside}:${inside}`),
      ...['--', ...config.Env, ...Object.entries({ ...env, ...more }).map(([name, value]) => `${name}=${value}`)],
      ...['--', ...command],
    ]);
  }

  /** Starts the entry point. */
  start(): this {
    const { Entrypoint, Cmd } = this.#engine.config;
    const main = (this.#main = this.#spawn([...Entrypoint, ...(this.#options.args ?? Cmd)]));
    for (const stream of [main.stdout, main.stderr]) stream.on('data', (text: Buffer) => (this.log += String(text)));
    return this;
  }

  /** Runs another command with the same volumes, variables and network. */
  async exec(command: readonly string[], env?: Readonly<Record<string, string>>): Promise<Ran> {
    const child = this.#spawn(command, env);
    let output = '';
    child.stdin.end();
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text: Buffer) => (output += String(text)));
    const timer = setTimeout(() => void stop(child, 'SIGKILL'), 180_000);
    const [code] = await ended(child);
    clearTimeout(timer);
    return { code, output };
  }

  /** Runs `corral`, and throws with the log of the server if that fails. */
  async corral(...args: readonly string[]): Promise<string> {
    const { code, output } = await this.exec(['corral', ...args]);
    if (code !== 0) throw new Error(`corral ${args.join(' ')}: ${output}\n${this.log.slice(-1500)}`);
    return output;
  }

  /** Sends the image's signal, and resolves to the exit code. */
  async stop(): Promise<number | null | undefined> {
    if (this.#main !== undefined) await stop(this.#main, this.#engine.config.StopSignal);
    return this.#main?.exitCode;
  }
}
