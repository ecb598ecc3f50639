// Which deletes a restore without --at reverts, and how the list of deletions shows them.

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@corral/client';
import type { Client } from '@corral/client';
import { formatSessionId } from '@corral/protocol';
import { describe, expect, it, onTestFinished } from 'vitest';
import { tempDir } from '../../../harness/fixtures.ts';
import { flipByte } from '../../server/api/operations.ts';
import { printedCommand } from './advice.ts';
import { failure, scene, stoppedClock } from './scene.ts';

async function shop() {
  const base = await scene({ 'console.mode': 'write' });
  const client = async (name: string): Promise<Client> => {
    const other = await connect(base.env.CORRAL_SERVER, { name });
    onTestFinished(() => other.close());
    return other;
  };
  const enqueue = async (data = 'old') =>
    (await base.zk.create('/app/q/n-', data, { mode: 'persistentSequential' })).path;
  const rules = Array.from({ length: 12 }, (_, at) => `/app/rules/r${at}`);
  for (const path of ['/app', '/app/q', '/app/rules', ...rules]) await base.zk.create(path, 'old');
  const count = async (path: string) => (await base.zk.children(path)).children.length;
  const follow = ({ err }: { err: string }, label: string) => base.plain(`${printedCommand(err, label)!.join(' ')} -y`);
  return { ...base, follow, client, enqueue, rules, count };
}

