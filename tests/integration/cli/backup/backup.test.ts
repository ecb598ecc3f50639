// corral backup on a real server. Ensembles are in docs/backup.full.test.ts; S3 and Apache in tests/packaging/backup.

import { randomBytes } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { ages } from '../../../harness/aged.ts';
import { sampled } from '../../../harness/tier.ts';
import { Scene, failing, moment } from '../backups.ts';
import { readCatalog } from '../../../../packages/cli/src/commands/backup/catalog.ts';
import { openStore } from '../../../../packages/cli/src/commands/backup/location.ts';
import { prune } from '../../../../packages/cli/src/commands/backup/prune.ts';
import { tempDir } from '../../../harness/fixtures.ts';
import { eventually, until } from '../../../harness/wait.ts';

describe('a restore', () => {
  it.each(sampled(ages(5), 2))(
    'reaches every zxid and moment, also between two chains, and nothing else: $age',
    async ({ agedTo }) => {
      const scene = await Scene.begin({}, agedTo);
      const tooEarly = await moment();
      await scene.ship();
      const points: [value: string, zxid: string, time: string][] = [];
      for (const value of ['a', 'b', 'c', 'd', 'e']) {
        points.push([value, await scene.set(value), await moment()]);
        if (value === 'b') await scene.ship();
        if (value === 'c') await scene.newChain();
      }
      await scene.set('last');
      await scene.ship();
      for (const [value, zxid, time] of points) {
        expect(await scene.restoredValue('--zxid', zxid)).toBe(value);
        expect(await scene.restoredValue('--time', time)).toBe(value);
      }
      expect(await scene.restoredValue()).toBe('last');
      for (const point of [`--time=${tooEarly}`, `--time=${await moment()}`, '--zxid=0x1', '--zxid=0xfff'])
        expect(await scene.restore(point)).toMatchObject(failing(1, 'does not cover'));
      expect(await scene.backup('verify')).toMatchObject(failing(0, '2 chains restored in memory; no damage'));
    },
  );

  it('closes all sessions, and continues above every zxid that a client has seen', async () => {
    const scene = await Scene.begin();
    await scene.ship();
    await scene.client.create('/lock', '', { mode: 'ephemeral' });
    const zxid = await scene.set('kept');
    await scene.ship();
    const seen = await scene.set('never shipped');
    const { dataDir, out } = await scene.restore();
    expect(statSync(out.trim()).mode & 0o777).toBe(0o600);
    await scene.stop();
    await scene.start({ dataDir });
    const { data, stat } = await scene.client.get('/value');
    expect([Buffer.from(data).toString(), stat.mzxid]).toEqual(['kept', BigInt(zxid)]);
    expect(await scene.client.exists('/lock')).toBeNull();
    expect(BigInt(await scene.set('new')) >> 32n).toBe((BigInt(seen) >> 32n) + 1000n);
  });

  it('gives the same file for the same moment, another name for another, and leaves a used directory alone', async () => {
    const scene = await Scene.begin();
    await scene.ship();
    const zxid = await scene.set('a');
    await scene.set('b');
    await scene.ship();
    const files = [await scene.restore('--zxid', zxid), await scene.restore('--zxid', zxid), await scene.restore()];
    const [one, same, other] = files.map(({ out }) => out.trim());
    expect(readFileSync(same)).toEqual(readFileSync(one));
    expect([basename(same) === basename(one), basename(other) === basename(one)]).toEqual([true, false]);
    expect(await scene.backup('restore', '--data-dir', scene.dataDir)).toMatchObject(failing(2, 'holds data'));
  });

  it('takes the counters from many later segments, unless --no-counters is given', async () => {
    const scene = await Scene.begin();
    const zxid = await scene.set('point');
    await scene.ship();
    const nameOf = async (...flags: string[]) => basename((await scene.restore('--zxid', zxid, ...flags)).out);
    const early = await nameOf();
    for (let count = 0; count < 6; count++) await scene.set('later').then(() => scene.ship());
    await scene.client.create('/value/', '', { mode: 'persistentSequential' });
    await scene.ship();
    expect(await nameOf()).not.toBe(early);
    expect(await nameOf('--no-counters')).toBe(early);
  });

  it.each(['recreated parent', 'damaged log'])('issues no sequence number again, despite a %s', async (kind) => {
    const scene = await Scene.begin();
    const next = () => scene.client.create('/ids/', '', { mode: 'persistentSequential', parents: 'persistent' });
    await next();
    const zxid = await scene.set('point');
    await scene.ship();
    const early = await scene.restore('--zxid', zxid);
    for (let count = 0; count < 5; count++) await next();
    if (kind === 'recreated parent') await scene.client.deleteTree('/ids').then(next);
    await scene.newChain();
    if (kind === 'damaged log') writeFileSync((await scene.objects('log'))[0], 'rot');
    const { dataDir, out, err } = await scene.restore('--zxid', zxid);
    expect(err.includes('may be issued again')).toBe(kind === 'damaged log');
    expect(basename(out)).not.toBe(basename(early.out));
    await scene.stop();
    await scene.start({ dataDir });
    await next();
    expect((await scene.client.children('/ids')).children.map(Number).sort((a, b) => a - b)).toEqual([0, 6]);
  });

  it('carries a tree and a log that are larger than one object', async () => {
    const scene = await Scene.begin();
    const fill = async (name: string): Promise<void> => {
      for (let at = 0; at < 10; at++) await scene.client.create(`/${name}${at}`, randomBytes(1_000_000));
    };
    await fill('in-snapshot');
    await scene.ship();
    await fill('in-log');
    await scene.ship();
    expect([(await scene.objects('snapshot')).length, (await scene.objects('log')).length]).toEqual([2, 2]);
    const { out } = await scene.restore();
    const server = `127.0.0.1:${scene.server!.port}`;
    expect(await scene.corral(['diff', `file:${out.trim()}`, '/', '-s', server])).toMatchObject({ code: 0, out: '' });
  });
});

