// Directories and sockets that end with the current test.

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { afterAll, onTestFinished } from 'vitest';

type AtEnd = (end: () => void) => void;

function dirUntil(atEnd: AtEnd): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-test-'));
  atEnd(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

export const tempDir = (): string => dirUntil(onTestFinished);

/** Lasts for all tests of the current file or `describe`. */
export const suiteDir = (): string => dirUntil(afterAll);

/** Listens on a free port of 127.0.0.1, and returns the port. With `afterAll`, it lasts for the file. */
export async function listenOnPort(
  server: Server & { closeAllConnections?(): void },
  atEnd: AtEnd = onTestFinished,
): Promise<number> {
  atEnd(() => server.close().closeAllConnections?.());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}

/** The same, but returns `host:port`. */
export const listening = async (server: Server, atEnd?: AtEnd): Promise<string> =>
  `127.0.0.1:${await listenOnPort(server, atEnd)}`;

/**
 * Forwards a new port to that of `address`, and returns the address with it. The CLI uses no admin socket behind a
 * tunnel, so it has only its login there, as it has on another machine.
 */
export async function tunnelTo(address: string): Promise<string> {
  const port = Number(/:(\d+)$/.exec(address)![1]);
  const tunnel = createServer((near) => pipeline(near, connect(port, '127.0.0.1'), near, () => undefined));
  return address.replace(/\d+$/, String(await listenOnPort(tunnel)));
}

/** Both ends of a TCP connection. */
export async function socketPair(): Promise<[accepted: Socket, client: Socket]> {
  const server = createServer();
  const client = connect(await listenOnPort(server), '127.0.0.1');
  const [accepted] = (await once(server, 'connection')) as [Socket];
  server.close(); // a test may rely on the reuse of descriptors
  onTestFinished(() => [accepted, client].forEach((socket) => socket.destroy()));
  return [accepted, client];
}
