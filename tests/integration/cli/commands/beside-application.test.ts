// Commands while an application changes the tree, or a signal arrives, before any one of their requests.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Client } from '@corral/client';
import { startServer } from '@corral/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { tempDir } from '../../../harness/fixtures.ts';
import { until } from '../../../harness/wait.ts';
import { runLine } from '../corral.ts';
import type { Surroundings } from '../corral.ts';

async function scene() {
  const server = await startServer({ tcp: true, leaks: 'ignore' });
  onTestFinished(() => server[Symbol.asyncDispose]());
  const zk = await server.connect();
  const corral = (words: readonly string[], around: Surroundings = {}) =>
    runLine(words, around, { CORRAL_SERVER: server.connectString });
  /** Starts a command that runs until `stop`. */
  const start = (...words: string[]) => {
    const signal = new AbortController();
    const printed: string[] = [];
    const ended = corral(words, { interrupted: signal.signal, onErr: (text) => printed.push(text) });
    return { printed, ended, stop: () => signal.abort() };
  };
  return { server, zk, corral, start };
}

const hasNewAcl = async (zk: Client): Promise<boolean> => (await zk.getAcl('/app/z')).stat.aversion === 1;
const isGone = (path: string) => async (zk: Client) => (await zk.exists(path)) === null;
const isCopied = async (zk: Client): Promise<boolean> => (await zk.exists('/copy/z')) !== null;
const isListed = (_: Client, out: string): boolean => /\bz\b/.test(out);

it.each<[string, (zk: Client, out: string) => boolean | Promise<boolean>]>([
  ['acl set -R -y /app open', hasNewAcl],
  ['cli setAcl -R /app world:anyone:cdrwa', hasNewAcl],
  ['rm -r -y /app', isGone('/app')],
  ['cli deleteall /app', isGone('/app')],
  ['sync -y /empty /app', isGone('/app/z')],
  ['sync -y /app /copy', isCopied],
  ['cp -r /app /copy', isCopied],
  ['export /app', isListed],
  ['ls -R /app', isListed],
  ['cli ls -R /app', isListed],
  ['tree /app', isListed],
  ['find /app', isListed],
  ['du /app', isListed],
  ['grep value /app', isListed],
])('%s does its job whenever a node vanishes', async (line, isDone) => {
  const { server, zk, corral } = await scene();
  await zk.create('/empty', '');
  for (let nth = 1; ; nth++) {
    for (const top of ['/app', '/copy']) await zk.deleteTree(top);
    for (const path of ['/app', '/app/jobs', '/app/jobs/1', '/app/z']) await zk.create(path, 'value');
    const consume = async (): Promise<void> => void (await zk.deleteTree('/app/jobs'));
    const fault = server.faults.inject({ op: ['read', 'write'], nth, do: consume });
    const { code, out, err } = await corral(line.split(' '));
    server.faults.clear();
    expect([code, await isDone(zk, out)], `before request ${nth}: ${err}`).toEqual([0, true]);
    if (fault.hits.length === 0) return expect(nth).toBeGreaterThan(3);
  }
});

it('rm -r succeeds if the emptied top vanishes, as a container does', async () => {
  const { server, zk, corral } = await scene();
  await zk.create('/app/a', '', { parents: 'persistent' });
  const fault = server.faults.inject({ op: 'delete', path: '/app', do: () => zk.delete('/app') });
  expect([(await corral(['rm', '-r', '-y', '/app'])).code, fault.hits.length]).toEqual([0, 1]);
  expect((await corral(['rm', '-r', '-y', '/app'])).code).toBe(5);
});

it('rm -r fails if another client deletes its only node first', async () => {
  const { server, zk, corral } = await scene();
  await zk.create('/job', '');
  server.faults.inject({ op: 'delete', path: '/job', do: () => zk.delete('/job') });
  expect((await corral(['rm', '-r', '/job'])).code).toBe(5);
});

it('sync --watch covers a burst with one pass, and a change during a pass with another', async () => {
  const { server, zk, start } = await scene();
  await zk.create('/app', '');
  const { printed, ended, stop } = start('sync', '/app', '/copy', '--watch', '-y');
  const passes = (): string[] => printed.filter((text) => /^\d+ changes?\n/.test(text));
  await until(() => passes().length === 1);
  server.faults.inject({ op: 'create', path: '/copy/*', do: async () => void (await zk.create('/app/late', '')) });
  const burst = zk.multi();
  for (let i = 0; i < 20; i++) burst.create(`/app/${i}`, '');
  await burst.commit();
  await until(() => printed.includes('created /app/late\n') && passes().length >= 3);
  stop();
  expect((await ended).code).toBe(0);
  expect(passes()).toEqual(['1 change\n', '20 changes\n', '1 change\n', '0 changes\n']);
});