describe('shipping', () => {
  it('resumes after a server restart, and stores nothing without new writes', async () => {
    const scene = await Scene.begin();
    await scene.ship();
    await scene.stop();
    await scene.start();
    await scene.set('after');
    await scene.ship();
    await scene.ship();
    expect([(await scene.rows()).length, (await scene.objects('log')).length]).toEqual([1, 1]);
    expect(await scene.restoredValue()).toBe('after');
  });

  it('begins a new chain when the log was purged, and refuses the moments in the gap', async () => {
    const scene = await Scene.begin();
    await scene.ship();
    const [zxid, time] = [await scene.set('in the gap'), await moment()];
    await scene.set('later');
    await scene.corral(['snapshot', 'save', scene.dir, '--admin', scene.admin]);
    await scene.stop();
    const directory = join(scene.dataDir, 'version-2');
    for (const name of readdirSync(directory)) if (/^(log\.|newestLog)/.test(name)) rmSync(join(directory, name));
    await scene.start({ 'admin.rateLimiterIntervalInMS': 3_600_000 });
    // This uses up the backup's rate limit, which the server waives at a gap.
    await scene.shipWithCode(1);
    rmSync(join(scene.location, (await scene.rows())[1].chain), { recursive: true });
    expect((await scene.shipWithCode(1)).err).toContain('the backup has a gap');
    for (const point of [`--zxid=${zxid}`, `--time=${time}`])
      expect(await scene.restore(point)).toMatchObject(failing(1, 'does not cover'));
    expect(await scene.restoredValue()).toBe('later');
    const [{ to }] = await scene.rows();
    const out = expect.stringMatching(`GAP .* between ${to} `) as string;
    expect(await scene.backup('verify')).toMatchObject({ ...failing(0, 'has 1 gap'), out });
  });

  it('finds its log after a purge of the snapshots, which the next purge then deletes', async () => {
    const scene = await Scene.begin({ snapCount: 2, 'history.retainHours': 0 });
    const names = (kind: string) =>
      readdirSync(join(scene.dataDir, 'version-2')).filter((name) => name.startsWith(kind));
    const purge = (hours: string) => scene.server!.server.settings.change({ 'autopurge.purgeInterval': hours });
    await scene.ship();
    while (names('snapshot.').length < 9) await scene.set('unfetched');
    purge('2');
    await until(() => names('snapshot.').length <= 5);
    for (let round = 0; round < 2; round++) expect((await scene.ship()).err).not.toContain('gap');
    purge('3');
    await until(() => names('log.').length <= 5);
  });

  it('is safe for two shippers that follow the same server, and for one whose backup is deleted', async () => {
    const scene = await Scene.begin();
    const stop = new AbortController();
    const follow = (interval: string) => {
      const args = ['backup', 'run', scene.location, '--admin', scene.admin, '--follow', '--interval', interval];
      return scene.corral(args, { interrupted: stop.signal });
    };
    const shippers = [follow('7ms'), follow('23ms')];
    const written = async (last: string): Promise<void> => {
      for (let at = 0; at < 60; at++) await Promise.all([scene.set(`${at}`), sleep(3)]);
      const zxid = await scene.set(last);
      await eventually(async () => expect((await scene.rows()).map(({ to }) => to)).toContain(zxid));
      expect(await scene.restoredValue()).toBe(last);
    };
    await written('one');
    await scene.backup('prune', '-y', '--history', (await scene.rows())[0].history);
    await written('two');
    stop.abort();
    expect((await Promise.all(shippers)).map(({ code }) => code)).toEqual([0, 0]);
    expect(new Set((await scene.rows()).map(({ history }) => history)).size).toBe(1);
  });

  it('accepts overlapping segments of one history, and reports those of a copy as a fork', async () => {
    const scene = await Scene.begin();
    await scene.ship();
    const [second, copy] = [join(scene.dir, 'second'), join(scene.dir, 'copy')];
    const shipBeside = async (): Promise<void> => {
      rmSync(second, { recursive: true, force: true });
      cpSync(join(scene.dir, 'start'), second, { recursive: true });
      await scene.corral(['backup', 'run', second, '--admin', scene.admin]);
      cpSync(second, scene.location, { recursive: true });
    };
    cpSync(scene.location, join(scene.dir, 'start'), { recursive: true });
    cpSync(join(scene.dataDir, 'version-2'), join(copy, 'version-2'), { recursive: true });
    rmSync(join(copy, 'version-2', 'newestLog'));
    for (const value of ['a', 'b', 'c', 'd']) await scene.set(value).then(shipBeside);
    expect(await scene.objects('log')).toHaveLength(4);
    expect((await scene.backup('verify')).code).toBe(0);
    await scene.stop();
    await scene.start({ dataDir: copy });
    await shipBeside();
    expect((await scene.backup('verify')).out).toContain('two copies of one server');
    expect(await scene.restoredValue()).toBe('d');
  });
});

