// The clients that are compared, behind one small interface: `open(address)` gives `get`, `set`, `create` and `close`.

import { createRequire } from 'node:module';
import { join } from 'node:path';

const data = Buffer.alloc(128, 'x');

/** Results are ignored; only completion is timed. */
export interface Compared {
  get(path: string): Promise<unknown>;
  set(path: string): Promise<unknown>;
  create(path: string): Promise<unknown>;
  close(): Promise<unknown>;
}

/** Of the other clients. */
export const versions: Readonly<Record<string, string>> = { 'node-zookeeper-client': '1.1.3', zookeeper: '7.3.0' };

export const operationNames = ['get', 'set', 'create'] as const;
export type Operation = (typeof operationNames)[number];

/** Creates a node for this process, and returns the calls that work on it. */
export async function operationsOf(client: Compared): Promise<Record<Operation, () => Promise<unknown>>> {
  const base = `/bench-${process.pid}`;
  await client.create(base);
  let made = 0;
  return { get: () => client.get(base), set: () => client.set(base), create: () => client.create(`${base}/${made++}`) };
}

type Done = (error: Error | null) => void;

/** The parts of the library `node-zookeeper-client` that are used. */
interface Callbacks {
  createClient(address: string): {
    once(event: 'connected', listener: () => void): void;
    connect(): void;
    close(): void;
    getData(path: string, done: Done): void;
    setData(path: string, data: Buffer, version: number, done: Done): void;
    create(path: string, data: Buffer, done: Done): void;
  };
}

/** The parts of the native library that are used. */
interface Native {
  new (): {
    once(event: 'connect', listener: () => void): void;
    init(options: object): void;
    close(): void;
    get(path: string, watch: boolean): Promise<unknown>;
    set(path: string, data: Buffer, version: number): Promise<unknown>;
    create(path: string, data: Buffer, flags: number): Promise<unknown>;
  };
  readonly constants: Readonly<Record<string, number>>;
}

/** By package name; `home` is the directory where the package is installed. */
export const clients: Readonly<Record<string, (address: string, home: string) => Promise<Compared>>> = {
  async corral(address) {
    const { connect } = await import('@corral/client');
    const client = await connect(address);
    return {
      get: (path) => client.get(path),
      set: (path) => client.set(path, data),
      create: (path) => client.create(path, data),
      close: () => client.close(),
    };
  },

  async 'node-zookeeper-client'(address, home) {
    const zookeeper = createRequire(join(home, 'package.json'))('node-zookeeper-client') as Callbacks;
    const client = zookeeper.createClient(address);
    const connected = new Promise<void>((resolve) => client.once('connected', resolve));
    client.connect();
    await connected;
    const promised = (start: (done: Done) => void) =>
      new Promise<void>((resolve, reject) => start((error) => (error ? reject(error) : resolve())));
    return {
      get: (path) => promised((done) => client.getData(path, done)),
      set: (path) => promised((done) => client.setData(path, data, -1, done)),
      create: (path) => promised((done) => client.create(path, data, done)),
      close: async () => client.close(),
    };
  },

  /** Bindings to the C client. */
  async zookeeper(address, home) {
    const ZooKeeper = createRequire(join(home, 'package.json'))('zookeeper') as Native;
    const client = new ZooKeeper();
    const connected = new Promise<void>((resolve) => client.once('connect', resolve));
    client.init({ connect: address, timeout: 10_000, debug_level: ZooKeeper.constants.ZOO_LOG_LEVEL_ERROR });
    await connected;
    return {
      get: (path) => client.get(path, false),
      set: (path) => client.set(path, data, -1),
      create: (path) => client.create(path, data, 0),
      close: async () => client.close(),
    };
  },
};
