// Test servers with real files and sockets.

import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { describe, expect, it } from 'vitest';
import { startEnsemble, startServer } from '../../../packages/testing/src/index.ts';
import { tempDir } from '../../harness/scoped.ts';

describe('a server with files', () => {
  it('removes its temporary data directory on close', async () => {
    const directory = tempDir();
    const before = process.env['TMPDIR'];
    process.env['TMPDIR'] = directory;
    const server = await startServer({ storage: 'tmp', tcp: true });
    await using zk = await connect(server.connectString);
    await zk.create('/a', 'kept');
    expect(readdirSync(directory)).toHaveLength(1);
    await server.restart();
    expect(await zk.getText('/a')).toBe('kept');
    await zk.close();
    await server.close();
    expect(readdirSync(directory)).toEqual([]);
    if (before === undefined) delete process.env['TMPDIR'];
    else process.env['TMPDIR'] = before;
  });

  it('keeps its data in the given directory', async () => {
    const storage = tempDir();
    for (const round of [1, 2]) {
      await using server = await startServer({ storage });
      await using zk = await server.connect();
      await zk.create(`/round-${round}`);
      expect(Object.keys(server.dump())).toHaveLength(round);
    }
    expect(existsSync(join(storage, 'version-2'))).toBe(true);
  });

  it('supports faults, session expiry and wiping, as in memory', async () => {
    await using server = await startServer({ storage: 'tmp' });
    await using zk = await server.connect();
    server.faults.inject({ op: 'create', when: 'afterApply', do: 'disconnect' });
    await expect(zk.create('/a')).rejects.toMatchObject({ code: 'ConnectionLoss' });
    expect(await zk.exists('/a')).not.toBeNull();
    await zk.create('/e', '', { mode: 'ephemeral' });
    const renewed = new Promise((resolve) => zk.on('session', resolve));
    server.expireSession(zk);
    await renewed;
    expect(Object.keys(server.dump())).toEqual(['/a']);
    await server.restart({ wipe: true });
    expect(server.dump()).toEqual({});
  });

  it('keeps what it acknowledged when it is killed, and leaves its files as they were at that moment', async () => {
    const storage = tempDir();
    await using server = await startServer({ storage });
    await using zk = await server.connect();
    await zk.create('/a', 'kept');
    await zk.create('/e', '', { mode: 'ephemeral' });
    const { id } = zk.session!;
    const late = zk.create('/late').catch((error: unknown) => error);
    await server.kill();
    expect(await late).toMatchObject({ code: 'ConnectionLoss' });
    expect(server.isUp).toBe(false);
    expect(readdirSync(storage)).toEqual(['version-2']);
    // A graceful stop truncates the log; after a kill it still has its preallocated size.
    const [log] = readdirSync(join(storage, 'version-2')).filter((name) => name.startsWith('log.'));
    expect(statSync(join(storage, 'version-2', log)).size).toBeGreaterThan(1 << 16);
    await server.start();
    expect(await zk.getText('/a')).toBe('kept');
    expect([zk.session!.id, (await zk.exists('/e'))?.ephemeralOwner]).toEqual([id, id]);
    await server.kill();
    await server.restart({ wipe: true });
    expect(server.dump()).toEqual({});
  });

  it('rejects features that need in-memory storage', async () => {
    await expect(startServer({ storage: 'tmp', clock: 'virtual' })).rejects.toThrow(/virtual time needs/);
    await using server = await startServer({ storage: 'tmp' });
    expect(() => server.pause()).toThrow(/storage: 'memory'/);
  });
});

describe('an ensemble with files', () => {
  it('elects over sockets, survives the loss of its leader and resyncs a wiped member', async () => {
    await using ensemble = await startEnsemble({ storage: 'tmp' });
    const former = ensemble.leader;
    await using zk = await ensemble.connect();
    await zk.create('/a', 'kept');
    await former.stop();
    await ensemble.waitForLeader({ not: former });
    await former.restart({ wipe: true });
    await ensemble.waitUntilSame();
    expect(former.dump()['/a'].data).toBe('kept');
    const killed = ensemble.leader;
    await killed.kill();
    await ensemble.waitForLeader({ not: killed });
    expect(await zk.getText('/a')).toBe('kept');
    await killed.start();
    await ensemble.waitUntilSame();
    expect(killed.dump()['/a'].data).toBe('kept');
    expect(() => former.lag('1s')).toThrow(/storage: 'memory'/);
    expect(() => ensemble.partition([[1], [2, 3]])).toThrow(/storage: 'memory'/);
  });
});
