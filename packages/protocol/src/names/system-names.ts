// The resolver of a Node process, with the interface that sockets need.

import { LookupPool } from './lookup-pool.ts';
import { after, builtin } from './node-runtime.ts';
import type { LookupAddress, NodeProcess } from './node-runtime.ts';
import { NameResolver } from './resolver.ts';
import type { NameAnswer, NameCallback } from './resolver.ts';

interface LookupOptions {
  readonly all?: boolean | undefined;
  readonly family?: number | string | undefined;
}

type LookupCallback = (error: Error | null, address: string | LookupAddress[], family?: number) => void;

export class SystemNames {
  readonly #node: NodeProcess;
  readonly pool: LookupPool;
  readonly resolver: NameResolver;

  constructor(node: NodeProcess) {
    this.#node = node;
    this.pool = new LookupPool(node);
    this.resolver = new NameResolver({
      lookup: (name, done) => this.pool.lookup(name, done),
      after: (ms, task) => after(node, ms, task),
    });
  }

  /** Takes a name or an IP address. Fails if there is neither a current nor a last known address. */
  resolve(host: string, done: NameCallback, failed: (error: Error) => void): void {
    if (builtin(this.#node, 'net').isIP(host) !== 0) return done({ addresses: [host] });
    this.resolver.resolve(host, (answer) =>
      answer.error !== undefined && answer.addresses.length === 0 ? failed(answer.error) : done(answer),
    );
  }

  /** A replacement for dns.lookup, to pass as the `lookup` option of net, tls and http. */
  readonly lookup = (host: string, { all, family: wanted }: LookupOptions, done: LookupCallback): void => {
    const answered = ({ addresses }: NameAnswer): void => {
      const found = addresses
        .map((address) => ({ address, family: address.includes(':') ? 6 : 4 }))
        .filter(({ family }) => [undefined, 0, family, `IPv${family}`].includes(wanted));
      if (found.length === 0) done(new Error(`${host} has no address of family ${wanted}`), []);
      else if (all === true) done(null, found);
      else done(null, found[0].address, found[0].family);
    };
    // Sockets expect the lookup callback to be called asynchronously.
    builtin(this.#node, 'timers').setImmediate(() => this.resolve(host, answered, (error) => done(error, [])));
  };
}

let shared: SystemNames | undefined;

/** The one resolver of this thread: `systemNames(process)`. */
export const systemNames = (node: NodeProcess): SystemNames => (shared ??= new SystemNames(node));
