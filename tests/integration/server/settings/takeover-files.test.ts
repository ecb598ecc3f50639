// No way of deleting snapshots and logs reaches those from before a takeover, unless the operator asks for it.

import * as fs from 'node:fs';
import { basename, join } from 'node:path';
import type { FlatSettings } from '@corral/config';
import { snapshotsIn } from '@corral/core';
import { formatZxid } from '@corral/protocol';
import { expect, it } from 'vitest';
import { eventually } from '../../../harness/wait.ts';
import { Scene } from '../../cli/backups.ts';

const dataName = /^(log|snapshot)\.[\da-f]+$/;
const noHistory = { 'history.retainHours': 0 };

class Takeover {
  readonly scene: Scene;
  readonly #logDir: FlatSettings;
  /** The names of ZooKeeper's files. */
  theirs: string[] = [];
  firstWrite = '';

  constructor(scene: Scene, logDir: FlatSettings) {
    this.scene = scene;
    this.#logDir = logDir;
  }

  static async begin(hasLogDir = false): Promise<Takeover> {
    const scene = await Scene.begin();
    await scene.stop();
    fs.rmSync(scene.dataDir, { recursive: true });
    const takeover = new Takeover(scene, hasLogDir ? { dataLogDir: join(scene.dir, 'logs') } : {});
    await takeover.runAsZooKeeper();
    return takeover;
  }

  /** The snapshots and logs, wherever they are. */
  get paths(): string[] {
    const all = fs.readdirSync(this.scene.dir, { recursive: true, encoding: 'utf8' });
    return all.filter((path) => dataName.test(basename(path))).map((path) => join(this.scene.dir, path));
  }

  get gone(): string[] {
    const left = this.paths.map((path) => basename(path));
    return this.theirs.filter((name) => !left.includes(name));
  }

  get inPlace(): string[] {
    return snapshotsIn(fs.readdirSync(this.file('.'))).map(({ name }) => name);
  }

  file(name: string): string {
    return join(this.scene.dataDir, 'version-2', name);
  }

  /** Leaves what ZooKeeper leaves: preallocated logs, and Corral's own files as they were. All is a week old. */
  async runAsZooKeeper(): Promise<void> {
    const own = ['newestLog', 'roster'].map((name) => this.file(name));
    const [before, saved] = [this.paths, own.map((file) => fs.existsSync(file) && fs.readFileSync(file))];
    await this.start({ 'autopurge.purgeInterval': 0 });
    await this.write();
    await this.scene.stop();
    for (const [at, bytes] of saved.entries())
      if (bytes === false) fs.rmSync(own[at]);
      else fs.writeFileSync(own[at], bytes);
    const lastWeek = new Date(Date.now() - 7 * 86_400_000);
    for (const path of this.paths) {
      if (basename(path).startsWith('log.') && !before.includes(path)) fs.appendFileSync(path, Buffer.alloc(1 << 16));
      fs.utimesSync(path, lastWeek, lastWeek);
    }
    this.theirs = this.paths.map((path) => basename(path));
  }

