// For each kind of gap, all five readers of the log name the same one, and a backup that succeeds can be restored.

import { cpSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { basename, dirname, join } from 'node:path';
import { logFilesIn, snapshotsIn } from '@corral/core';
import { cachesOf } from '@corral/member';
import { formatZxid } from '@corral/protocol';
import { expect, it } from 'vitest';
import { fetchAsOwner } from '../../../harness/admin-socket.ts';
import { freePorts } from '../../../harness/ports.ts';
import { listening } from '../../../harness/scoped.ts';
import { Scene } from '../backups.ts';

type Gap = Record<'after' | 'upTo' | 'reason', string>;
type Logs = Record<string, { path: string; first: number; last: number }>;

/**
 * Three epochs with the logs a b c, d, and e f, and a backup that ends in a. Each log sets one node three times, so no
 * later snapshot shows what an earlier log wrote. The session survives, so each epoch begins with a write.
 */
async function history(): Promise<{ scene: Scene; logs: Logs; start: () => Promise<void> }> {
  const scene = await Scene.begin();
  const [clientPort, ...ports] = await freePorts(3);
  const settings = { clientPort, standaloneEnabled: false, 'server.1': `127.0.0.1:${ports.join(':')}` };
  await scene.stop();
  rmSync(join(scene.dataDir, 'version-2'), { recursive: true });
  writeFileSync(join(scene.dataDir, 'myid'), '1');
  await scene.start(settings);
  await scene.client.create('/value', '');
  const start = (): Promise<void> => scene.startServer(settings);
  const logs: Logs = {};
  for (const name of 'abcdef') {
    let last = 0;
    for (const count of [1, 2, 3]) last = Number(await scene.set(`value ${name}${count}`));
    const dir = join(scene.dataDir, 'version-2');
    const file = logFilesIn(readdirSync(dir)).at(-1)!;
    logs[name] = { path: join(dir, file.name), first: file.zxid, last };
    if (name === 'a') await scene.ship();
    if ('abe'.includes(name)) {
      await scene.server!.server.host.storeSnapshot();
      scene.server!.server.host.disk.roll();
    } else await scene.server!.stop();
    if ('cd'.includes(name)) await start();
  }
  return { scene, logs, start };
}

/** Flips the byte at a distance from a value. */
function damage(path: string, value: string, distance = 0): void {
  const bytes = readFileSync(path);
  bytes[bytes.indexOf(`value ${value}`) + distance] ^= 0x40;
  writeFileSync(path, bytes);
}

/** From the value of a setData of /value back to the start of its record. */
const recordStart = -58;
const cutBefore = (path: string, value: string): void =>
  truncateSync(path, readFileSync(path).indexOf(`value ${value}`) + recordStart);

/** The harm, and the zxids on both sides of the gap. */
const kinds: [string, (logs: Logs) => void, (logs: Logs) => number[]][] = [
  ['nothing lost', () => undefined, () => []],
  ['a log lost inside an epoch', ({ b }) => rmSync(b.path), ({ a, c }) => [a.last, c.first]],
  ['the last log of an epoch lost', ({ c }) => rmSync(c.path), ({ b, d }) => [b.last, d.first]],
  ['a whole epoch lost', ({ d }) => rmSync(d.path), ({ c, e }) => [c.last, e.first]],
  ['an epoch cut between two records', ({ c }) => cutBefore(c.path, 'c3'), ({ c, d }) => [c.last - 1, d.first]],
  ['a damaged value', ({ b }) => damage(b.path, 'b2'), ({ b }) => [b.first, b.last]],
  ['a damaged length', ({ b }) => damage(b.path, 'b2', recordStart + 9), ({ b }) => [b.first, b.last]],
  ['a damaged end of an epoch', ({ c }) => damage(c.path, 'c3'), ({ c, d }) => [c.last - 1, d.first]],
  ['a SNAP whose gap is not filled', snap, ({ b, f }) => [b.last, f.first]],
];

/** Leaves the files of a member that stopped after b, and received the snapshot at the end of e. */
function snap({ a, b, c, d, e }: Logs): void {
  const dir = dirname(a.path);
  const older = snapshotsIn(readdirSync(dir)).filter(({ zxid }) => zxid <= b.last);
  mkdirSync(join(dir, 'history'));
  for (const name of [basename(a.path), basename(b.path), ...older.map((one) => one.name)])
    renameSync(join(dir, name), join(dir, 'history', name));
  for (const { path } of [c, d, e]) rmSync(path);
}

const gapsInText = (text: string): Gap[] =>
  [...text.matchAll(/a gap after (\w+) up to (\w+): ([^;\n]+)/g)].map(([, after, upTo, reason]) => ({
    after,
    upTo,
    reason,
  }));
const gapsInJson = (text: string): Gap[] => (JSON.parse(text) as { gaps: Gap[] }).gaps;
const get = async (scene: Scene, route: string): Promise<string> =>
  (await fetch(`http://${scene.admin}/api/v1/${route}`)).text();

async function gapsOfTxns(scene: Scene, order: string): Promise<Gap[]> {
  const gaps: Gap[] = [];
  for (let from = ''; ;) {
    const page = JSON.parse(await get(scene, `txns?skipDamaged=true&limit=2&order=${order}${from}`)) as {
      gaps: Gap[];
      next: string | null;
    };
    gaps.push(...page.gaps);
    if (page.next === null) return gaps;
    from = `&from=${page.next}`;
  }
}

it.each(kinds)('all readers agree on %s', async (_, harm, sides) => {
  const { scene, logs, start } = await history();
  harm(logs);
  await start();
  const [last, next] = sides(logs);
  const doctor = await scene.corral(['doctor', '--data-dir', scene.dataDir]);
  const gaps = gapsInText(doctor.out);
  expect(gaps).toMatchObject(last ? [{ after: formatZxid(last), upTo: formatZxid(next - 1) }] : []);
  expect(doctor.code).toBe(harm === snap ? 0 : gaps.length);

  for (const order of ['oldest', 'newest']) expect(await gapsOfTxns(scene, order)).toEqual(gaps);
  const events = (await get(scene, 'changes?after=oldest&follow=false')).trim().split('\n');
  expect(events.flatMap((line) => (JSON.parse(line) as { gap?: Gap }).gap ?? [])).toEqual(gaps);

  // Old values need a snapshot, so a replay continues only at the first one after the gap.
  const snapshot = [logs.b, logs.e].find((log) => log.last >= next - 1);
  const unknown = gaps.map((gap) => ({ ...gap, upTo: formatZxid(snapshot!.last) }));
  for (const path of ['/value', '/unrelated']) {
    expect(gapsInJson(await get(scene, `history?path=${path}`))).toEqual(unknown);
    for (const source of [`--admin=${scene.admin}`, `--data-dir=${scene.dataDir}`]) {
      const { code, out } = await scene.corral(['history', path, '-o', 'json', source]);
      expect([code, gapsInJson(out)]).toEqual([gaps.length, unknown]);
    }
  }

  expect(gapsInText((await scene.shipWithCode(gaps.length)).err)).toEqual(gaps);
  expect(await scene.backup('verify')).toMatchObject({ code: 0 });
  expect(await scene.restoredValue()).toBe('value f3');
});

it('a backup run replaces a chain that lacks the end of an epoch', async () => {
  const { scene, logs, start } = await history();
  rmSync(logs.c.path);
  await start();
  // Earlier releases did not notice this gap.
  cachesOf(scene.server!.server.host).proven.add(`${logs.b.last} ${logs.d.first}`);
  const gap = { after: formatZxid(logs.b.last), upTo: formatZxid(logs.d.first - 1) };
  expect(gapsInText((await scene.shipWithCode(1)).err)).toMatchObject([gap]);
  expect(await scene.restoredValue()).toBe('value f3');
  // They also left the broken chain as the newest one.
  rmSync(join(scene.location, (await scene.rows())[1].chain), { recursive: true });
  expect(gapsInText((await scene.shipWithCode(1)).err)).toMatchObject([gap]);
  expect(await scene.restoredValue()).toBe('value f3');
  expect(gapsInText((await scene.ship()).err)).toEqual([]);
});

it('a purge is a gap only for the readers that were behind it', async () => {
  const { scene, logs, start } = await history();
  const dir = dirname(logs.a.path);
  for (const { name, zxid } of snapshotsIn(readdirSync(dir))) if (zxid < logs.b.last) rmSync(join(dir, name));
  for (const { path } of [logs.a, logs.b]) rmSync(path);
  await start();
  expect(gapsInText((await scene.corral(['doctor', '--data-dir', scene.dataDir])).out)).toEqual([]);
  for (const route of ['txns', 'txns?order=newest', 'history?path=/value'])
    expect(gapsInJson(await get(scene, route))).toEqual([]);
  const gap = { after: formatZxid(logs.a.last), upTo: formatZxid(logs.b.last) };
  expect(JSON.parse(await get(scene, `changes?after=${gap.after}`))).toMatchObject({ type: 'compacted', gap });
  expect(gapsInText((await scene.shipWithCode(1)).err)).toMatchObject([gap]);
  expect(await scene.restoredValue()).toBe('value f3');
});

it('the CLI reads from one server what another lacks', async () => {
  const { scene, logs, start } = await history();
  const other = await Scene.begin();
  await other.stop();
  rmSync(other.dataDir, { recursive: true });
  cpSync(scene.dataDir, other.dataDir, { recursive: true });
  for (const { path } of [logs.b, logs.d]) rmSync(path);
  rmSync(logs.c.path.replace(scene.dataDir, other.dataDir));
  await start();
  await other.startServer({ standaloneEnabled: false, 'server.1': `127.0.0.1:${(await freePorts(2)).join(':')}` });
  const admin = `--admin=${scene.admin},${other.admin}`;
  const { code, out, err } = await scene.corral(['history', '/value', '-o', 'ndjson', admin]);
  expect([code, out.trim().split('\n').length], err).toEqual([0, 19]);
  // No server has both the end of one epoch and the start of the next, which a chain needs as proof.
  const run = await scene.backup('run', admin);
  expect([run.code, gapsInText(run.err)]).toMatchObject([1, [{ after: formatZxid(logs.b.last) }]]);
  expect(await scene.restoredValue('--zxid', formatZxid(logs.b.last))).toBe('value b3');
  expect(await scene.restoredValue()).toBe('value f3');
});

it.each(['before a response', 'in a response'])('the CLI repeats reads whose connection closes %s', async (when) => {
  const scene = await Scene.begin();
  const seen = new Set<string>();
  const relay = createServer((request, response) => {
    const url = request.url!;
    const breaks = !seen.has(url);
    seen.add(url);
    if (breaks && when === 'before a response') return void request.socket.destroy();
    void fetchAsOwner(scene.dataDir, url).then(async (answer) => {
      const bytes = Buffer.from(await answer.arrayBuffer());
      response.writeHead(answer.status, Object.fromEntries(answer.headers));
      if (breaks && url.includes('?')) response.write(bytes.subarray(0, bytes.length >> 1), () => request.socket.end());
      else response.end(bytes);
    });
  });
  const admin = `--admin=${await listening(relay)}`;
  expect(await scene.corral(['get', '/value', '--at', 'now', admin])).toMatchObject({
    code: 0,
    out: expect.stringContaining('first') as string,
  });
});
