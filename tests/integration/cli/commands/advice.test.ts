// A common mistake fails with advice on what to type instead.

import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { localCredentials } from '@corral/authority';
import { connect } from '@corral/client';
import type { Client } from '@corral/client';
import { expect, it } from 'vitest';
import { listening, tempDir } from '../../../harness/scoped.ts';
import { corralBesideServer } from '../corral.ts';

const corral = corralBesideServer();

async function failure(line: string): Promise<string> {
  const { code, out, err } = await corral(line.split(' '));
  expect(code, line).not.toBe(0);
  return out + err;
}

it.each(['diff FILE FILE', 'diff /zookeeper FILE', 'sync FILE /to', 'export FILE', 'du FILE'])(
  '%s suggests file: for an absolute file name',
  async (line) => {
    const file = `${tempDir()}/a.json`;
    await writeFile(file, '{}');
    expect(await failure(line.replaceAll('FILE', file))).toContain(`file:${file}`);
  },
);

it('diff fails if neither side exists', async () => {
  expect(await failure('diff /missing1 /missing2')).toContain('neither /missing1 nor /missing2 exists');
});

it('mv of more than one transaction holds suggests cp and rm', async () => {
  for (const path of ['/big/a', '/big/b']) await corral(['create', '-p', path, 'v'.repeat(600_000)]);
  expect(await failure('mv -r -y /big /moved')).toMatch(/cp -r.*rm -r.*nothing was changed/);
});

it.each(['backup run DIR', 'snapshot save DIR', 'ruok'])('%s suggests https:// for a TLS port', async (line) => {
  const address = await listening(createHttpsServer(await localCredentials()));
  expect(await failure(`${line.replace('DIR', tempDir())} --admin ${address}`)).toContain(`https://${address}`);
});

it.each(['/zk', '/zk/', '/zk/commands'])('--admin finds the commands behind a proxy at %s', async (path) => {
  const proxy = createServer(({ url }, response) => {
    if (url === '/zk/commands/ruok') response.end('{"command":"ruok","error":null}');
    else response.writeHead(404).end();
  });
  expect(await corral(['ruok', '--admin', `http://${await listening(proxy)}${path}`])).toMatchObject({ code: 0 });
});

it.each(['https://u:hunter2@127.0.0.1:1', 'u:hunter2,x@127.0.0.1:1'])('--admin %s is not echoed', async (address) => {
  const text = await failure(`ruok --admin ${address}`);
  expect(text).not.toContain('hunter2');
  expect(text).toContain('--auth');
});

it.each([
  ['create -s /job- x', '-m persistentSequential'],
  ['create -e /job x', '-m ephemeral'],
  ['create -s -e /job x', 'ephemeralSequential'],
  ['create -es /job x', 'ephemeralSequential'],
  ['get -s /a', 'corral stat'],
  ['get /a -s', 'corral stat'],
  ['ls -s /', 'corral cli ls -s'],
  ['-y ls -w /', 'corral watch'],
  ['set -v 1 /a x', '--version'],
  ['-server 127.0.0.1:1 ls /', 'use --server'],
  ['ls / -timeout 5', 'use --timeout'],
  ['lock /job ls -l', 'put -- before'],
  ['queue take /jobs sort -r', 'put -- before'],
])('%s suggests %s', async (line, advice) => {
  expect(await failure(line)).toContain(advice);
});

it('-s with an address is not taken for a flag of zkCli', async () => {
  expect(await failure(`get -s 127.0.0.1:${corral.port} /missing`)).not.toContain('zkCli');
});

it.each(['lock /l', 'elect /e', 'semaphore /s', 'barrier enter /b --parties 1', 'queue take /q'])(
  '%s runs nothing if an option behind its command may be meant for either',
  async (line) => {
    const runWith = async (rest: string) => {
      await corral(['queue', 'put', '/q', 'job']);
      return corral(`${line} ${rest}`.split(' '));
    };
    expect(await runWith('true -y')).toMatchObject({ code: 2, err: expect.stringContaining('put -- before') });
    for (const rest of ['-- true -y', '-y true']) expect(await runWith(rest)).toMatchObject({ code: 0 });
  },
);

it.each(['rm -r /ask', 'mv -r /ask /new', 'acl set -R /ask open', 'sync /ask/a/b /ask2', 'sync /ask /new --watch'])(
  '%s names the server that it would change, but no password',
  async (line) => {
    for (const top of ['/ask', '/ask2']) await corral(['create', '-p', `/root${top}/a/b`, '']);
    const server = `127.0.0.1:${corral.port}/root`;
    const text = await failure(`${line} -s zk://ann:hush@${server}`);
    expect(text).toMatch(new RegExp(`${server}: .*confirm with -y`));
    expect(text).not.toContain('hush');
  },
);

it('rm -r beside a producer keeps the unconfirmed node, and does not recommend itself', async () => {
  await corral(['create', '-p', '/busy/jobs/first', '']);
  await using zk = await connect(`127.0.0.1:${corral.port}`);
  // The producer adds a node while the command waits for its confirmation.
  const { code, err } = await corral(['rm', '-r', '/busy'], {
    tty: true,
    stdin: async () => {
      await zk.create('/busy/jobs/new');
      return 'y\n';
    },
  });
  expect([code, err]).toEqual([6, expect.stringContaining('stop the clients that write there')]);
  expect(err).not.toContain('rm -r');
  expect((await zk.children('/busy/jobs')).children).toEqual(['new']);
});

it.each([
  ['producer', (zk: Client, jobs: string) => zk.create(`${jobs}/new`), 6],
  ['worker', (zk: Client, jobs: string) => zk.delete(`${jobs}/first`), 5],
  ['writer', (zk: Client, jobs: string) => zk.set(`${jobs}/first`, 'new'), 6],
])('mv -r beside a %s moves nothing, and says to stop it', async (name, change, exitCode) => {
  await corral(['create', '-p', `/${name}/jobs/first`, '']);
  await using zk = await connect(`127.0.0.1:${corral.port}`);
  const { code, err } = await corral(['mv', '-r', `/${name}`, `/${name}-moved`], {
    tty: true,
    stdin: async () => {
      await change(zk, `/${name}/jobs`);
      return 'y\n';
    },
  });
  expect(code).toBe(exitCode);
  expect(err).toMatch(/stop the clients that write there.*\n$/);
  expect(await zk.exists(`/${name}-moved`)).toBeNull();
});

it('sync names the server of its target', async () => {
  expect(await failure('sync /ask 127.0.0.1:1/copy --watch')).toContain('127.0.0.1:1: Make /copy follow /ask');
});
