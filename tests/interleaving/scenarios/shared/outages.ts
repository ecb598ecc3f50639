// An outage meets a client with a short call timeout and little or no offline queue. These limits end the calls that
// wait, and never the background work.

import { json, ZkError } from '@corral/client';
import type { Client } from '@corral/client';
import {
  group,
  openConfig,
  openConfigSet,
  persistentNode,
  persistentTtlNode,
  services,
  treeCache,
} from '@corral/recipes';
import { promptly } from '../../contracts/promptness.ts';
import { Network } from '../../run/network.ts';
import type { Race, Script } from '../../run/race.ts';
import { sessionTimeout } from '../../run/run.ts';
import type { Run } from '../../run/run.ts';
import { reconnectMs } from './views.ts';

const callTimeout = 2000;
/** The client's scope hides the prefix /r. */
const path = '/mail/i1';
const serverPath = `/r${path}`;
const codec = json<{ readonly port: number }>();
const dataOf = (port: number): string => JSON.stringify({ name: 'mail', id: 'i1', port });
const portOf = (data: string | null | undefined): unknown =>
  data ? (JSON.parse(data) as { port: number }).port : null;
const codeOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => 'done',
    (error: unknown) => (ZkError.is(error) ? error.code : error),
  );

/** Returns a scope of a new client, and its network. */
async function connectImpatient(run: Run): Promise<{ zk: Client; network: Network }> {
  const network = new Network(run.servers.clientOptions.transport!, run.clock);
  const offlineQueue = run.pick(false, { bytes: 1 }, {});
  const zk = run.servers.createClient({ sessionTimeout, callTimeout, offlineQueue, transport: network });
  await zk.connect();
  await zk.sync();
  return { zk: zk.scope('/r'), network };
}

interface Opened extends AsyncDisposable {
  port(): unknown;
}

/** `open` reads the port of the instance at `path`. */
const ofView = (open: (zk: Client) => Promise<Opened>, waitsForNode = false): Script =>
  async function viewOutlastsOutage(race) {
    const { run } = race;
    const { zk, network } = await connectImpatient(run);
    await using _ = zk;
    if (waitsForNode) await checkWait(race, network, () => open(zk));
    await zk.connect();
    await run.write(serverPath, dataOf(1));
    await zk.sync();
    await using view = await open(zk);
    await promptly(run, () => view.port() === 1, 'a view catches up');
    // The connection breaks while the view reads.
    await run.operator.set(serverPath, dataOf(1));
    await race.wait(run.pick(0, 2, 4, 6, 50));
    const outageMs = run.pick(2 * callTimeout, 2 * sessionTimeout);
    network.drop(outageMs);
    await race.wait(5);
    await run.write(serverPath, dataOf(2));
    await race.wait(outageMs - 100);
    race.expect(view.port() === 1, 'a view keeps its last state during an outage');
    await promptly(run, () => view.port() === 2, 'a view outlasts the limits of its client', reconnectMs);
  };

/** A call that waits for another process ends only when an outage has lasted for the call timeout. */
async function checkWait(race: Race, network: Network, call: () => Promise<unknown>): Promise<void> {
  let end: unknown;
  void codeOf(call()).then((code) => (end = code));
  await race.wait(100);
  network.drop(200);
  await race.wait(2 * callTimeout);
  race.expect(end === undefined, 'a wait outlasts a short outage');
  network.drop(callTimeout + 500);
  await race.wait(callTimeout + 100);
  race.expect(end === 'OperationTimeout', 'a wait ends when an outage has lasted for the call timeout');
}

interface Kept {
  set(port: number): Promise<void>;
  close(): Promise<void>;
}

