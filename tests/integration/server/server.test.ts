// A server as a whole, inside this process: sessions and data over a restart, limits, and failures of the disk.

import { readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { FlatSettings } from '@corral/config';
import { errorCodes } from '@corral/protocol';
import { startServer } from '@corral/server';
import type { RunningServer } from '@corral/server';
import { fetchAsOwner } from '../../harness/admin-socket.ts';
import { tempDir } from '../../harness/scoped.ts';
import { ByteStream } from '../../harness/wire/stream.ts';
import { connectRequest } from '../../harness/wire/wire.ts';
import { WireClient, openAcl } from './wire.ts';

let dataDir: string;

beforeEach(() => {
  dataDir = tempDir();
});

async function start(settings: FlatSettings = {}): Promise<RunningServer> {
  const server = await startServer({ clientPort: 0, dataDir, maxSessionTimeout: 300_000, ...settings });
  onTestFinished(() => server.stop());
  return server;
}

describe('a server', () => {
  it('keeps data, sessions and ephemerals over a restart', async () => {
    const first = await start();
    const client = await WireClient.open(first.port);
    expect(await client.create('/kept', 'value')).toMatchObject({ err: 0 });
    expect(await client.create('/mine', '', 1)).toMatchObject({ err: 0 });
    await first.stop();
    const second = await start();
    const again = await WireClient.open(second.port, client);
    expect(again.sessionId).toBe(client.sessionId);
    expect(await again.text('/kept')).toBe('value');
    const { response } = await again.call('exists', { path: '/mine', watch: false });
    expect(response?.stat.ephemeralOwner).toBe(client.sessionId);
  });

  it('takes snapshots by count, and restarts from the newest plus the later log', async () => {
    const first = await start({ snapCount: 40 });
    const client = await WireClient.open(first.port);
    for (let i = 0; i < 200; i++) await client.create(`/n${i}`, String(i));
    await first.stop();
    const files = readdirSync(join(dataDir, 'version-2'));
    expect(files.filter((name) => name.startsWith('snapshot.')).length).toBeGreaterThan(2);
    const second = await start();
    const again = await WireClient.open(second.port);
    for (let i = 0; i < 200; i += 17) expect(await again.text(`/n${i}`)).toBe(String(i));
  });

  it('refuses a data directory that another server uses', async () => {
    await start();
    await expect(start()).rejects.toThrow(/in use by another server/);
  });

  it('refuses connections beyond maxClientCnxns and serves the others', async () => {
    const server = await start({ maxClientCnxns: 2 });
    const clients = [await WireClient.open(server.port), await WireClient.open(server.port)];
    await expect(WireClient.open(server.port)).rejects.toThrow();
    expect(await clients[0].create('/a', '')).toMatchObject({ err: 0 });
  });

  it('stops without acknowledging anything when the log cannot be written', async () => {
    const server = await start();
    const client = await WireClient.open(server.port);
    await client.create('/before', 'x');
    // The next log file cannot be created: a file is in the place of its directory.
    renameSync(join(dataDir, 'version-2'), join(dataDir, 'aside'));
    writeFileSync(join(dataDir, 'version-2'), '');
    server.server.host.disk.roll();
    await expect(client.create('/after', 'x')).rejects.toThrow(/closed/);
    expect(await server.server.ended).toMatch(/cannot be written|failed/);
  });

  it('answers a multi of 100,000 parts and goes on serving others', async () => {
    const server = await start();
    const [one, other] = [await WireClient.open(server.port), await WireClient.open(server.port)];
    const big = one.exchange((w) => {
      w.int(1);
      w.int(14);
      for (let i = 0; i < 50_000; i++) {
        w.int(13);
        w.bool(false);
        w.int(-1);
        w.text('/');
        w.int(-1);
      }
      w.int(-1);
      w.bool(true);
      w.int(-1);
    });
    expect(await other.create('/meanwhile', '')).toMatchObject({ err: 0 });
    expect((await big).err).toBe(0);
  });

  it('answers an unknown session with no session', async () => {
    const server = await start();
    const stream = await ByteStream.open(server.port);
    await stream.send(connectRequest({ sessionId: 12345n }));
    await stream.closed;
    expect([stream.buffer.readInt32BE(8), stream.buffer.readBigInt64BE(12)]).toEqual([0, 0n]);
  });

  it('refuses what the root does not allow for a name like __proto__, as for any other', async () => {
    const server = await start();
    const client = await WireClient.open(server.port);
    expect(await client.create('/__proto__', 'p')).toMatchObject({ err: 0 });
    expect(await client.create('/constructor', 'c')).toMatchObject({ err: 0 });
    expect(await client.text('/__proto__')).toBe('p');
    const acl = [{ perms: 31, id: { scheme: '__proto__', id: 'x' } }];
    const refused = await client.call('setACL', { path: '/constructor', acl, version: -1 });
    expect(refused.err).toBe(errorCodes.InvalidAcl);
  });

  it('keeps TTL nodes when started without extendedTypesEnabled', async () => {
    const first = await start({ extendedTypesEnabled: true });
    const client = await WireClient.open(first.port);
    const request = { path: '/ttl', data: null, acl: openAcl, flags: 5, ttl: 60_000 };
    expect(await client.call('createTTL', request)).toMatchObject({ err: 0 });
    await first.stop();
    const second = await start();
    const again = await WireClient.open(second.port);
    expect((await again.call('exists', { path: '/ttl', watch: false })).err).toBe(0);
  });

  it('downloads and restores a snapshot over HTTP, and the restore survives a restart', async () => {
    const settings = { 'admin.enableServer': true, 'admin.serverPort': 0 };
    const first = await start(settings);
    const client = await WireClient.open(first.port);
    await client.create('/then', 'old');
    const snapshot = await fetchAsOwner(dataDir, '/commands/snapshot');
    expect(snapshot.status).toBe(200);
    const body = new Uint8Array(await snapshot.arrayBuffer());
    await client.create('/since', 'new');
    const headers = { 'content-type': 'application/octet-stream' };
    const restored = await fetchAsOwner(dataDir, '/commands/restore', { method: 'POST', headers, body });
    expect(await restored.json()).toMatchObject({ command: 'restore', error: null });
    const after = await WireClient.open(first.port);
    expect(await after.text('/then')).toBe('old');
    expect(await after.text('/since')).toBeUndefined();
    await after.create('/later', 'kept');
    await first.stop();
    const second = await start();
    const again = await WireClient.open(second.port);
    expect(await again.text('/then')).toBe('old');
    expect(await again.text('/since')).toBeUndefined();
    expect(await again.text('/later')).toBe('kept');
  });

  it('refuses a log directory that another server uses', async () => {
    const dataLogDir = join(dataDir, 'logs');
    await start({ dataDir: join(dataDir, 'a'), dataLogDir });
    await expect(start({ dataDir: join(dataDir, 'b'), dataLogDir })).rejects.toThrow(/in use by another server/);
  });

  it('refuses a damaged snapshot over HTTP and goes on with the tree it has', async () => {
    const first = await start({ 'admin.enableServer': true, 'admin.serverPort': 0 });
    const client = await WireClient.open(first.port);
    await client.create('/here', 'still');
    const headers = { 'content-type': 'application/octet-stream' };
    const body = Buffer.from('this is not a snapshot, but long enough to be looked at');
    const refused = await fetchAsOwner(dataDir, '/commands/restore', { method: 'POST', headers, body });
    expect(refused.status).toBe(500);
    expect(await client.text('/here')).toBe('still');
  });
});