  async start(settings: FlatSettings = {}): Promise<void> {
    await this.scene.stop();
    await this.scene.start({ ...this.#logDir, ...settings });
  }

  async write(): Promise<void> {
    const { host } = this.scene.server!.server;
    for (let i = 0; i < 5; i++) {
      await this.scene.client.put('/value', `${i}`);
      this.firstWrite ||= formatZxid(host.engine.inspect().tree.lastZxid);
      await host.storeSnapshot();
      host.disk.roll();
    }
  }

  /** Writes until a purge has deleted files of Corral. */
  async outgrow(): Promise<void> {
    await this.write();
    this.scene.server!.server.settings.change({ 'history.retainHours': '0' });
    await eventually(() => expect(this.inPlace).toHaveLength(3));
  }

  purge(...flags: string[]) {
    const logDir = Object.values(this.#logDir).flatMap((dir) => ['--data-log-dir', String(dir)]);
    return this.scene.corral(['purge', this.scene.dataDir, ...logDir, '-y', ...flags]);
  }
}

it.each([false, true])('they outlast restarts and purges, until corral purge (dataLogDir: %s)', async (hasLogDir) => {
  const takeover = await Takeover.begin(hasLogDir);
  const { scene } = takeover;
  await takeover.start();
  // The first measurement precedes the record of the takeover. Of the logs, only the server's new one counts.
  await eventually(() => expect(scene.server!.server.facts.disk.gauges().history_bytes).toBeLessThan(2 << 16));
  await takeover.start();
  await takeover.outgrow();
  expect(takeover.gone).toEqual([]);
  // ZooKeeper would replay across a gap.
  await eventually(() =>
    expect(takeover.paths.filter((path) => path.includes('/takeover/'))).toHaveLength(takeover.theirs.length),
  );
  const logs = hasLogDir ? ['--data-log-dir', join(scene.dir, 'logs/version-2/takeover')] : [];
  const past = await scene.corral([
    'get',
    '/value',
    '--at',
    takeover.firstWrite,
    '--data-dir',
    takeover.file('takeover'),
    ...logs,
  ]);
  expect(past.out.trim(), past.err).toBe('0');
  expect(await takeover.purge()).toMatchObject({ code: 0 });
  expect(takeover.gone).toEqual(takeover.theirs);
  expect(fs.existsSync(takeover.file('takeover'))).toBe(false);
});

const keeping: readonly (readonly [string, (takeover: Takeover) => Promise<unknown>])[] = [
  ['a size limit', (takeover) => takeover.start({ 'history.maxSizeInMb': 0 })],
  [
    'a retain count, with which ZooKeeper does not purge',
    (takeover) => takeover.start({ 'autopurge.snapRetainCount': 3 }),
  ],
  ...[{}, { 'autopurge.purgeInterval': 0 }].map(
    (settings) =>
      [
        `a hot change of the interval, after a start with ${JSON.stringify(settings)}`,
        async (takeover: Takeover) => {
          await takeover.start(settings);
          takeover.scene.server!.server.settings.change({ 'autopurge.purgeInterval': '2' });
        },
      ] as const,
  ),
  [
    'a second takeover',
    async (takeover) => {
      await takeover.start();
      await takeover.outgrow();
      await takeover.scene.stop();
      await takeover.runAsZooKeeper();
      await takeover.start();
    },
  ],
  ...['', '1 0\n', undefined].map(
    (text) =>
      [
        `the record ${JSON.stringify(text)}`,
        async (takeover: Takeover) => {
          await takeover.start();
          if (text === undefined) fs.rmSync(takeover.file('takeover/upTo'));
          else fs.writeFileSync(takeover.file('takeover/upTo'), text);
          await takeover.start();
        },
      ] as const,
  ),
];

it.each(keeping)('they outlast %s', async (_what, prepare) => {
  const takeover = await Takeover.begin();
  await prepare(takeover);
  await takeover.outgrow();
  expect(takeover.gone).toEqual([]);
});

it('they outlast a snapshot that replaces the history', async () => {
  const takeover = await Takeover.begin();
  await takeover.start({ 'autopurge.purgeInterval': 0 });
  const { disk, engine } = takeover.scene.server!.server.host;
  await new Promise((done) => disk.install(2 ** 30, engine.snapshotSource(), undefined, done));
  expect(takeover.inPlace).toHaveLength(1);
  expect(takeover.gone).toEqual([]);
});

it.each(['at the first start', 'later'])('autopurge.purgeInterval deletes them, if it is set %s', async (when) => {
  const takeover = await Takeover.begin();
  if (when === 'later') {
    await takeover.start(noHistory);
    await takeover.outgrow();
  }
  await takeover.start({ 'autopurge.purgeInterval': 1 });
  await eventually(() => expect(takeover.gone).toContain('snapshot.0'));
  await eventually(() => expect(fs.existsSync(takeover.file('takeover'))).toBe(false));
});

it.each(['before', 'after'])(
  'corral purge deletes them %s the first start, and spares the later history',
  async (when) => {
    const takeover = await Takeover.begin();
    const now = new Date();
    for (const path of takeover.paths) fs.utimesSync(path, now, now);
    if (when === 'after') {
      await takeover.start();
      await takeover.write();
    }
    await takeover.purge();
    expect(takeover.inPlace).toHaveLength(when === 'after' ? 6 : 3);
  },
);

it('a directory of Corral is no takeover, even without its list of logs', async () => {
  const scene = await Scene.begin();
  await scene.stop();
  for (const name of ['newestLog', 'roster']) fs.rmSync(join(scene.dataDir, 'version-2', name));
  await scene.start();
  expect(fs.readdirSync(join(scene.dataDir, 'version-2'))).not.toContain('takeover');
});