describe('a second history in the same location', () => {
  type Change = (scene: Scene, copy: string) => Promise<unknown>;
  const restart = async (scene: Scene, dataDir: string, writes: number): Promise<void> => {
    await scene.stop();
    await scene.start({ dataDir });
    await scene.client.create('/value').catch(() => undefined);
    for (let at = 0; at < writes; at++) await scene.set('filler');
  };
  it.each<[string, Change]>([
    ['is empty', (scene) => restart(scene, join(scene.dir, 'empty'), 20)],
    ['was rolled back', (scene, copy) => restart(scene, copy, 0)],
    ['was rolled back and has used the same zxids again', (scene, copy) => restart(scene, copy, 20)],
    ['was restored from this backup', async (scene) => restart(scene, (await scene.restore()).dataDir, 0)],
    [
      'was given a snapshot',
      async (scene) => {
        const { out } = await scene.restore();
        await scene.corral(['snapshot', 'restore', out.trim(), '-y', '--admin', scene.admin]);
        await restart(scene, scene.dataDir, 0);
      },
    ],
  ])('begins when the server %s, and neither mixes with the old one nor pushes it out', async (_, change) => {
    const scene = await Scene.begin();
    await scene.ship();
    const copy = join(scene.dir, 'copy');
    cpSync(join(scene.dataDir, 'version-2'), join(copy, 'version-2'), { recursive: true });
    rmSync(join(copy, 'version-2', 'newestLog'));
    for (let at = 0; at < 9; at++) await scene.set('old');
    await scene.ship();
    await change(scene, copy);
    await scene.set('new');
    expect((await scene.ship()).err).toMatch(/starting (backup )?history [0-9a-f]{8}/);
    await scene.newChain('--keep', '1ms');
    await scene.backup('prune', '--keep', '1ms');
    const [old, young, ...more] = await scene.rows();
    expect(more).toEqual([]);
    expect(await scene.restore()).toMatchObject(failing(2, 'choose one with --history'));
    expect(await scene.restoredValue('--history', old.history, '--epoch', '5000')).toBe('old');
    expect(await scene.restoredValue('--history', young.history)).toBe('new');
    expect((await scene.backup('verify')).code).toBe(0);
  });

  it('does not let a late restore overrule the servers that run again', async () => {
    const scene = await Scene.begin();
    await scene.ship();
    const [{ history }] = await scene.rows();
    await restart(scene, (await scene.restore()).dataDir, 1);
    await scene.ship();
    expect(await scene.restore('--history', history)).toMatchObject(failing(2, '--epoch 2000'));
    expect(await scene.backup('prune', '--history', history)).toMatchObject(failing(2, 'confirm with -y'));
    await scene.backup('prune', '--history', history, '-y');
    expect(await scene.restoredValue()).toBe('filler');
  });
});

