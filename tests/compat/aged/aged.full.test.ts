// The commands and console actions that walk or write subtrees do no harm to an aged Apache ensemble.

import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { RouteInput } from '@corral/api';
import { afterEach, beforeAll, expect, test } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { corral } from '../../harness/places.ts';
import { ended, start } from '../../harness/process.ts';
import { sized } from '../../harness/tier.ts';
import { until } from '../../harness/wait.ts';
import { corralConsole } from '../../integration/server/api/backends.ts';
import { HttpClient } from '../../integration/server/api/http.ts';
import { startAged } from './ensemble.ts';
import { credential } from './snapshot.ts';

type Change = RouteInput<'POST /subtree/plan'>['body']['change'];

const width = sized('AGED_WIDTH', { ci: 1000, full: 100_000 });
/** A check tries each pair of the four ACLs a few times, whatever the number of nodes. */
const [trialsMax, refusalMax] = [300, 30];

let aged: Awaited<ReturnType<typeof startAged>>;
let kills = 0;
beforeAll(async () => {
  aged = await startAged(width);
  return () => aged.close();
});
afterEach(async () => {
  await aged.expectUnharmed();
  expect(aged.leader.logText().split('Expiring session').length - 1).toBeLessThanOrEqual(kills);
});

const target = (): string[] => ['-s', aged.address, '--auth', `digest:${credential}`, '--timeout', '2m'];
const files = (): string[] => ['--data-dir', aged.leader.dataDir];

