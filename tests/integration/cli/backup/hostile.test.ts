// corral backup with damaged and forged objects, faulty servers and invalid arguments.

import { existsSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createHash } from 'node:crypto';
import { gunzipSync, gzipSync } from 'node:zlib';
import { appendRecord, logFileHeader } from '@corral/core';
import { JuteWriter } from '@corral/protocol';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { fetchAsOwner } from '../../../harness/admin-socket.ts';
import { listening, tunnelTo } from '../../../harness/scoped.ts';
import { Scene, failing, moment } from '../backups.ts';
import { virtualTime } from '../virtual-time.ts';
import { hashOf, recordsIn } from '../../../../packages/cli/src/commands/backup/objects.ts';
import { txnOf } from '../../../../packages/cli/src/commands/backup/source.ts';

const objectBytesMax = 128 << 20;

/** One chain with three segments, of which the second has two transactions. */
async function shipped(): Promise<{ scene: Scene; first: string }> {
  const scene = await Scene.begin();
  await scene.ship();
  const first = await scene.set('a');
  for (const values of [[], ['b', 'c'], ['d']]) {
    for (const value of values) await scene.set(value);
    await scene.ship();
  }
  return { scene, first };
}

/** Replaces an object, giving the new one a matching hash. */
function forge(file: string, bytes: Uint8Array): void {
  rmSync(file);
  writeFileSync(file.replace(/[0-9a-f]{32}(?=\.\w+$)/, hashOf(bytes)), bytes);
}

const unpacked = (file: string): Buffer => gunzipSync(readFileSync(file));

async function listen(answer: (request: IncomingMessage, response: ServerResponse) => unknown): Promise<string> {
  const server = createServer((request, response) => void answer(request, response));
  return await listening(server);
}

describe('a segment', () => {
  const withoutFirst = (log: Buffer): Buffer => Buffer.concat([logFileHeader(), log.subarray(recordsIn(log)[0].end)]);
  const bomb = (): Buffer => Buffer.concat(Array<Buffer>(129).fill(gzipSync(Buffer.alloc(1 << 20))));
  it.each<[string, (file: string) => void, string]>([
    ['is missing', (file) => rmSync(file), 'lacks the segment after'],
    ['is cut short', (file) => truncateSync(file, 30), 'does not have the hash'],
    ['is huge', (file) => truncateSync(file, objectBytesMax + 1), `exceeds ${objectBytesMax} bytes`],
    ['unpacks to too much', (file) => forge(file, bomb()), `exceeds ${objectBytesMax} bytes`],
    ['is no log', (file) => forge(file, gzipSync('something else altogether')), 'the transaction log is damaged'],
    ['is an empty log', (file) => forge(file, gzipSync(logFileHeader())), 'does not match the segment name'],
    ['lacks a transaction', (file) => forge(file, gzipSync(withoutFirst(unpacked(file)))), 'are missing'],
  ])('that %s is found, restores nothing wrong, and is shipped again', async (_, damage, problem) => {
    const { scene, first } = await shipped();
    damage((await scene.objects('log'))[1]);
    expect(await scene.backup('verify')).toMatchObject({ code: 1, out: expect.stringContaining(problem) as string });
    const refused = await scene.restore();
    expect(refused).toMatchObject(failing(1, problem));
    expect([refused.err.includes(first), existsSync(refused.dataDir)]).toEqual([true, false]);
    expect(await scene.restoredValue('--zxid', first)).toBe('a');
    const segments = await scene.objects('log');
    if (segments.length === 3) rmSync(segments[1]);
    await scene.ship();
    expect((await scene.backup('verify')).code).toBe(0);
    expect(await scene.restoredValue()).toBe('d');
  });

  it('with another transaction and the right checksums is found by the digest of the tree', async () => {
    const { scene } = await shipped();
    const file = (await scene.objects('log'))[1];
    const log = unpacked(file);
    const [record] = recordsIn(log);
    const forged = new JuteWriter();
    appendRecord(forged, txnOf(record).header, { kind: 'delete', code: 2, path: '/value' });
    forge(
      file,
      gzipSync(Buffer.concat([logFileHeader(), forged.bytes.subarray(0, forged.length), log.subarray(record.end)])),
    );
    expect((await scene.backup('verify')).out).toContain('does not match the logged digest');
    expect(await scene.restore()).toMatchObject(failing(1, '--ignore-digests'));
    expect((await scene.restore('--ignore-digests')).code).toBe(0);
  });
});

