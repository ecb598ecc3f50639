// A child process that calls getaddrinfo. Unlike a thread of libuv's pool, it can be killed in the middle of a call.

import { after, builtin } from './node-runtime.ts';
import type { Child, NodeProcess } from './node-runtime.ts';
import type { NameCallback } from './resolver.ts';

/** The program of the child. It kills itself when the parent is gone, because an exit would wait for running lookups. */
export const lookupProgram = `
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.on('message', (name) => process.getBuiltinModule('node:dns/promises')
  .lookup(name, { all: true, order: process.argv.at(-1) })
  .then(
    (found) => ({ name, addresses: found.map(({ address }) => address) }),
    (error) => ({ name, addresses: [], error: { ...error, message: error.message } }))
  .then((reply) => process.send(reply, () => {})));`;

interface Reply {
  readonly name: string;
  readonly addresses: readonly string[];
  readonly error?: { readonly message: string };
}

const lookupsMax = 32;
const idleMs = 5000;

export class LookupProcess {
  readonly #node: NodeProcess;
  readonly #child: Child;
  readonly #pending = new Map<string, NameCallback>();
  #cancelIdle: (() => void) | undefined;
  hasEnded = false;

  /** `lost` receives the unanswered lookups if the process dies. Throws where child processes are forbidden. */
  constructor(node: NodeProcess, command: readonly string[], lost: (name: string, done: NameCallback) => void) {
    this.#node = node;
    const args = [...command.slice(1), builtin(node, 'dns').getDefaultResultOrder()];
    this.#child = builtin(node, 'child_process').spawn(command[0], args, {
      // libuv uses only half of its threads for lookups. Clear NODE_OPTIONS, which could preload application code.
      env: { ...node.env, UV_THREADPOOL_SIZE: String(2 * lookupsMax), NODE_OPTIONS: undefined },
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      detached: true,
      windowsHide: true,
    });
    this.#child.on('message', (reply: Reply) => this.#received(reply));
    for (const event of ['error', 'exit'])
      this.#child.on(event, () => {
        const unanswered = [...this.#pending];
        this.kill();
        for (const [name, done] of unanswered) lost(name, done);
      });
  }

  get isFull(): boolean {
    return this.#pending.size >= lookupsMax;
  }

  lookup(name: string, done: NameCallback): void {
    this.#cancelIdle?.();
    this.#pending.set(name, done);
    this.#child.ref();
    this.#child.send?.(name);
  }

  #received({ name, addresses, error }: Reply): void {
    const done = this.#pending.get(name);
    this.#pending.delete(name);
    if (this.#pending.size === 0) {
      this.#child.unref();
      this.#child.channel?.unref();
      this.#cancelIdle = after(this.#node, idleMs, () => this.kill());
    }
    done?.({ addresses, error: error && Object.assign(new Error(error.message), error) });
  }

  /** Kills the child process. Its pending lookups never call back. */
  kill(reaped: () => void = () => undefined): void {
    if (this.hasEnded) return reaped();
    this.hasEnded = true;
    this.#pending.clear();
    // Without a pid, the signal would go to our own process group.
    if (this.#child.pid === undefined) return reaped();
    // Stay alive until the child is reaped: process 1 of a container may never reap an orphan.
    this.#child.ref();
    this.#child.on('exit', () => reaped());
    this.#child.kill('SIGKILL');
  }
}
