// One generated installation on disk, used only through its scripts and ports.

import type { ChildProcess } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { freePorts } from '../../harness/ports.ts';
import { run, start, stop } from '../../harness/process.ts';
import { until } from '../../harness/wait.ts';
import { Wire, body, fourLetter, op } from '../../harness/wire/wire.ts';
import { probeClientsFor, visit } from '../configurations/probe-clients.ts';
import { identitiesIn, javaEnv, linkScripts, replaceScripts, unpackApache } from './archive.ts';
import { common, layouts, places, superDigest } from './generate.ts';
import type { Part, Plan } from './generate.ts';

const [ephemeralSequential, sequentialWithTtl] = [3, 6];
const write = (bytes: number) => (wire: Wire) =>
  wire.call(op.create, body.create('/large', Buffer.alloc(bytes), ephemeralSequential));

const actions: Readonly<Record<string, (wire: Wire) => Promise<unknown>>> = {
  large: write(2_000_000),
  tooLarge: write(3_100_000),
  ttl: (wire) => wire.call(op.createTtl, body.createTtl('/ttl', null, sequentialWithTtl, 600_000)),
  async superUser(wire) {
    const acl = [{ perms: 31, scheme: 'digest', id: 'other:AAAA' }];
    const path = (await wire.call(op.create, body.create('/locked', null, ephemeralSequential, acl))).text()!;
    await wire.request(op.auth, body.auth('digest', 'bob:secret'), -4);
    await wire.call(op.getData, body.pathWatch(path));
  },
};

export class Site {
  readonly root = realpathSync(mkdtempSync(join(tmpdir(), 'corral-installation-')));
  readonly prefix = join(this.root, 'zk');
  readonly #plan: Plan;
  readonly #layout: (typeof layouts)[string];
  readonly #env: Record<string, string> = { ...javaEnv };
  #port = 0;
  #caller = 'env';
  #foreground: ChildProcess | undefined;

  constructor(plan: Plan) {
    this.#plan = plan;
    this.#layout = layouts[plan.layout];
  }

