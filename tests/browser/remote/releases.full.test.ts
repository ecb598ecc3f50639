// The API of `corral console` on each release of Apache ZooKeeper.

import { connect } from '@corral/client';
import { expect, test } from 'vitest';
import { startServer } from '../../harness/fixtures.ts';
import { stop } from '../../harness/process.ts';
import { eventually } from '../../harness/wait.ts';
import { startConsole } from './console.ts';

test.each(['apache35', 'apache36', 'apache37', 'apache38', 'apache'])(
  '%s is read, watched, changed and restored',
  async (kind) => {
    const server = await startServer({ kind, settings: { 'admin.enableServer': false } });
    await using zk = await connect(server.connectString, { sessionTimeout: 40_000 });
    await zk.ensurePath('/app');
    const { json, send, child } = await startConsole([
      '-s',
      `${server.connectString}/app`,
      '--write',
      '--data-dir',
      server.dataDir,
    ]);
    const ops = [
      { op: 'create', path: '/a' },
      { op: 'create', path: '/a/n-', mode: 'persistentSequential', data: 'needle' },
      { op: 'set', path: '/a', data: 'x' },
    ];
    const path = '/a/n-0000000000';
    expect(await json('POST /multi', { ops })).toMatchObject({
      results: [{ path: '/a' }, { path }, { stat: { version: 1 } }],
    });
    expect(await json('GET /tree?path=/a&include=data')).toMatchObject({ children: [{ content: { data: 'needle' } }] });
    expect(await json('GET /search?contains=needle')).toMatchObject({ matches: [{ path }] });
    expect(await json('GET /space')).toMatchObject({ total: { nodes: 3 } });
    await eventually(async () =>
      expect(await json('GET /overview')).toMatchObject({ ensemble: { members: [{ role: 'standalone' }] } }),
    );

    for await (const text of (await send('GET /events?topics=tree:/a,tree:/')).body!.pipeThrough(
      new TextDecoderStream(),
    )) {
      if (text.includes('event: ready')) await zk.set('/app/a', 'y');
      if (text.includes('dataChanged')) break;
    }
    await eventually(async () => expect(await server.word('mntr')).toContain('zk_watch_count\t0'), { intervalMs: 500 });

    await zk.deleteTree('/app/a');
    const plan = await json('GET /history/restore?path=/a');
    expect(await json('POST /history/restore', { path: '/a', plan: plan.id })).toMatchObject({ steps: 2 });
    expect(await zk.getText(`/app${path}`)).toBe('needle');
    await stop(child, 'SIGINT');
    expect(child.exitCode).toBe(0);
  },
);
