// One configuration on disk, for Apache or Corral, and the processes that run on it.

import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { corral } from '../../harness/places.ts';
import { freePort } from '../../harness/ports.ts';
import { run } from '../../harness/process.ts';
import { Server } from '../../harness/server.ts';
import type { Command } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';
import { withFiles } from './files.ts';
import type { Configuration } from './generate.ts';
import { visit, probeClientsFor } from './probe-clients.ts';

/** The result of each probe client. Null if the servers exit or form no ensemble. */
export type Verdicts = Readonly<Record<string, string>> | null;

const cfgOf = ({ dir }: Server): string => join(dir, 'zoo.cfg');

export class Installation {
  readonly #configuration: Configuration;
  readonly #files: string;
  readonly #servers: Server[] = [];
  readonly #ports = new Map<string, number>();
  #jvmFlags: string[];

  private constructor(configuration: Configuration, files: string) {
    this.#configuration = configuration;
    this.#files = files;
    const archive = join(files, 'classes.jsa');
    this.#jvmFlags = existsSync(archive) ? [`-XX:SharedArchiveFile=${archive}`] : [];
  }

  /** `files` is the directory of the key stores. */
  static async of(kind: string, configuration: Configuration, files: string): Promise<Installation> {
    const made = new Installation(configuration, files);
    for (let sid = 1; sid <= configuration.servers; sid++) await made.#add(kind, sid);
    return made;
  }

  /** Archives the classes that Apache loads for this configuration, which makes its later starts cheaper. */
  static async warmUp(configuration: Configuration, files: string): Promise<void> {
    await using made = await Installation.of('apache', configuration, files);
    made.#jvmFlags = [`-XX:ArchiveClassesAtExit=${join(files, 'classes.jsa')}`];
    await made.verdicts(180_000);
    await made.#servers[0].stop();
  }

  async #add(kind: string, sid: number): Promise<void> {
    const flags = await this.#filled(this.#configuration.properties.join(' '), sid);
    const wrap = ([program, args]: Command): Command =>
      kind === 'corral'
        ? ['env', [`JVMFLAGS=${flags}`, program, ...args]]
        : [program, [...this.#jvmFlags, ...flags.split(' ').filter(Boolean), ...args]];
    const server = await Server.prepare({ kind, wrap });
    server.settings = {};
    this.#servers.push(server);
    writeFileSync(cfgOf(server), `dataDir=${server.dataDir}\n${await this.#filled(this.#configuration.cfg, sid)}`);
    writeFileSync(join(server.dataDir, 'myid'), `${sid}\n`);
    server.isNew();
    server.port = await this.#port(`client${sid}`);
  }

  async #port(name: string): Promise<number> {
    if (!this.#ports.has(name)) this.#ports.set(name, await freePort());
    return this.#ports.get(name)!;
  }

  async #filled(template: string, sid: number): Promise<string> {
    let text = template.replace(/<(\d)>/g, '<quorum$1>:<election$1>').replace(/<([a-z]+)>/g, `<$1${sid}>`);
    for (const [mark, name] of text.matchAll(/<(\w+)>/g)) text = text.replace(mark, `${await this.#port(name)}`);
    return withFiles(text, this.#files);
  }

  /** Starts the servers, and connects every probe client to the first. */
  async verdicts(timeoutMs: number): Promise<Verdicts> {
    const { cfg, properties } = this.#configuration;
    const probeClients = Object.entries(probeClientsFor(cfg + properties.join(), this.#files));
    for (const server of this.#servers) await server.launch(cfgOf(server));
    const hasExited = (): boolean => this.#servers.some(({ running }) => !running);
    const isSettled = await until(async () => hasExited() || (await this.#serves()), {
      timeoutMs,
      intervalMs: 200,
    }).catch(() => false);
    if (!isSettled) return null;
    const verdicts: Record<string, string> = {};
    for (const [name, probeClient] of probeClients)
      verdicts[name] = await visit(await this.#port(`${probeClient.port}1`), probeClient);
    return hasExited() || Object.values(verdicts).every((verdict) => verdict === 'refused') ? null : verdicts;
  }

  async #serves(): Promise<boolean> {
    const [first] = this.#servers;
    // A TLS port may refuse every client. The servers log these words once both ports are open.
    if (this.#configuration.servers === 1 && !this.#configuration.cfg.includes('standaloneEnabled'))
      return /Using checkIntervalMs|"config":/.test(first.logText());
    return (await Promise.all(this.#servers.map((server) => server.mode()))).every(Boolean);
  }

  /** Runs `corral` with the properties of the first server, and its zoo.cfg as the last argument. */
  async command(words: string): Promise<string> {
    const [first] = this.#servers;
    const env = {
      JVMFLAGS: await this.#filled(this.#configuration.properties.join(' '), 1),
      CORRAL_SERVER: first.connectString,
    };
    return run(process.execPath, [corral, ...words.split(' '), cfgOf(first)], {
      cwd: first.dir,
      env,
      allowFailure: true,
    });
  }

  get log(): string {
    return this.#servers.map((server) => server.logTail()).join('\n');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.#servers) await server.close();
  }
}
