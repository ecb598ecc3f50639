// What words and metrics show in place of hidden names. integration/secrets checks that none has a secret.

import { connect } from '@corral/client';
import { describe, expect, onTestFinished, test } from 'vitest';
import { startServer } from '../../harness/fixtures.ts';
import type { Server, Settings } from '../../harness/server.ts';
import { runLine } from '../cli/corral.ts';

const closed = { acl: 'creatorAll' } as const;

async function start(settings: Settings = {}) {
  const server = await startServer({ settings: { '4lw.commands.whitelist': undefined, ...settings } });
  const zk = await connect(`zk://ann:secret@${server.connectString}`);
  onTestFinished(() => zk.close());
  await zk.create('/open', '12345');
  await zk.create('/shut', '', closed);
  for (const path of ['/open/a', '/shut/b', '/shut/c']) {
    await zk.create(path, '', { mode: 'ephemeral' });
    await zk.exists(path, { watch: () => undefined });
  }
  return { server, zk };
}

const get = async ({ adminPort }: Server, path: string): Promise<string> =>
  (await fetch(`http://127.0.0.1:${adminPort}${path}`)).text();

const pathsIn = (text: string): string[] => (text.match(/\/(open|shut)\/\w|\/\(hidden \d\)/g) ?? []).sort();

/** The number of writes by namespace. */
async function writes(server: Server): Promise<Record<string, number>> {
  const lines = (await get(server, '/metrics')).matchAll(/^write_per_namespace_count\{key="(\w+)"\} (\d+)$/gm);
  const counts = Object.fromEntries([...lines].map(([, key, count]) => [key, Number(count)]));
  const ofWord = (await server.word('mntr')).matchAll(/^zk_cnt_(\w+)_write_per_namespace\t(\d+)$/gm);
  expect(Object.fromEntries([...ofWord].map(([, key, count]) => [key, Number(count)]))).toEqual(counts);
  return counts;
}

describe('lists of paths', () => {
  const lists = async (server: Server): Promise<string[][]> => {
    const texts = ['dump', 'wchc', 'wchp'].flatMap((word) => [server.word(word), get(server, `/commands/${word}`)]);
    return (await Promise.all(texts)).map(pathsIn);
  };

  test('have an entry for each hidden path', async () => {
    const { server } = await start();
    expect(await lists(server)).toEqual(Array<string[]>(6).fill(['/(hidden 1)', '/(hidden 2)', '/open/a']));
  });

  test('are whole for the words of the whitelist alone', async () => {
    const { server } = await start({ '4lw.commands.whitelist': 'wchp' });
    const all = ['/open/a', '/shut/b', '/shut/c'];
    expect([await server.word('wchp'), await get(server, '/commands/wchp')].map(pathsIn)).toEqual([all, all]);
    expect(await get(server, '/commands/dump')).not.toContain('/shut');
  });

  test('make corral watchers say what is hidden', async () => {
    const { server } = await start({ 'admin.enableServer': false });
    const { out, err } = await runLine(
      ['watchers', '-s', server.connectString],
      {},
      { CORRAL_CONFIG: server.dir + '/none' },
    );
    expect(pathsIn(out)).toEqual(['/(hidden 1)', '/(hidden 2)', '/open/a']);
    expect(err).toContain('the names of 2 of 3 paths are hidden');
  });
});

describe('namespaces', () => {
  test('are named while the root is open, and otherwise keep their sum', async () => {
    const { server, zk } = await start();
    await zk.create('/past', '');
    await zk.delete('/past');
    expect(await writes(server)).toEqual({ open: 2, shut: 3, past: 2 });
    await zk.setAcl('/', 'creatorAll');
    expect(await writes(server)).toEqual({ other: 7 });
  });

  test('stay hidden if they existed only while the root was closed', async () => {
    const { server, zk } = await start();
    await zk.setAcl('/', 'creatorAll');
    await zk.create('/past', '');
    await zk.delete('/past');
    await zk.setAcl('/', 'open');
    expect(await writes(server)).toEqual({ open: 2, shut: 3, other: 2 });
  });

  test('are hidden if the server requires a login of its clients', async () => {
    const { server } = await start({ 'enforce.auth.enabled': true, 'enforce.auth.schemes': 'digest' });
    expect(await writes(server)).toEqual({ other: 5 });
  });

  test('are named if mntr is whitelisted', async () => {
    const { server, zk } = await start({ '4lw.commands.whitelist': 'mntr' });
    await zk.setAcl('/', 'creatorAll');
    expect(await writes(server)).toEqual({ open: 2, shut: 3 });
  });
});
