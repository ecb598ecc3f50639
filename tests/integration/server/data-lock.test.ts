import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, expect, it } from 'vitest';
import { DataDirInUse, dataDirHolder, lockDataDir, lockDataDirs } from '@corral/storage';
import { tempDir } from '../../harness/scoped.ts';

let dir: string;
beforeEach(() => {
  dir = tempDir();
});

it('is exclusive, reports its holder, and leaves no files', async () => {
  const release = await lockDataDir(dir);
  expect(await dataDirHolder(dir)).toEqual({ pid: process.pid });
  await expect(lockDataDir(dir)).rejects.toThrow(DataDirInUse);
  release?.();
  expect([await dataDirHolder(dir), readdirSync(dir)]).toEqual([null, []]);
  (await lockDataDir(dir))?.();
});

it('has at most one holder of many that start at once, and one in the end', async () => {
  for (let round = 0; round < 5; round++) {
    const taken = await Promise.allSettled(Array.from({ length: 12 }, () => lockDataDir(dir)));
    const holders = taken.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []));
    expect(holders.length).toBeLessThanOrEqual(1);
    holders[0]?.();
  }
  (await lockDataDir(dir))?.();
});

it('a killed process releases the lock, and a suspended one keeps it', async () => {
  const script = join(dir, 'hold.mjs');
  const lock = fileURLToPath(new URL('../../../packages/storage/dist/data-lock.js', import.meta.url));
  const data = join(dir, 'data');
  mkdirSync(data);
  writeFileSync(
    script,
    `import { lockDataDir } from ${JSON.stringify(lock)}; await lockDataDir(${JSON.stringify(data)}); console.log('held'); setInterval(() => {}, 1000);`,
  );
  const holder = spawn(process.execPath, [script], { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(holder.stdout, 'data');
  expect(await dataDirHolder(data)).toEqual({ pid: holder.pid });
  holder.kill('SIGSTOP');
  expect(await dataDirHolder(data)).toEqual({ pid: undefined });
  await expect(lockDataDir(data)).rejects.toThrow('in use by another server');
  holder.kill('SIGKILL');
  await once(holder, 'exit');
  (await lockDataDir(data))?.();
  expect(readdirSync(data)).toEqual([]);
});

it('directories with long names are locked too', async () => {
  const long = join(dir, 'x'.repeat(120), 'y'.repeat(120));
  mkdirSync(long, { recursive: true });
  const release = await lockDataDirs([long]);
  expect(await dataDirHolder(long)).toEqual({ pid: process.pid });
  release();
});

it('all directories are locked or none', async () => {
  const [a, b] = [join(dir, 'a'), join(dir, 'b')];
  [a, b].forEach((one) => mkdirSync(one));
  const release = await lockDataDir(b);
  await expect(lockDataDirs([a, b])).rejects.toThrow(DataDirInUse);
  expect(await dataDirHolder(a)).toBeNull();
  release?.();
});

it('ignores a pid from another container or an unrelated process', async () => {
  for (const said of [`${process.pid} 1\n`, `${process.ppid} \n`, '1\n', 'x', '', `${process.pid} 1 2\n`]) {
    const name = join(dir, 'corral-lock.0123456789abcdef');
    const socket = createServer((caller) => caller.end(said)).listen(name);
    await once(socket, 'listening');
    expect(await dataDirHolder(dir), said).toEqual({ pid: undefined });
    socket.close();
    await once(socket, 'close');
  }
});
