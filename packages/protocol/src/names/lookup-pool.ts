// Decides where getaddrinfo runs. libuv runs two calls at a time and cannot cancel them, so two slow names would block all
// others. One call at a time runs in this process; while it is slow, the others run in child processes. Node's own DNS
// client (dns.resolve) is no alternative: it ignores /etc/hosts, nsswitch.conf and search domains.

import { LookupProcess, lookupProgram } from './lookup-process.ts';
import { after, builtin } from './node-runtime.ts';
import type { DnsLookup, NodeProcess } from './node-runtime.ts';
import type { NameCallback } from './resolver.ts';

const slowMs = 150;
const childrenMax = 8;
const respawnMs = 10_000;

export class LookupPool {
  readonly #node: NodeProcess;
  readonly #queue = new Map<string, NameCallback>();
  #local: 'free' | 'busy' | 'slow' = 'free';
  #children: LookupProcess[] = [];
  #maySpawn = true;
  /** The command that runs `lookupProgram`. Undefined by default in Electron and in a single executable. */
  command: readonly string[] | undefined;
  /** If true, all lookups except localhost run in child processes, so that none can delay this process's exit. */
  isIsolated: boolean;
  /** The original dns.lookup, for a program that replaces it by this resolver. */
  dnsLookup: DnsLookup | undefined;

  constructor(node: NodeProcess) {
    this.#node = node;
    const isNode = /[\\/]node(js)?[-\d]*(\.exe)?$/i.test(node.execPath) && !builtin(node, 'sea').isSea();
    this.command = isNode ? [node.execPath, '-e', lookupProgram] : undefined;
    // If libuv has only one thread, file I/O needs it, so run all name lookups in child processes.
    this.isIsolated = Number(node.env['UV_THREADPOOL_SIZE']) < 2;
  }

  /** Resolves a host name. The caller must not start concurrent lookups of one name. */
  lookup(name: string, done: NameCallback): void {
    if (this.#local === 'slow' || (this.isIsolated && name !== 'localhost')) this.#inChild(name, done);
    else if (this.#local === 'busy') this.#queue.set(name, done);
    else this.#inSlot(name, done);
  }

  /** Kills and reaps the child processes before this process exits. Their pending lookups never call back. */
  abandon(done: () => void = () => undefined): void {
    const child = this.#children.pop();
    if (child === undefined) done();
    else child.kill(() => this.abandon(done));
  }

  #inSlot(name: string, done: NameCallback): void {
    this.#local = 'busy';
    const cancel = after(this.#node, slowMs, () => this.#drain('slow'));
    this.#inProcess(name, (answer) => {
      cancel();
      this.#drain('free');
      done(answer);
    });
  }

  #drain(local: 'free' | 'slow'): void {
    this.#local = local;
    const queued = [...this.#queue];
    this.#queue.clear();
    for (const [name, done] of queued) this.lookup(name, done);
  }

  #inProcess(name: string, done: NameCallback): void {
    const lookup = this.dnsLookup ?? builtin(this.#node, 'dns').lookup;
    try {
      lookup(name, { all: true }, (error, found) =>
        done(error ? { addresses: [], error } : { addresses: found.map(({ address }) => address) }),
      );
    } catch (error) {
      done({ addresses: [], error: error as Error });
    }
  }

  #inChild(name: string, done: NameCallback): void {
    this.#children = this.#children.filter(({ hasEnded }) => !hasEnded);
    const child = this.#children.find(({ isFull }) => !isFull) ?? this.#spawn();
    if (child === undefined) this.#inProcess(name, done);
    else child.lookup(name, done);
  }

  #spawn(): LookupProcess | undefined {
    if (this.command === undefined || !this.#maySpawn || this.#children.length >= childrenMax) return undefined;
    try {
      const child = new LookupProcess(this.#node, this.command, (name, done) => {
        this.#backOff();
        this.#inProcess(name, done);
      });
      this.#children.push(child);
      return child;
    } catch {
      this.#backOff();
      return undefined;
    }
  }

  #backOff(): void {
    this.#maySpawn = false;
    after(this.#node, respawnMs, () => (this.#maySpawn = true));
  }
}