it.each(['2h', '120 minutes ago'])('--time %s counts back from now', async (age) => {
  const scene = await Scene.begin();
  await scene.ship();
  const before = Date.now();
  const [, asked] = /does not cover (\S+);/.exec((await scene.restore('--time', age)).err)!;
  const now = Date.parse(asked) + 7_200_000;
  expect([now >= before, now <= Date.now()]).toEqual([true, true]);
});

describe('a damaged snapshot', () => {
  it.each<[string, (file: string) => void]>([
    ['is missing', (file) => rmSync(file)],
    ['has rotted', (file) => writeFileSync(file, 'rot')],
  ])('that %s is replaced by the one before and its log', async (_, damage) => {
    const { scene } = await shipped();
    await scene.newChain();
    await scene.set('e');
    await scene.ship();
    const [older, newer] = await scene.objects('snapshot');
    damage(newer);
    expect((await scene.backup('verify')).code).toBe(1);
    expect(await scene.restoredValue()).toBe('e');
    damage(older);
    expect(await scene.restore()).toMatchObject(failing(1, 'snapshot.000000'));
  });
});

describe('a manifest', () => {
  const changed = (fields: object) => (file: string) =>
    forge(file, Buffer.from(JSON.stringify({ ...(JSON.parse(readFileSync(file, 'utf8')) as object), ...fields })));
  it.each<[string, (file: string) => void, string]>([
    ['is gone', (file) => renameSync(file, `${file}.away`), 'the manifest of backup'],
    ['is no JSON', (file) => forge(file, Buffer.from('{')), 'unknown format'],
    ['is of a later release', changed({ format: 2 }), 'a later release'],
    ['points out of its directory', changed({ parts: ['../../../etc/passwd'] }), 'is not a manifest'],
    ['has an impossible time', changed({ time: 1e300 }), 'is not a manifest'],
  ])('that %s does not make an older state pass for the newest', async (_, damage, problem) => {
    const { scene, first } = await shipped();
    await scene.newChain();
    await scene.set('e');
    await scene.ship();
    damage((await scene.objects('manifest'))[1]);
    expect(await scene.restore()).toMatchObject(failing(1, problem));
    expect(await scene.backup('prune', '--keep', '1ms')).toMatchObject({ code: 0, out: '' });
    expect(await scene.restoredValue('--zxid', first)).toBe('a');
  });
});

