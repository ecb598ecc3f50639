// The limits of the tree and of watches, as applications and operators see them.

import { connect } from '@corral/client';
import { lock, queue, semaphore } from '@corral/recipes';
import { expect, onTestFinished, test } from 'vitest';
import { startServer } from '../../harness/fixtures.ts';
import { until } from '../../harness/wait.ts';

test('at the limit, the subtree is named, locks work and a queue drains', async () => {
  const server = await startServer({ settings: { treeBytesMax: 300_000 } });
  const zk = await connect(server.connectString);
  onTestFinished(() => zk.close());
  const get = async (path: string): Promise<string> =>
    (await fetch(`http://127.0.0.1:${server.adminPort}${path}`)).text();
  const jobs = queue<string>(zk, '/app/jobs', { maxAttempts: 2 });
  await jobs.putAll(['fails', ...Array<string>(12).fill('x'.repeat(20_000))]);
  const permits = semaphore(zk, '/permits', { permits: 2 });
  await permits.size();
  await zk.create('/rest', '');
  const size = Number(/tree_size_bytes\t(\d+)/.exec(await server.word('mntr'))![1]);
  await zk.set('/rest', new Uint8Array(300_000 - size));
  await expect(jobs.put('more')).rejects.toMatchObject({ code: 'BadArguments', retryable: false });
  await expect(zk.create('/more', '')).rejects.toThrow('treeBytesMax');

  expect(await get('/api/v1/overview')).toContain('100 % of its limit of 300 kB; /app/jobs/items grew most');
  expect(await get('/metrics')).toContain('tree_growth_per_namespace{key="app"}');
  await until(() => /"grownSubtree":"\/app\/jobs\/items".*were refused/.test(server.logText()));

  await lock(zk, '/new/lock').run(() => permits.acquire());
  let deliveries = 0;
  for await (const message of jobs.consume()) {
    await (message.value === 'fails' ? message.fail('why '.repeat(200)) : message.ack());
    if (++deliveries === 14) break;
  }
  await jobs.put('more');
});

test('a refused watch may be retried, and the error and the log name its limit', async () => {
  const server = await startServer({ settings: { watchBytesMax: 1 } });
  const zk = await connect(server.connectString);
  onTestFinished(() => zk.close());
  await zk.watch('/first').ready;
  const refused = zk.get('/', { watch: () => undefined });
  await expect(refused).rejects.toMatchObject({ code: 'BadArguments', retryable: true });
  await expect(refused).rejects.toThrow('watchBytesMax');
  await until(() => server.logText().includes('watches have reached watchBytesMax'));
});