describe('a restore of what is missing', () => {
  it('names what a consumer took, and lets the operator correct the choice', async () => {
    const { corral, plain, client, enqueue, rules, count } = await shop();
    const [consumer, first] = [await client('worker'), await client('first')];
    for (const path of [await enqueue(), await enqueue(), await enqueue()].slice(0, 2)) await consumer.delete(path);
    for (const path of rules.slice(2)) await first.delete(path);
    await plain('rm -r -y /app');
    const { out } = await corral(`restore /app -y --exclude ${formatSessionId(first.session!.id)}`);
    expect(out).toMatch(/Left out: 2 nodes .* consumed, .*worker.*\n {2}\/app\/q\/n-0000000001/);
    expect([await count('/app/q'), await count('/app/rules')]).toEqual([1, 2]);
    await corral(`restore /app -y --include all`);
    expect([await count('/app/q'), await count('/app/rules')]).toEqual([3, 12]);
    expect(await corral('restore /app -y --include 0x1')).toMatchObject(failure(5, 'has deleted no node'));
  });

  it('leaves a recreated parent alone, unless told to overwrite it', async () => {
    const { zk, corral, plain, text } = await shop();
    await plain('rm -r -y /app');
    await zk.create('/app', 'new');
    expect((await corral('history / --deleted')).out).toContain('delete /app (14 nodes)');
    expect(await corral('restore /app -y')).toMatchObject(failure(6, 'other data or another ACL: /app\n'));
    expect(await corral('restore /app -y --keep-recreated')).toMatchObject({ code: 0 });
    expect([await text('/app'), await text('/app/rules/r0')]).toEqual(['new', 'old']);
    await corral('restore /app -y --overwrite');
    expect(await text('/app')).toBe('old');
  });

  it('names the ways on if a client keeps writing a node that it should overwrite', async () => {
    const { zk, corral, plain, text } = await shop();
    await plain('rm -r -y /app');
    await zk.create('/app', '1');
    let writing: Promise<unknown> | undefined;
    const ran = await corral('restore /app -y --overwrite', { onOut: () => void (writing ??= zk.set('/app', '2')) });
    await writing;
    expect(ran).toMatchObject(failure(6, 'stop the clients that write them and restore again'));
    expect(ran.err).toContain('use --keep-recreated instead of --overwrite');
    expect(await corral('restore /app -y --keep-recreated')).toMatchObject({ code: 0 });
    expect([await text('/app'), await text('/app/rules/r0')]).toEqual(['2', 'old']);
  });

  it('fails while the delete goes on', async () => {
    const { corral, client, rules, count, zxid } = await shop();
    const operator = await client('operator');
    for (const path of rules.slice(1)) await operator.delete(path);
    const line = `restore /app -y --deletion ${zxid()}`;
    let deleting: Promise<unknown> | undefined;
    const ran = await corral(line, { onOut: () => void (deleting ??= operator.delete(rules[0])) });
    expect(ran).toMatchObject(failure(6, 'went on deleting'));
    expect(await corral(`${line} --include all`)).toMatchObject({ code: 0 });
    expect(await count('/app/rules')).toBe(12);
  });

  it('fails if an item with the same data takes a lost number after the plan', async () => {
    const { zk, corral, plain, enqueue } = await shop();
    await enqueue();
    await plain('rm -r -y /app');
    await zk.ensurePath('/app/q');
    let producing: Promise<unknown> | undefined;
    const ran = await corral('restore /app -y', { onOut: () => void (producing ??= enqueue()) });
    expect(ran).toMatchObject(failure(6, '/app/q/n-0000000000'));
  });

  it('takes imported items for the lost ones, and does not revive them once they are consumed', async () => {
    const { zk, corral, plain, enqueue, count } = await shop();
    const items = [await enqueue(), await enqueue()];
    const file = (await plain('export /app')).out;
    await enqueue('after the export');
    await plain('rm -r -y /app');
    expect(await plain('import file /app', { files: { file } })).toMatchObject({ code: 0 });
    expect(await corral('restore /app -y')).toMatchObject({ code: 0 });
    for (const path of items) await zk.delete(path);
    await corral('restore /app -y');
    expect(await count('/app/q')).toBe(1);
  });

  it('does not revive a restored item of the largest size once it is consumed', async () => {
    const { zk, corral, plain, enqueue, count } = await shop();
    const item = await enqueue('x'.repeat(1_048_400));
    await plain('rm -r -y /app');
    expect(await corral('restore /app -y')).toMatchObject({ code: 0 });
    await zk.delete(item);
    expect(await corral('restore /app -y')).toMatchObject({ code: 0 });
    expect(await count('/app/q')).toBe(0);
  });

  it('stops at a gap only if it may hide a delete or a counter', async () => {
    const { zk, corral, plain, enqueue, zxid, snapshot, dataDir, count } = await shop();
    const [item, at] = [await enqueue(), zxid()];
    await zk.set('/app', 'damaged');
    for (const path of [item, '/app/q']) await zk.delete(path);
    await snapshot();
    await plain('rm -r -y /app/rules');
    flipByte(join(dataDir, 'version-2/log.1'), 'damaged');
    for (const line of ['restore /app -y', `restore /app/q --at ${at} -y`])
      expect(await corral(line), line).toMatchObject(failure(1, '--allow-gaps'));
    expect(await count('/app')).toBe(0);
    for (const line of ['restore /app/rules -y', `restore /app/q --at ${at} -y --allow-gaps`])
      expect(await corral(line), line).toMatchObject({ code: 0 });
    expect([await count('/app/q'), await count('/app/rules')]).toEqual([1, 12]);
  });

  it.each(['/app', '/app/q/n-0000000000 --at AT'])('of %s stops at a counter that it cannot read', async (line) => {
    const { zk, corral, plain, enqueue, zxid } = await shop();
    const [item, at] = [await enqueue(), zxid()];
    await zk.delete(await enqueue());
    await plain('rm -r -y /app/q');
    await plain('create /app/q x --acl world:anyone:cd');
    expect(await corral(`restore ${line.replace('AT', at)} -y`)).toMatchObject(failure(6, 'counter of /app/q'));
    expect(await zk.exists(item)).toBeNull();
  });

  it('fails if its backup ends in the middle of the delete', async () => {
    const { corral, plain, client, rules } = await shop();
    const [operator, backup] = [await client('operator'), tempDir()];
    for (const part of [[], rules.slice(6)]) {
      for (const path of part) await operator.delete(path);
      await corral(`backup run ${backup}`);
    }
    await operator.delete(rules[0]);
    const line = `restore /app -y --include all --backup ${backup}`;
    expect(await plain(line)).toMatchObject(failure(1, 'may have continued'));
    expect(await plain(`${line} --allow-gaps`)).toMatchObject({ code: 0 });
  });

  it('asks which of two lost items with one name comes back, once both deletes are named', async () => {
    const { zk, corral, plain, enqueue, text, follow } = await shop();
    const item = await enqueue();
    await plain('rm -r -y /app');
    await zk.ensurePath('/app/q');
    await enqueue('new');
    await plain('rm -r -y /app');
    const refused = await corral('restore /app -y --include all');
    expect([refused.code, await zk.exists('/app')]).toEqual([6, null]);
    expect(await follow(refused, 'for their newer state')).toMatchObject({ code: 0 });
    expect(await text(item)).toBe('new');
    await follow(await follow(refused, 'for their older state'), 'to overwrite them');
    expect([await text('/app'), await text(item)]).toEqual(['old', 'old']);
  });

  it('fails if a leaf is recreated with another value, also after the plan', async () => {
    const { zk, corral, rules } = await shop();
    await zk.delete(rules[0]);
    let creating: Promise<unknown> | undefined;
    const onOut = () => void (creating ??= zk.create(rules[0], 'new'));
    for (const when of ['after', 'before'])
      expect(await corral(`restore ${rules[0]} -y`, { onOut }), when).toMatchObject(failure(6, 'were recreated'));
  });

  it('below an existing path, goes on only if one session removed a subtree', async () => {
    const skip = stoppedClock();
    const { zk, corral, plain, follow, count } = await shop();
    await plain('rm -r -y /app');
    for (const path of ['/app/a/x', '/app/b/x/y']) await zk.ensurePath(path);
    skip(7200);
    await plain('rm -r -y /app/a');
    for (const steps of ['2 create', 'Nothing to change'])
      expect((await corral('restore /app -y')).out).toContain(steps);
    for (const path of ['/app/a', '/app/b']) await plain(`rm -r -y ${path}`);
    const refused = await corral('restore /app -y --since 1h');
    expect([refused.code, await count('/app')]).toEqual([6, 0]);
    expect(await follow(refused, 'to include')).toMatchObject({ code: 0 });
    expect((await zk.children('/app')).children).toEqual(['b']);
  });

  it.each([
    ['all\ny', 0, 11],
    ['none\ny', 0, 2],
    ['1\n1\ny', 0, 12],
    ['y', 2, undefined],
    ['3', 2, undefined],
  ])('takes the answers %j in a terminal', async (stdin, code, children) => {
    const { zk, corral, plain, client, rules } = await shop();
    const first = await client('first');
    await zk.delete(rules[2]);
    await Promise.all(rules.slice(3).map((path) => first.delete(path)));
    await plain('rm -r -y /app');
    expect(await corral('restore /app', { tty: true, stdin })).toMatchObject({ code });
    expect((await zk.exists('/app/rules'))?.numChildren).toBe(children);
  });

  it('of an unfinished attempt asks about the one that finished it', async () => {
    const { zk, corral, plain, rules, zxid, follow, count } = await shop();
    await zk.multi().delete(rules[0]).delete(rules[1]).commit();
    const line = `restore /app -y --deletion ${zxid()}`;
    await plain('rm -r -y /app');
    await follow(await corral(line), 'to revert them too');
    expect(await count('/app/rules')).toBe(12);
  });

  it('answers 409 over HTTP until each doubt is settled', async () => {
    const { zk, http, plain, client, rules, text } = await shop();
    const first = await client('first');
    await first.delete(rules[0]);
    await zk.create(rules[0], 'new');
    await expect(first.delete('/app/rules')).rejects.toThrow();
    await plain('rm -r -y /app');
    await zk.create('/app', 'new');
    const plan = (more = {}) => http.call('GET /history/restore', { query: { path: '/app', ...more } });
    const restore = async (more = {}) =>
      http.call('POST /history/restore', { body: { path: '/app', ...more, plan: (await plan(more)).id } });
    const include = (await plan()).recovery!.leftOut[0].range;
    await expect(restore()).rejects.toThrow(include);
    await expect(restore({ include })).rejects.toThrow('deleted twice');
    expect(await zk.exists('/app/rules')).toBeNull();
    await expect(restore({ include, prefer: 'older' })).rejects.toThrow('were recreated');
    await restore({ include, prefer: 'older', keepRecreated: true });
    expect([await text('/app'), await text(rules[0])]).toEqual(['new', 'old']);
  });

  it.each([
    ['the same session', 1],
    ['a later session', 0],
  ])('after a delete before the start of the history, and one of %s, exits with %i', async (_, code) => {
    const { zk, plain, client, rules, snapshot, dataDir } = await shop();
    await zk.delete(rules[0]);
    await snapshot();
    await (code === 0 ? await client('later') : zk).deleteTree('/app');
    rmSync(join(dataDir, 'version-2/snapshot.0'));
    expect(await plain(`restore /app -y --data-dir ${dataDir}`)).toMatchObject({ code });
  });
});

