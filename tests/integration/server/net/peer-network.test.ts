// Admission at the quorum and election ports, with real sockets: allowlist, connection limits and log lines.

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { NameResolver } from '@corral/protocol';
import type { NameCallback } from '@corral/protocol';
import { PeerAllowlist } from '../../../../packages/member/src/net/peer-allowlist.ts';
import { PeerNetwork } from '../../../../packages/member/src/net/peer-network.ts';
import type { HeldPorts, PeerEvents } from '../../../../packages/member/src/net/peer-network.ts';
import { freePorts } from '../../../harness/ports.ts';
import { until } from '../../../harness/wait.ts';

const closing: (() => void)[] = [];
afterEach(() => closing.splice(0).forEach((close) => close()));

async function listening(known: PeerAllowlist) {
  const recorded: string[] = [];
  const refusals: string[] = [];
  const events: PeerEvents = {
    opened: (_, port) => void recorded.push(`opened ${port}`),
    received: (_, bytes) => void recorded.push(`received ${bytes.length}`),
    drained: () => undefined,
    closed: () => void recorded.push('closed'),
    handshakeFailed: () => undefined,
    dialFailed: () => undefined,
    refused: (_, reason) => void refusals.push(reason),
  };
  const held: HeldPorts = new Map();
  const times = { electionTimeoutMs: 60_000, quorumTimeoutMs: 60_000, keepAlive: false, bindTries: 1, nameTries: 2 };
  const network = new PeerNetwork({ ...times, held, known }, events);
  const [port] = await freePorts(1);
  await network.listen('quorum', '127.0.0.1', port);
  closing.push(() => network.close());
  const call = async (): Promise<Socket> => {
    const socket = connect(port, '127.0.0.1');
    socket.on('error', () => socket.destroy());
    closing.push(() => socket.destroy());
    await once(socket, 'connect');
    socket.write('hello');
    socket.resume();
    return socket;
  };
  return { network, port, recorded, refusals, call };
}

const resolver = (lookup: (done: NameCallback) => void): NameResolver =>
  new NameResolver({ lookup: (_, done) => lookup(done), after: () => () => undefined });
const isGone = (socket: Socket): Promise<unknown> => until(() => socket.destroyed);
const awaitEvent = (recorded: readonly string[], what: string): Promise<unknown> =>
  until(() => recorded.includes(what));

it('lets members in, also when they are known by name only', async () => {
  const known = new PeerAllowlist(
    [],
    resolver((done) => void setImmediate(done, { addresses: ['127.0.0.1'] })),
  );
  known.setMembers(['zk1']);
  const { call, recorded, refusals } = await listening(known);
  await call();
  await awaitEvent(recorded, 'received 5');
  expect(refusals).toEqual([]);
});

it('closes unknown peers without reading, counts them, and logs advice once', async () => {
  const known = new PeerAllowlist([]);
  known.setMembers(['192.0.2.1']);
  const { network, call, recorded, refusals } = await listening(known);
  const callers = await Promise.all(Array.from({ length: 300 }, call));
  await Promise.all(callers.map(isGone));
  expect(recorded).toEqual([]);
  expect(network.strangersRefused).toBe(300);
  expect(refusals).toEqual([
    expect.stringMatching(/^127\.0\.0\.1 is not the address of a member.*quorum\.allowedAddresses$/),
  ]);
});

it('does not report a member that resets its connection while this server is paused', async () => {
  const known = new PeerAllowlist([]);
  known.setMembers(['127.0.0.1']);
  const { network, port, call, recorded, refusals } = await listening(known);
  const reset = `const socket = require('node:net').connect(${port}, '127.0.0.1', () => socket.resetAndDestroy())`;
  execFileSync(process.execPath, ['-e', reset]);
  await call();
  await awaitEvent(recorded, 'received 5');
  expect(refusals).toEqual([]);
  expect(network.strangersRefused).toBe(0);
});

it('connections that wait for DNS do not use up the slots of members', async () => {
  let answer: NameCallback = () => undefined;
  const known = new PeerAllowlist(
    [],
    resolver((done) => (answer = done)),
  );
  known.setMembers(['zk1']);
  const { network, call, recorded } = await listening(known);
  const callers = await Promise.all(Array.from({ length: 400 }, call));
  await until(() => network.strangersRefused >= 400 - 64);
  known.setMembers(['zk1', '127.0.0.1']);
  await call();
  await awaitEvent(recorded, 'opened quorum');
  answer({ addresses: [] });
  await awaitEvent(recorded, 'received 5');
  expect(callers.filter((socket) => socket.destroyed).length).toBeGreaterThanOrEqual(400 - 64);
});

it('admits all addresses if configured to', async () => {
  const { call, recorded } = await listening(new PeerAllowlist('any'));
  await call();
  await awaitEvent(recorded, 'received 5');
});

it('retries resolving its own host name, and logs it', async () => {
  const { network, refusals } = await listening(new PeerAllowlist([]));
  const [port] = await freePorts(1);
  await expect(network.listen('election', 'zk-0.nowhere.invalid', port)).rejects.toThrow(/ENOTFOUND|EAI_AGAIN/);
  expect(refusals).toEqual([
    expect.stringMatching(/^this server's host name zk-0\.nowhere\.invalid cannot be resolved \(\w+\); trying again$/),
  ]);
});