describe('a server', () => {
  interface Answer {
    headers: Record<string, string>;
    body: Buffer;
  }
  /** Passes requests on to the real server, and changes the answers to one command. */
  const liar = (scene: Scene, command: string, lie: (answer: Answer, response: ServerResponse) => unknown) =>
    listen(async ({ url = '' }, response) => {
      const real = await fetchAsOwner(scene.dataDir, url);
      const answer = { headers: Object.fromEntries(real.headers), body: Buffer.from(await real.arrayBuffer()) };
      delete answer.headers['content-length'];
      delete answer.headers['transfer-encoding'];
      if (url.includes(command)) lie(answer, response);
      if (!response.headersSent) response.writeHead(200, answer.headers).end(answer.body);
    });
  const withoutSecond = ({ body }: Answer): Buffer => {
    const { offset, end } = recordsIn(body).at(1) ?? { offset: 0, end: 0 };
    return Buffer.concat([body.subarray(0, offset), body.subarray(end)]);
  };

  it.each<[string, string, Parameters<typeof liar>[2], string]>([
    ['cuts its snapshot short', 'snapshot', (one) => (one.body = one.body.subarray(0, 200)), 'is damaged'],
    ['names its snapshot wrongly', 'snapshot', (one) => (one.headers['last_zxid'] = '0x2'), 'does not match its log'],
    ['falls silent', 'snapshot', (one, to) => to.writeHead(200, one.headers).write('ZKSN'), 'no answer within'],
    ['sends a damaged log', 'after', (one) => (one.body[40] ^= 1), 'is damaged'],
    ['leaves a transaction out', 'after', (one) => (one.body = withoutSecond(one)), 'not in order'],
    ['sends a path for a history', 'txn_log', (one) => (one.headers['history'] = '../../x'), 'not a Corral server'],
    ['redirects', 'txn_log', (_, to) => to.writeHead(302, { location: 'http://127.0.0.1:1' }).end(), 'redirect'],
    [
      'is Apache',
      'txn_log',
      (_, to) => to.writeHead(404).end('{"error":"Unknown command: x"}'),
      'the server is not Corral',
    ],
  ])('that %s does not corrupt the backup, and another one is used', async (_, command, lie, problem) => {
    const scene = await Scene.begin();
    await scene.ship();
    for (const value of ['a', 'b']) await scene.set(value);
    const clock = problem === 'no answer within' ? virtualTime() : undefined;
    const admin = await liar(scene, command, (answer, response) => {
      lie(answer, response);
      // The delay lets the first bytes arrive. If they are late, the wait for the headers times out instead.
      setTimeout(() => void clock?.advance(1000), 500);
    });
    const args = ['--snapshot-every', '1ms', '--timeout', problem === 'no answer within' ? '1s' : '5m'];
    expect((await scene.backup('run', '--admin', admin, ...args)).err).toContain(problem);
    expect(await scene.rows()).toHaveLength(1);
    expect((await scene.backup('run', '--admin', `${admin},${scene.admin}`, ...args)).code).toBe(0);
    expect((await scene.backup('verify')).code).toBe(0);
    expect(await scene.restoredValue()).toBe('b');
  });

  async function snapshotDated(scene: Scene, time: number): Promise<void> {
    const admin = await liar(scene, 'txn_log', (one) => (one.headers['server_time'] = String(time)));
    const ran = await scene.backup('run', '--admin', admin, '--snapshot-every', '1ms');
    expect(ran).toMatchObject(failing(0, 'snapshot at'));
  }

  it('whose clock is behind does not bring a later transaction into a restore', async () => {
    const scene = await Scene.begin();
    await scene.ship();
    const behind = Date.parse(await moment());
    await scene.set('good');
    const time = await moment();
    await scene.set('bad');
    await snapshotDated(scene, behind);
    await scene.set('later');
    await scene.ship();
    expect(await scene.restoredValue('--time', time)).toBe('good');
  });

  it('whose clock is ahead keeps no transaction out of a restore, and puts off no snapshot', async () => {
    const scene = await Scene.begin();
    await scene.ship();
    await snapshotDated(scene, Date.now() + 365 * 86_400_000);
    await scene.set('good');
    const time = await moment();
    await scene.set('bad');
    expect((await scene.ship()).err).toContain('snapshot at');
    await scene.set('last');
    expect((await scene.ship()).err).toBe('');
    expect([await scene.restoredValue('--time', time), await scene.restoredValue()]).toEqual(['good', 'last']);
  });

  it('of another ensemble among the members is refused', async () => {
    const [scene, other] = [await Scene.begin(), await Scene.begin()];
    const ran = await scene.backup('run', '--admin', `${scene.admin},${other.admin}`);
    expect(ran).toMatchObject(failing(1, 'different histories'));
  });

  it('gives its log only to an administrator, whose password appears nowhere', async () => {
    const superDigest = `super:${createHash('sha1').update('super:hunter2').digest('base64')}`;
    const scene = await Scene.begin({ 'DigestAuthenticationProvider.superDigest': superDigest });
    const admin = await tunnelTo(scene.admin);
    const as = (identity: string) =>
      scene.corral(['backup', 'run', scene.location, '--admin', admin], { env: { CORRAL_AUTH: identity } });
    const runs = [await as(''), await as('digest:super:hunter3'), await as('digest:super:hunter\n2')];
    runs.push(await as('digest:super:hunter2\n'));
    expect(runs.map(({ code }) => code)).toEqual([4, 4, 2, 0]);
    expect(JSON.stringify(runs)).not.toContain('hunter');
    const headers = { authorization: 'digest super:hunter2' };
    for (const after of ['', '-1', '0x', '0xffffffffffffffff', '../x'])
      expect((await fetch(`http://${scene.admin}/commands/txn_log?after=${after}`, { headers })).status).toBe(400);
  });
});