it.each(['restore /app/q --at AT', 'restore /app/q/n-0000000000', 'undo LAST'])(
  '%s continues after the last number that was issued',
  async (line) => {
    const { zk, corral, enqueue, zxid } = await shop();
    const [first, at] = [await enqueue(), zxid()];
    for (let count = 0; count < 4; count++) await zk.delete(await enqueue());
    for (const path of [first, '/app/q']) await zk.delete(path);
    expect(await corral(`${line.replace('AT', at).replace('LAST', zxid())} -y`)).toMatchObject({ code: 0 });
    expect(Number((await enqueue()).slice(-10))).toBeGreaterThanOrEqual(5);
  },
);

it.each(['missing', 'recreated'])('an older backup cannot tell the counter of a %s id generator', async (state) => {
  const { zk, corral, plain, enqueue, zxid, rules } = await shop();
  for (const path of [await enqueue(), rules[0]]) await zk.delete(path);
  const backup = tempDir();
  await corral(`backup run ${backup}`);
  const options = `-y --backup ${backup} --at ${zxid()}`;
  await enqueue();
  await plain('rm -r -y /app');
  if (state === 'recreated') await zk.ensurePath('/app/q');
  expect(await plain(`restore /app ${options}`)).toMatchObject(failure(1, '--allow-gaps'));
  expect(await plain(`restore /app/rules ${options}`)).toMatchObject(failure(0, 'may be issued again'));
  expect(await plain(`restore /app ${options} --allow-gaps`)).toMatchObject({ code: 0 });
});