describe("a leader's clock that goes back", () => {
  async function anHourAhead(work: () => Promise<unknown>): Promise<void> {
    const { now } = Date;
    const clock = vi.spyOn(Date, 'now').mockImplementation(() => now() + 3_600_000);
    await work().finally(() => clock.mockRestore());
  }

  it('makes a moment ambiguous, which is refused', async () => {
    const scene = await Scene.begin();
    await scene.ship();
    const zxid = await scene.set('long ago');
    await anHourAhead(() => scene.set('at a wrong time'));
    await scene.set('good');
    await scene.ship();
    const time = await moment();
    await scene.set('bad');
    await scene.ship();
    expect(await scene.restore('--time', time)).toMatchObject(
      failing(1, `occurs twice in the log, first after zxid ${zxid}`),
    );
  });

  it('along with its data starts exactly one new history', async () => {
    const scene = await Scene.begin();
    const copy = join(scene.dir, 'copy');
    cpSync(join(scene.dataDir, 'version-2'), join(copy, 'version-2'), { recursive: true });
    rmSync(join(copy, 'version-2', 'newestLog'));
    await anHourAhead(() => scene.set('undone').then(() => scene.ship()));
    await scene.stop();
    await scene.start({ dataDir: copy });
    expect((await scene.ship()).err).toContain('were rolled back');
    await scene.set('new');
    expect((await scene.ship()).err).toBe('');
  });
});

describe('retention', () => {
  it('keeps every moment of the period, wherever that begins and wherever a removal is interrupted', async () => {
    const scene = await Scene.begin();
    const points: [value: string, time: string][] = [];
    await scene.ship();
    for (const value of ['a', 'b', 'c', 'd', 'e', 'f']) {
      await scene.set(value);
      points.push([value, await moment()]);
      await (points.length % 2 === 0 ? scene.newChain() : scene.ship());
    }
    const store = await openStore(scene.location, {});
    const left: number[] = [];
    for (const [at, [, start]] of points.entries()) {
      for (let isDone = false; !isDone;) {
        let removals = 0;
        const remove = (key: string) => (removals++ === 0 ? store.remove(key) : Promise.reject(new Error('killed')));
        const pruning = prune(await readCatalog({ ...store, remove }), 0, Date.parse(start));
        isDone = await pruning.then(Boolean, async () => sleep(20, false));
        for (const [value, time] of points.slice(at)) expect(await scene.restoredValue('--time', time)).toBe(value);
      }
      left.push((await scene.rows()).length);
    }
    expect(left).toEqual([4, 4, 3, 3, 2, 2]);
  });

  it('removes no chain whose successor is damaged', async () => {
    const scene = await Scene.begin();
    await scene.ship();
    await scene.set('a');
    await scene.newChain();
    writeFileSync((await scene.objects('snapshot'))[1], 'rot');
    expect(await scene.backup('prune', '--keep', '1ms')).toMatchObject(failing(1, 'no older backup was removed'));
    expect(await scene.rows()).toHaveLength(2);
  });

  it('removes an interrupted upload after a day, but never an unrelated file', async () => {
    const scene = await Scene.begin();
    await scene.ship();
    const now = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '');
    const part = `snapshot.000000.${'0'.repeat(32)}.gz`;
    const old = 'chain-20200101T000000Z-00000000-00000000';
    const files = [`${old}/${part}`, `chain-${now}-00000000-00000000/${part}`, `${old}/notes`, `chain-saw/${part}`];
    for (const file of files.map((name) => join(scene.location, name))) {
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, '');
    }
    expect((await scene.backup('verify')).code).toBe(0);
    expect((await scene.backup('prune', '--keep', '1s')).out).toBe(`removed ${old}\n`);
    expect(files.map((name) => existsSync(join(scene.location, name)))).toEqual([false, true, true, true]);
  });
});

describe('after a signal', () => {
  it('a directory still takes what is downloaded, and lets an unfinished upload be removed', async () => {
    const store = await openStore(tempDir(), {}, { signal: AbortSignal.abort() });
    await store.put('chain-a/part', Uint8Array.of(1));
    expect(await store.get('chain-a/part')).toHaveLength(1);
    await store.remove('chain-a/part');
    expect(await store.directories()).toEqual([]);
  });

  it('a run does not begin to prune', async () => {
    const scene = await Scene.begin();
    await scene.ship();
    await scene.set('a');
    await scene.newChain();
    const stop = new AbortController();
    const args = ['backup', 'run', scene.location, '--admin', scene.admin, '--keep', '1ms'];
    const ran = await scene.corral(args, { interrupted: stop.signal, onOut: () => stop.abort() });
    expect(ran).toMatchObject(failing(1, 'interrupted'));
    expect(await scene.rows()).toHaveLength(2);
  });
});