  async write(): Promise<void> {
    await unpackApache(this.prefix);
    const { cfg = '<conf>/zoo.cfg', dataDir = '<root>/data' } = this.#layout;
    const fill = this.#fill.bind(this);
    const place = places[this.#plan.place];
    [this.#port] = await freePorts(1);
    const settings =
      `dataDir=${dataDir} clientPort=${this.#port} clientPortAddress=127.0.0.1 tickTime=7000 maxClientCnxns=33
      admin.enableServer=false preAllocSize=64 4lw.commands.whitelist=conf,srvr
      authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider`.replace(/\s+/g, '\n');
    const parts: Part[] = [
      { files: { ...common.files, [cfg]: settings } },
      place,
      { env: place.firstEnv ?? {} },
      this.#layout,
    ];
    for (const { files = {}, env = {}, prepare } of parts) {
      for (const [name, text] of Object.entries(files)) {
        const file = resolve(this.root, fill(name));
        mkdirSync(dirname(file), { recursive: true });
        appendFileSync(file, `${fill(text)}\n`);
      }
      for (const [name, value] of Object.entries(env)) this.#env[name] = fill(value);
      if (prepare !== undefined) await run('sh', ['-c', fill(prepare)], { cwd: this.root });
    }
  }

  #fill(text: string): string {
    return text
      .replaceAll('<flags>', this.#plan.flags)
      .replaceAll('<conf>', `<root>/${this.#layout.conf ?? 'zk/conf'}`)
      .replaceAll('<root>', this.root);
  }

  replaceScripts(): void {
    (this.#plan.replacement === 'link' ? linkScripts : replaceScripts)(this.prefix);
    this.#caller = this.#plan.caller;
    for (const name of Object.keys(places[this.#plan.place].firstEnv ?? {})) this.#env[name] = '';
  }

  /** Adds the lines that a refusal asks for. */
  follow(refusal: string): void {
    for (const [, target, line] of refusal.matchAll(/add to (.*?): (.*)/gi)) {
      const [name, dir] = target.split(' in ');
      const file = target.includes(' in ') ? resolve(dir, name) : (this.#layout.cfg ?? '<conf>/zoo.cfg');
      appendFileSync(resolve(this.root, this.#fill(file)), `${line.replace('VALUE', superDigest)}\n`);
    }
  }

  #command(name: string, ...args: string[]): [string, string[]] {
    const { bin = 'zk/bin/', before = [], after = [] } = this.#layout;
    return [this.#caller, [this.#fill(bin) + name, ...before, ...args, ...(name === 'zkServer.sh' ? after : [])]];
  }

  zkServer(verb: string): Promise<string> {
    return run(...this.#command('zkServer.sh', verb), { cwd: this.root, env: this.#env, allowFailure: true });
  }

  /** Ends the previous server. In the background, that is the job of the script. Throws with its output on failure. */
  async start(): Promise<void> {
    let output = '';
    if (this.#plan.verb === 'start') {
      output = await this.zkServer((await this.serves()) ? 'restart' : 'start');
      if (!output.includes('STARTED')) throw new Error(output);
    } else {
      if (this.#foreground) await stop(this.#foreground);
      const child = start(...this.#command('zkServer.sh', 'start-foreground'), {
        cwd: this.root,
        env: { ...process.env, ...this.#env },
      });
      for (const stream of [child.stdout, child.stderr])
        stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
      this.#foreground = child;
    }
    await until(async () => this.#foreground?.stderr?.closed === true || (await this.serves()));
    if (!(await this.serves())) throw new Error(output);
  }

  #word(word: string): Promise<string> {
    return fourLetter(this.#port, word, 60_000).catch(() => '');
  }

  async serves(): Promise<boolean> {
    return (await this.#word('srvr')).includes('Mode:');
  }

  /** The pzxid of the root, which each visit of a probe client raises. */
  async rootPzxid(): Promise<number> {
    return this.#asBob(async (wire) => {
      const stat = await wire.call(op.exists, body.pathWatch('/'));
      return Array.from({ length: 17 }, () => stat.int())[16];
    });
  }

  async #asBob<T>(work: (wire: Wire) => Promise<T>): Promise<T> {
    const wire = await Wire.open(this.#port, { openMs: 60_000 });
    try {
      if (!places[this.#plan.place].isLost) await probeClientsFor('login.config', this.root).bob.logIn!(wire);
      return await work(wire);
    } finally {
      wire.drop();
    }
  }

  /** The limits, and the access of each probe client and of the installation's shell. */
  async observe(): Promise<Record<string, string>> {
    const seen: Record<string, string> = {};
    for (const [name, client] of Object.entries(probeClientsFor('login.config', this.root)))
      seen[name] = await visit(this.#port, client);
    seen.limits = (await this.#word('conf'))
      .match(/^(\w*[cC]lientPort|tickTime|maxClientCnxns|\w+Timeout)=.*/gm)!
      .join();
    for (const [name, action] of Object.entries(actions))
      seen[name] = await this.#asBob(action).then(
        () => 'accepted',
        () => 'refused',
      );
    const shell = this.#command('zkCli.sh', '-server', `127.0.0.1:${this.#port}`, 'whoami');
    seen.shell = identitiesIn(await run(...shell, { cwd: this.root, env: this.#env, allowFailure: true }));
    return seen;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#foreground) await stop(this.#foreground, 'SIGKILL');
    const pidFiles = ['data', 'relative'].map((dir) => `${dir}/zookeeper_server.pid`).concat('zk/run/pid');
    for (const file of pidFiles.map((name) => join(this.root, name)).filter(existsSync)) {
      const pid = Number(readFileSync(file, 'utf8'));
      const cwd = `/proc/${pid}/cwd`;
      if (existsSync(cwd) && realpathSync(cwd).startsWith(this.root)) process.kill(pid, 'SIGKILL');
    }
    rmSync(this.root, { recursive: true, force: true, maxRetries: 3 });
  }
}