it('a script that restores each deletion at `previous` gets all nodes back, and loses no later write', async () => {
  const { zk, http, corral, plain, client, enqueue, rules, count, text } = await shop();
  const operator = await client('operator');
  for (const path of [...rules.slice(1), await enqueue(), await enqueue()]) await operator.delete(path);
  await zk.ensurePath('/base/a/b');
  await plain('rm -r -y /base');
  await zk.multi().create('/base', 'new').set(rules[0], 'new').commit();
  const later = ['/base', rules[0], await enqueue('new')];
  const { deletions } = await http.call('GET /history/deleted', { query: { path: '/' } });
  const printed = async (more: string): Promise<unknown> =>
    JSON.parse((await corral(`history / --deleted -o json${more}`)).out);
  const [single, grouped] = [await printed(''), await printed(' --grouped')];
  for (const { path, previous } of deletions) await corral(`restore ${path} --at ${previous} -y`);
  for (const path of later) expect(await text(path)).toBe('new');
  expect([await count('/app/rules'), await count('/app/q'), await count('/base/a')]).toEqual([12, 3, 1]);
  expect(single).toMatchObject({ deletions: deletions.toReversed().map(({ path, previous }) => ({ path, previous })) });
  expect(grouped).toMatchObject({ total: 2 });
});

it.each(['--at AT', '--deletion LAST --since AT --keep-recreated'])(
  'restore %s sees a parent that one multi has replaced',
  async (options) => {
    const { zk, corral, enqueue, zxid } = await shop();
    await zk.delete(await enqueue());
    const [item, at] = [await enqueue(), zxid()];
    await zk.multi().delete(item).delete('/app/q').create('/app/q').commit();
    const line = `restore /app -y ${options.replace('AT', at).replace('LAST', zxid())}`;
    expect(await corral(line)).toMatchObject({ code: 0 });
    expect(Number((await enqueue()).slice(-10))).toBeGreaterThanOrEqual(2);
  },
);