/** `open` keeps a node at `path`, with the port 1. */
const ofKept = (open: (zk: Client) => Promise<Kept>, kind?: 'waits for its name' | 'has a TTL'): Script =>
  async function nodeOutlastsOutage(race) {
    const { run } = race;
    const { zk, network } = await connectImpatient(run);
    await using _ = zk;
    if (kind === 'waits for its name') {
      await run.operator.create(serverPath, '', { parents: 'persistent' });
      await checkWait(race, network, () => open(zk));
      await run.operator.delete(serverPath);
      await zk.connect();
      await race.wait(100);
      race.expect(run.stored(serverPath) === undefined, 'a call that has timed out leaves no node');
    }
    const kept = await open(zk);
    await race.wait(50);
    const outageMs = run.pick(2 * callTimeout, 2 * sessionTimeout);
    network.drop(outageMs);
    race.expect((await codeOf(kept.set(2))) === 'OperationTimeout', 'a set ends with the call timeout');
    const hasLatest = (): boolean => portOf(run.stored(serverPath)) === 2;
    await promptly(run, hasLatest, 'a kept node outlasts the limits of its client', outageMs + reconnectMs);
    await race.wait(run.pick(0, 1100));
    network.drop(2 * callTimeout);
    const dueAt = run.clock.now() + callTimeout + 1;
    race.expect(
      (await codeOf(kept.close())) === 'done' && run.clock.now() <= dueAt,
      'closing resolves during an outage',
    );
    if (kind === 'has a TTL') return;
    const isGone = (): boolean => run.stored(serverPath) === undefined;
    await promptly(run, isGone, 'a node that is closed during an outage goes after it', reconnectMs);
  };

const withPort = (view: AsyncDisposable, port: () => unknown): Opened => ({
  port,
  [Symbol.asyncDispose]: async () => await view[Symbol.asyncDispose](),
});

async function keptOf(node: {
  ready: Promise<void>;
  set(data: string): Promise<void>;
  close(): Promise<void>;
}): Promise<Kept> {
  await node.ready;
  return { set: (port) => node.set(dataOf(port)), close: () => node.close() };
}

export const outages = {
  openConfig: ofView(async (zk) => {
    const config = await openConfig(zk, path, codec);
    return withPort(config, () => config.value.port);
  }, true),

  openConfigSet: ofView(async (zk) => {
    const set = await openConfigSet(zk, { only: { path, codec } });
    return withPort(set, () => set.values.only.port);
  }, true),

  treeCache: ofView(async (zk) => {
    const cache = treeCache(zk, '/mail');
    await cache.ready;
    return withPort(cache, () => portOf(Buffer.from(cache.get(path)?.data ?? []).toString()));
  }),

  serviceView: ofView(async (zk) => {
    const view = services(zk, '/').of('mail');
    await view.ready;
    let picked: unknown;
    // A pick must not need the servers either.
    const pick = (): void =>
      void view.pick().then(
        (instance) => (picked = instance?.port),
        (error: unknown) => (picked = error),
      );
    zk.on('reconnecting', () => ((picked = undefined), pick()));
    return withPort(view, () => (zk.state === 'connected' ? view.instances()[0]?.port : picked));
  }),

  groupLoop: ofView(async (zk) => {
    const stop = new AbortController();
    let port: unknown;
    const follow = async (): Promise<void> => {
      for await (const { members } of group(zk, '/mail', { codec }).changes({ signal: stop.signal }))
        port = members[0]?.data?.port;
    };
    const ended = follow().catch((error: unknown) => void (port = error));
    return { port: () => port, [Symbol.asyncDispose]: () => (stop.abort(), ended) };
  }),

  persistentNode: ofKept((zk) => keptOf(persistentNode(zk, path, dataOf(1)))),

  persistentTtlNode: ofKept((zk) => keptOf(persistentTtlNode(zk, path, dataOf(1), { ttl: 5000 })), 'has a TTL'),

  membership: ofKept(async (zk) => keptOf(await group(zk, '/mail').join('i1', { port: 1 })), 'waits for its name'),

  registration: ofKept(async (zk) => {
    const registration = await services(zk, '/').register({ name: 'mail', id: 'i1', port: 1 });
    return { set: (port) => registration.update({ port }), close: () => registration.close() };
  }, 'waits for its name'),
};
