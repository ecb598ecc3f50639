// A start that fails in an embedding process leaves nothing behind: no timer, no open port and no lock.

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { loadSettings } from '@corral/config';
import type { FlatSettings } from '@corral/config';
import { startServer } from '@corral/server';
import { dataDirHolder } from '@corral/storage';
import { CorralServer } from '../../../packages/server/src/server.ts';
import type { StartOptions } from '../../../packages/server/src/server.ts';
import { freePorts } from '../../harness/ports.ts';
import { keptLog, newDir } from './security/fixtures.ts';

let dataDir: string;

beforeEach(() => {
  dataDir = newDir();
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
});
afterEach(() => void vi.useRealTimers());

/** Binds a port of the loopback address until the test ends. Rejects if it is taken. */
async function occupy(port: number): Promise<number> {
  const listener = createServer().listen(port, '127.0.0.1');
  await once(listener, 'listening');
  onTestFinished(() => void listener.close());
  return (listener.address() as AddressInfo).port;
}

const leftBehind = async (): Promise<object> => ({ timers: vi.getTimerCount(), lock: await dataDirHolder(dataDir) });
const nothing = { timers: 0, lock: null };

const halt = ({ host }: CorralServer): void => host.step({ kind: 'diskFailed', reason: 'a broken disk' });

describe.each(['a standalone server', 'a member'])('%s', (kind) => {
  let ports: number[];
  let settings: FlatSettings;

  beforeEach(async () => {
    ports = await freePorts(4);
    const [clientPort, adminPort, quorumPort, electionPort] = ports;
    if (kind === 'a member') writeFileSync(join(dataDir, 'myid'), '1');
    settings = {
      dataDir,
      clientPort,
      clientPortAddress: '127.0.0.1',
      'admin.enableServer': true,
      'admin.serverAddress': '127.0.0.1',
      'admin.serverPort': adminPort,
      ...(kind === 'a member' && {
        standaloneEnabled: false,
        'server.1': `127.0.0.1:${quorumPort}:${electionPort}`,
      }),
    };
  });

  async function start(beforeServing: NonNullable<StartOptions['beforeServing']>): Promise<CorralServer> {
    const { logger } = await keptLog();
    return CorralServer.start(loadSettings(settings), logger, { beforeServing });
  }

  test('leaves nothing behind when it is stopped', async () => {
    const server = await start(async (opening) => void (await opening.openAdmin()));
    expect(vi.getTimerCount()).toBeGreaterThan(0);
    await server.stop();
    expect(await leftBehind()).toEqual(nothing);
  });

  test('leaves nothing behind when it is stopped while it starts', async () => {
    await start((opening) => opening.stop());
    expect(await leftBehind()).toEqual(nothing);
    for (const port of ports) await occupy(port);
  });

  test.each<[string, (opening: CorralServer) => Promise<unknown>]>([
    ['before its client port opens', (opening) => Promise.resolve(halt(opening))],
    ['while its admin port opens', (opening) => Promise.all([opening.openAdmin(), Promise.resolve(halt(opening))])],
    [
      'as its engine starts',
      (opening) => Promise.resolve(vi.spyOn(opening.host, 'start').mockImplementation(() => halt(opening))),
    ],
  ])('rejects, and leaves nothing behind, when it halts %s', async (_when, arrange) => {
    const starting = start(async (opening) => void (await arrange(opening)));
    await expect(starting).rejects.toThrow(/halted while it was starting: .*a broken disk/);
    expect(await leftBehind()).toEqual(nothing);
    for (const port of ports) await occupy(port);
  });

  test('leaves nothing behind when a step of its caller fails', async () => {
    await expect(start(() => Promise.reject(new Error('not today')))).rejects.toThrow('not today');
    expect(await leftBehind()).toEqual(nothing);
    for (const port of ports) await occupy(port);
  });

  test('leaves nothing behind when its client port is taken at the last moment', async () => {
    const [clientPort, ...others] = ports;
    const starting = start(async (opening) => {
      await opening.openAdmin();
      await occupy(clientPort);
    });
    await expect(starting).rejects.toThrow('EADDRINUSE');
    expect(await leftBehind()).toEqual(nothing);
    for (const port of others) await occupy(port);
  });

  test('leaves nothing behind when startServer finds its admin port taken', async () => {
    const [clientPort, adminPort] = ports;
    await occupy(adminPort);
    await expect(startServer(settings)).rejects.toThrow('EADDRINUSE');
    expect(await leftBehind()).toEqual(nothing);
    await occupy(clientPort);
  });
});