it('sync --watch ends with a full pass, which needs no event', async () => {
  const { zk, start } = await scene();
  await zk.create('/app', '');
  const { printed, ended, stop } = start('sync', '/app', '/copy', '--watch', '--acl', '-y');
  await until(() => printed.includes('1 change\n'));
  await zk.setAcl('/app', 'readOnly');
  stop();
  expect((await ended).code).toBe(0);
  expect((await zk.getAcl('/copy')).acl).toEqual((await zk.getAcl('/app')).acl);
});

it('sync --watch --acl follows a closed source without an event', async () => {
  const { zk, start } = await scene();
  await zk.create('/app', '');
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const { printed, ended, stop } = start('sync', '/app', '/copy', '--watch', '--acl', '-y');
  await until(() => printed.includes('1 change\n'));
  await zk.setAcl('/app', 'readOnly');
  await until(async () => {
    vi.advanceTimersByTime(30_000);
    return (await zk.getAcl('/copy')).acl[0].perms === 1;
  });
  stop();
  expect((await ended).code).toBe(0);
});

it('sync --watch exits with 1 if its last pass fails', async () => {
  const { zk, start } = await scene();
  await zk.create('/app', '');
  const { printed, ended, stop } = start('sync', '/app', '/copy', '--watch', '-y');
  await until(() => printed.includes('1 change\n'));
  await zk.setAcl('/app', [{ scheme: 'ip', id: '192.0.2.1', perms: 31 }]);
  stop();
  expect(await ended).toMatchObject({ code: 1, err: expect.stringContaining('/copy may lack changes') });
});

it.each([
  ['reads', { op: 'get', path: '/app/0' }],
  ['writes', { op: 'create', path: '/copy/1' }],
] as const)('sync --watch finishes its pass after a signal while it %s', async (_, request) => {
  const { server, zk, start } = await scene();
  for (let i = 0; i < 4; i++) await zk.create(`/app/${i}`, new Uint8Array(600_000), { parents: 'persistent' });
  const { ended, stop } = start('sync', '/app', '/copy', '--watch', '-y');
  server.faults.inject({ ...request, do: stop });
  expect((await ended).code).toBe(0);
  expect(await zk.exists('/copy/3')).not.toBeNull();
});

it('sync --watch copies the change that it has just logged when a signal arrives', async () => {
  const { zk, start } = await scene();
  await zk.create('/app', '');
  const { printed, ended, stop } = start('sync', '/app', '/copy', '--watch', '-y');
  await until(() => printed.includes('1 change\n'));
  await zk.create('/app/last', '');
  await until(() => printed.includes('created /app/last\n'));
  stop();
  expect((await ended).code).toBe(0);
  expect(await zk.exists('/copy/last')).not.toBeNull();
});

it('sync --watch copies the changes that were waiting at a signal, and follows no later one', async () => {
  const { server, zk, start } = await scene();
  await zk.create('/app', '');
  const { printed, ended, stop } = start('sync', '/app', '/copy', '--watch', '-y');
  await until(() => printed.includes('1 change\n'));
  const changeAndStop = async (): Promise<void> => {
    await zk.create('/app/late', '');
    await until(() => printed.includes('created /app/late\n'));
    stop();
  };
  server.faults.inject({ op: 'create', path: '/copy/first', do: changeAndStop });
  const later = server.faults.inject({
    op: 'create',
    path: '/copy/late',
    do: async () => void (await zk.create('/app/after', '')),
  });
  await zk.create('/app/first', '');
  expect((await ended).code).toBe(0);
  expect((await zk.children('/copy')).children.toSorted()).toEqual(['first', 'late']);
  expect(later.hits).toHaveLength(1);
});

it('watch --exec runs nothing for the events that wait when a signal arrives', async () => {
  const { server, zk, start } = await scene();
  const file = join(tempDir(), 'runs');
  for (const name of 'abc') await zk.create(`/app/${name}`, '', { parents: 'persistent' });
  const { printed, ended, stop } = start('watch', '-R', '/app', '--exec', `echo $CORRAL_PATH >> ${file}`);
  await until(() => printed.includes('watching /app\n'));
  server.faults.inject({ op: 'get', path: '/app/b', do: stop });
  await zk.multi().delete('/app/a').set('/app/b', 'new').delete('/app/c').commit();
  expect((await ended).code).toBe(0);
  expect(readFileSync(file, 'utf8')).toBe('/app/a\n');
});
