// Corral's side of the recipes across languages: the same protocol as Partner.java and partner.py. Recipes whose name begins
// with `kazoo` use kazoo's names.

import { createInterface } from 'node:readline';
import { connect } from '@corral/client';
import {
  barrier,
  counter,
  election,
  group,
  lock,
  persistentTtlNode,
  rwLock,
  semaphore,
  services,
} from '@corral/recipes';
import type {
  CounterFormat,
  HeldLock,
  Hold,
  NodeNames,
  Registration,
  ServiceInstance,
  ServiceView,
  Term,
} from '@corral/recipes';
import { Ledger, permits } from './ledger.ts';

const [hosts, sessionTimeout] = process.argv.slice(2);
const zk = await connect(hosts, { sessionTimeout: Number(sessionTimeout) });
/** Holds by path. */
const held = new Map<string, Hold | Term>();
/** Things to close: members of a group and nodes that are kept by their path, instances by path and id. */
const open = new Map<string, { close(): Promise<void> }>();
const registrations = new Map<string, Registration<unknown>>();
const views = new Map<string, ServiceView<unknown>>();

/** Requests have the fields that their verb needs. */
interface Request {
  readonly recipe: string;
  readonly path: string;
  readonly rounds: number;
  readonly ledger: string;
  readonly times: number;
  readonly name: string;
  readonly names?: NodeNames;
  readonly data: string;
  readonly ttl: number;
  readonly service: string;
  readonly port: number;
  readonly payload: unknown;
  readonly enabled?: boolean;
}

const recipes: Readonly<Record<string, (path: string) => Promise<Hold | Term>>> = {
  lock: (path) => lock(zk, path).acquire(),
  election: (path) => election(zk, path, { id: 'corral' }).campaign(),
  reader: (path) => rwLock(zk, path).acquireRead(),
  writer: (path) => rwLock(zk, path).acquireWrite(),
  semaphore: (path) => semaphore(zk, path, { permits }).acquire(),
  'kazoo lock': (path) => lock(zk, path, { names: 'kazoo' }).acquire(),
  'kazoo election': (path) => election(zk, path, { names: 'kazoo', id: 'corral' }).campaign(),
  'kazoo reader': (path) => rwLock(zk, path, { names: 'kazoo' }).acquireRead(),
  'kazoo writer': (path) => rwLock(zk, path, { names: 'kazoo' }).acquireWrite(),
};

const tokenOf = (hold: Hold | Term) => Number(hold.token);
const giveBack = (hold: Hold | Term) => ('resign' in hold ? hold.resign() : hold.release());

const shown = ({ address, port, payload, enabled = true, registeredAt }: ServiceInstance) => {
  const isNew = Date.now() - registeredAt.getTime() < 60_000;
  return [`${String(address)}:${String(port)}`, payload, enabled, isNew];
};

const verbs: Readonly<Record<string, (request: Request) => unknown>> = {
  async contend({ recipe, path, rounds, ledger }) {
    const proof = new Ledger(ledger);
    for (let round = 0; round < rounds; round++) {
      const hold = await recipes[recipe](path);
      try {
        await proof.enter(recipe, 'corral', tokenOf(hold));
      } finally {
        await giveBack(hold);
      }
    }
  },
  async take({ recipe, path }) {
    const hold = await recipes[recipe](path);
    held.set(path, hold);
    return { node: 'path' in hold ? hold.path : '', czxid: tokenOf(hold) };
  },
  async give({ path }) {
    await giveBack(held.get(path)!);
    held.delete(path);
  },
  /** Returns when another client has requested revocation. */
  async revoked({ path }) {
    const { revokeRequested } = held.get(path) as HeldLock;
    if (!revokeRequested.aborted) await new Promise((resolve) => revokeRequested.addEventListener('abort', resolve));
  },
  async revoke({ path }) {
    if (!(await lock(zk, path).requestRevoke())) throw new Error('the lock is free');
  },
  async count({ recipe, path, times }) {
    const number = counter(zk, path, { format: recipe as CounterFormat });
    for (let done = 0; done < times; done++) await number.add(1n);
    return Number(await number.value());
  },
  async join({ path, name, names }) {
    open.set(path, await group<{ from: string }>(zk, path, { names }).join(name, { from: 'corral' }));
  },
  leave: ({ path }) => open.get(path)!.close(),
  async members({ path, names }) {
    return (await group<{ from: string }>(zk, path, { names }).members()).map(({ id, data }) => [
      id,
      data?.from ?? null,
    ]);
  },
  raise: ({ path }) => barrier(zk, path).raise(),
  lift: ({ path }) => barrier(zk, path).lift(),
  wait: ({ path }) => barrier(zk, path).wait(),
  async keep({ path, data, ttl }) {
    const node = persistentTtlNode(zk, path, data, { ttl });
    await node.ready;
    open.set(path, node);
  },
  async register({ path, service, name, port, payload }) {
    const input = { name: service, id: name, address: '127.0.0.1', port, payload };
    registrations.set(`${path} ${name}`, await services(zk, path).register(input));
  },
  update: ({ path, name, port, payload, enabled }) =>
    registrations.get(`${path} ${name}`)!.update({ port, payload, ...(enabled === undefined ? {} : { enabled }) }),
  unregister: ({ path, name }) => registrations.get(`${path} ${name}`)!.close(),
  services: ({ path }) => services(zk, path).names(),
  async instances({ path, service }) {
    const key = `${path} ${service}`;
    const view = views.get(key) ?? services(zk, path).of(service);
    views.set(key, view);
    await view.ready;
    return Object.fromEntries(view.instances().map((each) => [each.id, shown(each)]));
  },
};

async function answer({ id, verb, ...rest }: Request & { id: number; verb: string }): Promise<void> {
  try {
    const value = await verbs[verb](rest);
    console.log(JSON.stringify({ id, value }));
  } catch (error) {
    console.log(JSON.stringify({ id, error: String(error) }));
  }
}

console.log(JSON.stringify({ ready: true }));
for await (const line of createInterface({ input: process.stdin })) {
  void answer(JSON.parse(line) as Parameters<typeof answer>[0]);
}
await zk.close();