describe('a bucket', () => {
  const keys = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'hunter2', AWS_ENDPOINT_URL: 'http://127.0.0.1:1' };
  beforeEach(() => {
    vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
    return () => void vi.unstubAllEnvs();
  });

  it('is tried three times on failure, and is rejected if it stores nothing', async () => {
    const scene = await Scene.begin();
    let [status, requests] = [503, 0];
    const at = await listen((request, response) => {
      requests++;
      const isGet = request.method === 'GET' && request.url?.includes('?') === false;
      request
        .resume()
        .on('end', () => response.writeHead(isGet ? 404 : status).end('<ListBucketResult></ListBucketResult>'));
    });
    const env = { ...keys, AWS_ENDPOINT_URL: `http://${at}` };
    const run = () => scene.corral(['backup', 'run', 's3://bucket', '--admin', scene.admin], { env });
    expect(await run()).toMatchObject(failing(1, '503'));
    expect(requests).toBe(3);
    status = 200;
    expect(await run()).toMatchObject(failing(1, 'did not return the manifest'));
  });

  it.each([
    ['a web page', '<html>Please log in</html>', 'not a list of objects'],
    ['a part of a list', '<ListBucketResult><Contents><Key>chain-</Key></Contents>', 'not a list of objects'],
    ['an empty list', '<ListBucketResult></ListBucketResult>\n', 'did not return the manifest'],
  ])('that answers everything with %s does not pass for a backup', async (_, page, problem) => {
    const scene = await Scene.begin();
    const at = await listen((request, response) => request.resume().on('end', () => response.end(page)));
    const env = { ...keys, AWS_ENDPOINT_URL: `http://${at}` };
    const ran = await scene.corral(['backup', 'run', 's3://bucket', '--admin', scene.admin], { env });
    expect([ran.code > 0, ran.out, ran.err]).toEqual([true, '', expect.stringContaining(problem)]);
  });

  it('and the rest of the command line are checked, without repeating a secret', async () => {
    const scene = await Scene.begin();
    const mistakes: [args: string, env: Record<string, string>, text: string][] = [
      ['list s3://id:hunter2@bucket', keys, 'keys go into the environment'],
      ['list https://id:hunter2@host/bucket', keys, 'a directory or s3://'],
      ['list s3://bucket/../other', keys, 'expected s3://'],
      ['list s3://bucket', { ...keys, AWS_ACCESS_KEY_ID: '' }, 'AWS_ACCESS_KEY_ID'],
      ['list s3://bucket', { ...keys, AWS_ENDPOINT_URL: 'http://id:hunter2@host' }, 'nothing more'],
      ['list s3://bucket', { ...keys, AWS_SESSION_TOKEN: 'hunter2\nx' }, 'white space'],
      [`list ${scene.location}`, {}, 'no such file or directory'],
      [`run ${scene.location}/not/mounted --admin ${scene.admin}`, {}, 'no such file or directory'],
      ['run x --interval 1s', {}, 'needs --follow'],
      ['prune x --keep 7', {}, 'needs a unit'],
      [`restore ${scene.dir} --data-dir=`, {}, '--data-dir is empty'],
      ['prune x', {}, 'either --keep or --history'],
      ['restore x --data-dir y --time 2026-01-31T12:00', {}, 'has no time zone'],
      ['restore x --data-dir y --time 5', {}, 'an age such as 5m'],
      ['restore x --data-dir y --time 2026-02-30T12:00Z', {}, 'not a timestamp'],
      ['restore x --data-dir y --time 2026-01-31T12:00Z --zxid 1', {}, 'cannot be used with'],
    ];
    for (const [args, env, text] of mistakes) {
      const ran = await scene.corral(['backup', ...args.split(' ')], { env });
      expect(ran, args).toMatchObject(failing(2, text));
      expect(ran.err).not.toContain('hunter2');
    }
    expect(await scene.corral(['backup', 'verify', scene.dir])).toMatchObject(failing(1, 'there is no backup'));
    expect(await scene.backup('run', '--admin', '127.0.0.1:1', '--timeout', '1s')).toMatchObject(
      failing(3, 'admin.serverAddress'),
    );
  });
});
