// Ports that a reconfiguration moves while the server runs.

import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { ClientListener, MainSockets } from '@corral/member';
import { parseEnsembleConfig } from '@corral/protocol';
import { MemberPorts } from '../../../../packages/member/src/host/member-ports.ts';
import { PeerAllowlist } from '../../../../packages/member/src/net/peer-allowlist.ts';
import { freePort, freePorts } from '../../../harness/ports.ts';
import { listenOnPort } from '../../../harness/scoped.ts';
import { until } from '../../../harness/wait.ts';
import { mockLookup } from './mock-lookup.ts';

const host = '127.0.0.1';
const opened: { close(): unknown }[] = [];
afterEach(() => {
  for (const one of opened.splice(0)) one.close();
});

async function taken(): Promise<{ server: Server; port: number }> {
  const server = createServer();
  return { server, port: await listenOnPort(server) };
}

async function connected(port: number): Promise<Socket> {
  const socket = connect(port, host);
  opened.push({ close: () => socket.destroy() });
  await once(socket, 'connect');
  return socket;
}

const isOpen = async (port: number): Promise<boolean> =>
  connected(port).then(
    () => true,
    () => false,
  );

const nothing = (): void => undefined;

function clientListener(port = 0): ClientListener {
  const listener = new ClientListener(
    {
      host,
      port,
      backlog: -1,
      perAddressMax: 0,
      totalMax: 0,
      keepAlive: false,
      sockets: new MainSockets(undefined),
      handshakes: { max: 0, timeoutMs: 1, failed: nothing },
    },
    {
      opened: nothing,
      received: nothing,
      drained: nothing,
      answered: nothing,
      closed: nothing,
      refused: nothing,
      word: () => false,
    },
  );
  opened.push({ close: () => (listener.stopAccepting(), listener.destroyAll()) });
  return listener;
}

test('the client port moves, and the clients that are connected stay', async () => {
  const listener = clientListener();
  const before = await listener.listen();
  const client = await connected(before);
  const port = await listener.moveTo(host, await freePort());
  expect([await isOpen(before), await isOpen(port)]).toEqual([false, true]);
  expect([client.destroyed, listener.connections.size >= 1]).toEqual([false, true]);
});

test('a client port that is taken leaves the old one open', async () => {
  const listener = clientListener();
  const before = await listener.listen();
  const { port } = await taken();
  await expect(listener.moveTo(host, port)).rejects.toThrow(/EADDRINUSE/);
  expect(await isOpen(before)).toBe(true);
});

const line = (sid: number, at: string, [quorum, election, client]: readonly number[]): string =>
  `server.${sid}=${at}:${quorum}:${election};${at}:${client}\n`;

async function member(sid: number, text: string) {
  const config = parseEnsembleConfig(text);
  const clients = clientListener(config.members.get(sid)!.client!.port);
  const errors: string[] = [];
  const accepted: string[] = [];
  const limits = { electionTimeoutMs: 60_000, quorumTimeoutMs: 60_000, bindTries: 1, nameTries: 1 };
  const ports = new MemberPorts(
    {
      ensemble: { sid, config } as never,
      network: { ...limits, keepAlive: false, held: new Map(), known: new PeerAllowlist('any') },
      listenOnAll: false,
      dynamicConfig: undefined,
      moveClients: async ({ client }, options) => void (await clients.moveTo(client!.host, client!.port, options)),
    },
    { info: nothing, warn: nothing, error: ({ error }: { error: string }) => errors.push(error) } as never,
    (input) => {
      if (input.kind === 'peerOpened') accepted.push(input.dial === undefined ? input.port : 'dialled');
    },
  );
  opened.push(ports);
  await Promise.all([ports.listen(), clients.listen()]);
  const servesAt = async ([quorum, election, client]: readonly number[]): Promise<void> => {
    for (const [kind, port] of Object.entries({ quorum, election })) {
      accepted.length = 0;
      await until(async () => (await isOpen(port)) && accepted.includes(kind));
    }
    const { size } = clients.connections;
    await until(async () => (await isOpen(client)) && clients.connections.size > size);
  };
  return {
    ports,
    accepted,
    errors,
    servesAt,
    move: (next: string) => ports.configured('active', parseEnsembleConfig(next)),
  };
}

/** Only the names in the returned set resolve. */
function names(...known: string[]): Set<string> {
  const set = new Set(known);
  mockLookup((name) => (set.has(name) ? host : undefined));
  return set;
}

test.each(['zk.test', 'ZK.Test', '[::ffff:127.0.0.1]', '[0:0:0:0:0:FFFF:7f00:1]'])(
  'a member whose host is respelled as %s moves, and moves back',
  async (spelling) => {
    names('zk.test');
    const [next, quorum, ...same] = await freePorts(4);
    const { move, servesAt, errors } = await member(1, line(1, host, [quorum, ...same]));
    move(line(1, spelling, [next, ...same]));
    await servesAt([next, ...same]);
    expect(await isOpen(quorum)).toBe(false);
    move(line(1, host, [quorum, ...same]));
    await servesAt([quorum, ...same]);
    expect(errors).toEqual([]);
  },
);

test.each(['102345', '210345', '120345', '345012', '015342'])('two members permute their ports: %s', async (order) => {
  const before = await freePorts(6);
  const after = order.split('').map((index) => before[Number(index)]);
  const text = (ports: number[]): string => line(1, host, ports) + line(2, host, ports.slice(3));
  const members = [await member(1, text(before)), await member(2, text(before))];
  for (const { move } of members) move(text(after));
  await expect(Promise.all([members[0].servesAt(after), members[1].servesAt(after.slice(3))])).resolves.toBeDefined();
});

test.each([0, 1, 2])('port %i of a member is retried until it is free, and the others move at once', async (index) => {
  const { move, servesAt, errors } = await member(1, line(1, host, await freePorts(3)));
  const { server, port } = await taken();
  const after = (await freePorts(3)).with(index, port);
  move(line(1, host, after));
  await until(() => errors.some((error) => error.includes('EADDRINUSE')));
  expect(await Promise.all(after.map(isOpen))).toEqual([true, true, true]);
  server.close();
  await servesAt(after);
});

test('a member keeps its unchanged ports until its new name resolves', async () => {
  const known = names();
  const [next, quorum, ...same] = await freePorts(4);
  const { move, servesAt, errors } = await member(1, line(1, host, [quorum, ...same]));
  move(line(1, 'late.test', [next, ...same]));
  await until(() => errors.includes('ENOTFOUND late.test'));
  expect(await Promise.all(same.map(isOpen))).toEqual([true, true]);
  known.add('late.test');
  await servesAt([next, ...same]);
});

test('a member that was never dialed is reached during a DNS outage', async () => {
  const known = names('other.test');
  const { port } = await taken();
  const { ports, accepted } = await member(1, line(1, host, await freePorts(3)) + line(2, 'other.test', [port, 1, 2]));
  await new Promise((resolve) => setImmediate(resolve));
  known.clear();
  ports.network.dial(1, 'quorum', [{ host: 'other.test', port }]);
  await until(() => accepted.length > 0);
  expect(accepted).toEqual(['dialled']);
});