function launch(line: string) {
  const args = [
    corral,
    ...line.split(' '),
    '-y',
    ...target(),
    ...(/^(restore|undo|history)/.test(line) ? files() : []),
  ];
  const child = start(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const parts = Promise.all([ended(child), text(child.stdout!), text(child.stderr!)]);
  return { child, result: parts.then(([[code], out, err]) => ({ code, output: out + err })) };
}

/** Runs a command, which must write exactly what it announces. */
async function run(line: string, exitCode = 0): Promise<string> {
  const [{ code, output }, logged] = await aged.logged(() => launch(line).result);
  console.log(line, JSON.stringify(logged));
  expect(code, `${line}: ${output.slice(-2000)}`).toBe(exitCode);
  const announced = /(?<=with )\d+(?= operation)/.exec(output)?.[0] ?? 0;
  // A version check is the one trial that commits.
  const checks = Number(line.includes('--version'));
  expect(logged.operations - checks, line).toBe(line.includes('--dry-run') ? 0 : Number(announced));
  // A plan mentions its checks only if there are at least 100.
  const trials = Number(/\d+(?= checks that change nothing)/.exec(output)?.[0] ?? 99);
  expect(trials, line).toBeLessThan(trialsMax);
  // A refused command has no plan.
  expect(logged.failed + checks, line).toBeLessThanOrEqual(exitCode === 0 ? trials : refusalMax);
  expect(logged.largest, line).toBeLessThan(3100);
  return output;
}

/** The same for the two requests of a console. */
async function expectCost<Plan extends { id: string; operations: number; trials: number }>(
  show: () => Promise<Plan>,
  apply: (id: string) => Promise<unknown>,
): Promise<Plan> {
  const [plan, logged] = await aged.logged(async () => {
    const shown = await show();
    await apply(shown.id);
    return shown;
  });
  expect(logged.operations).toBe(plan.operations);
  expect(logged.failed).toBeLessThanOrEqual(Math.min(plan.trials, trialsMax));
  return plan;
}

async function counterOf(path: string): Promise<number> {
  const stat = await aged.app.exists(path);
  return stat === null ? 0 : (stat.cversion + stat.numChildren) / 2;
}

test('the commands follow the size of a subtree, not its age', async () => {
  const file = join(tempDir(), 'app.json');
  await run(`export /cli -f ${file}`);
  for (const line of ['cp -r /cli /cli-1', 'sync /cli /cli-2', `import ${file} /cli-3`]) {
    expect(await run(line, 1)).toMatch(/jobs.*the limit is 1000 numbers.*--no-counters/);
    await run(`${line} --no-counters`);
  }
  expect(await run('sync /cli /cli-2', 1)).toContain('--large-counters skip');
  expect(await run('sync /cli /cli-2 --large-counters skip')).toContain('is left out');
  expect(await run('sync /cli/lock /cli-4 --dry-run --large-counters advance')).toContain('6000002 operations');
  expect(await run('mv -r /cli /cli-5', 1)).toContain('the limit is 100000 numbers');
  await run('acl set -R /cli-1 open');
  await run('rm -r /cli-1 --version 0');
  await run('rm -r /cli');
  expect(await run('restore /cli', 1)).toContain('--large-counters skip');
  await run('restore /cli --large-counters skip');
  expect([await counterOf('/cli/jobs'), await counterOf('/cli/lock')]).toEqual([5000, 0]);
});

test.each(['remote', 'member'])('so does the %s console', async (name) => {
  await using remote = name === 'remote' ? await corralConsole([...target(), '--write', ...files()]) : undefined;
  const http =
    remote?.http ??
    new HttpClient(`http://127.0.0.1:${aged.member.adminPort}`, { authorization: `digest ${credential}` });
  const apply = async (change: Change) => {
    const { warnings } = await expectCost(
      () => http.call('POST /subtree/plan', { body: { change } }),
      (plan) => http.call('POST /subtree/apply', { body: { change, plan } }),
    );
    return warnings.map(({ reason }) => reason);
  };
  const path = `/${name}`;
  const nodes = (await http.call('POST /subtree/export', { body: { path } })).nodes.map((one) => JSON.stringify(one));
  for (const change of [
    { action: 'copy', path, to: `${path}-1` },
    { action: 'import', nodes: nodes.join('\n'), to: `${path}-2` },
  ] as const) {
    expect((await http.problem('POST /subtree/plan', { body: { change } })).detail).toContain('the limit is 1000 ');
    expect(await apply({ ...change, largeCounters: 'skip' })).toContain('counterLarge');
  }
  await apply({ action: 'delete', path });
  expect((await http.problem('GET /history/restore', { query: { path } })).detail).toContain('the limit is 100000 ');
  const query = { path, largeCounters: 'skip' } as const;
  await expectCost(
    () => http.call('GET /history/restore', { query }),
    (plan) => http.call('POST /history/restore', { body: { ...query, plan } }),
  );
  expect((await apply({ action: 'move', path, to: `${path}-3` })).includes('types')).toBe(name === 'remote');
  expect(await counterOf(`${path}-3/jobs`)).toBe(5000);
});

test.each(['SIGINT', 'SIGKILL'] as const)('an advance resumes after %s', async (signal) => {
  const [{ app }, top] = [aged, `/${signal}`];
  const { acl } = await app.getAcl(`${top}/jobs`);
  await run(`rm -r ${top}/jobs`);
  for (const [line, path] of [
    [`restore ${top}/jobs`, `${top}/jobs`],
    [`cp -r --overwrite --large-counters advance ${top}/jobs ${top}/copy`, `${top}/copy`],
    [`mv -r ${top}/copy ${top}/moved`, `${top}/moved`],
  ]) {
    const { child, result } = launch(line);
    const create = () => app.create(`${path}/other`).then(() => 'created', String);
    await until(async () => (await counterOf(path)) > 1, { intervalMs: 5 });
    child.kill('SIGSTOP');
    expect([await create(), (await app.children(path)).children]).toEqual([
      expect.stringContaining('NoAuth'),
      ['job-0000004999'],
    ]);
    for (const name of [signal, 'SIGCONT'] as const) child.kill(name);
    if (signal === 'SIGKILL') kills++;
    expect((await result).code, line).toBe(signal === 'SIGINT' ? 1 : null);
    expect(await create(), line).toContain(signal === 'SIGINT' ? 'created' : 'NoAuth');
    await run(line);
    expect([await counterOf(path), (await app.getAcl(path)).acl], line).toEqual([5000, acl]);
    if (signal === 'SIGINT') await app.delete(`${path}/other`);
  }
});

test('at scale: the longest advance without an option', async () => {
  await aged.app.delete('/ids');
  await run(`undo 0x${(await aged.app.exists('/'))!.pzxid.toString(16)}`);
  expect(await counterOf('/ids')).toBe(100_000);
});

test('at scale: walks write nothing', async () => {
  const walks = ['ls -R /queue', 'tree /queue', 'count /', 'du /', 'find /queue --children 1', 'grep 4999999 /queue'];
  for (const line of [...walks, 'diff /queue /queue']) await run(line);
  await using remote = await corralConsole(target());
  const [, logged] = await aged.logged(async () => {
    for (const route of ['GET /tree', 'GET /space'] as const)
      await remote.http.call(route, { query: { path: '/queue' } });
    await remote.http.call('GET /search', { query: { path: '/', glob: 'absent' } });
  });
  expect(logged.largest).toBe(0);
});

test('at scale: a copy of many parents with mixed ACLs', async () => {
  expect(await run('cp -r /tables /tables-copy', 1)).toContain('--large-counters skip');
  expect(await run('cp -r /tables /tables-copy --large-counters skip')).toContain('is left out');
});

test('at scale: the widest parent is deleted and restored', async () => {
  await run('rm -r /queue');
  await run('restore /queue --large-counters skip');
  expect((await aged.app.exists('/queue'))!.numChildren).toBe(width);
});