it('undoes a series of writes newest first', async () => {
  const { zk, corral, zxid } = await scene();
  const acl = (id: string) => () => zk.setAcl('/a', [{ scheme: 'ip', id, perms: 31 }]);
  const writes = [
    () => zk.create('/a', '1'),
    () => zk.set('/a', '2'),
    acl('127.0.0.1'),
    acl('127.0.0.0/8'),
    () => zk.set('/a', '3'),
    () => zk.delete('/a'),
  ];
  const state = async () => (await zk.exists('/a')) && [await zk.getText('/a'), (await zk.getAcl('/a')).acl];
  const done = [];
  for (const write of writes) done.unshift({ before: await state(), at: await write().then(zxid) });
  for (const { before, at } of done) {
    expect(await corral(`undo ${at} -y`), at).toMatchObject({ code: 0 });
    expect(await state()).toEqual(before);
  }
});

it('ranks, filters and pages the deletions, and restores an entry over HTTP', async () => {
  const { zk, http, corral, client, enqueue, rules, count } = await shop();
  const [operator, consumer] = [await client('operator'), await client('worker')];
  for (const path of rules.slice(1)) await operator.delete(path);
  await zk.delete((await zk.create('/other')).path);
  for (let left = 60; left > 0; left--) await consumer.delete(await enqueue());
  const listed = async (options: string) =>
    (await corral(`history / --deleted ${options}`)).out.match(/(?<=^ {2}).*/gm);
  const all = ['delete below /app/rules (11 nodes)', 'delete /other (1 node)', 'consumed from /app/q (60 nodes)'];
  expect(await listed('--since 1h')).toEqual(all);
  expect(await listed('--order newest')).toEqual(all.toReversed());
  expect(await listed('--min-nodes 2')).toEqual([all[0], all[2]]);
  expect(await listed('--client Operator')).toEqual([all[0]]);
  expect(await listed('--limit 2 --page 2')).toEqual([all[2]]);
  expect(await corral('history / --page 2')).toMatchObject(failure(2, 'needs --deleted'));

  const page = (cursor?: string) =>
    http.call('GET /history/deleted', { query: { path: '/', grouped: true, order: 'size', limit: 2, cursor } });
  const { deletions, next } = await page();
  expect(await page(next!)).toMatchObject({ deletions: [{ kind: 'consumed', nodes: 60 }], next: null });
  expect(await listed(`--until ${deletions[0].zxid}`)).toEqual([all[0]]);
  const query = { path: '/app', deletion: deletions[0].zxid };
  const plan = await http.call('GET /history/restore', { query });
  expect(plan.recovery).toMatchObject({ deleters: [{ client: { name: 'operator' } }], leftOutTotal: 60 });
  await enqueue();
  await http.call('POST /history/restore', { body: { ...query, plan: plan.id } });
  expect([await count('/app/q'), await count('/app/rules')]).toEqual([1, 12]);
});

it('says that a search by client has skipped deletions whose client was not recorded', async () => {
  const { zk, corral, client, dataDir, http } = await shop();
  const operator = await client('operator');
  await zk.delete('/app/q');
  await corral('history / --deleted');
  const labels = join(dataDir, 'version-2', 'clients.0');
  writeFileSync(labels, '');
  await operator.deleteTree('/app/rules');
  const { deletions, unattributed } = await http.call('GET /history/deleted', { query: { path: '/', client: 'oper' } });
  expect([deletions.map(({ path }) => path), unattributed]).toEqual([['/app/rules'], 1]);
  const byName = await corral('history / --deleted --client oper');
  expect(byName).toMatchObject({
    ...failure(1, 'cannot judge 1 deletion'),
    out: expect.stringContaining('/app/rules'),
  });
  for (const { session } of [zk, operator])
    expect(await corral(`history / --deleted --client ${formatSessionId(session!.id)}`)).toMatchObject({ code: 0 });
});
