// Runtime changes of the hot settings that settings.test.ts can observe only at startup.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { until } from '../../../harness/wait.ts';
import { started } from '../security/fixtures.ts';
import { WireClient } from '../wire.ts';

it('a change of logLevel applies immediately', async () => {
  await using running = await started({});
  const { settings } = running.server;
  const move = async (): Promise<number> => {
    const client = await WireClient.open(running.server.port);
    (await WireClient.open(running.server.port, client)).socket.destroy();
    return running.log().match(/session moved here/g)?.length ?? 0;
  };
  settings.change({ logLevel: 'info' });
  expect(await move()).toBe(0);
  settings.change({ logLevel: 'debug' });
  expect(await move()).toBe(1);
  settings.change({ logLevel: 'error' });
  expect(await move()).toBe(1);
  expect(running.log()).toContain('logLevel: debug -> error');
});

it('autopurge.purgeInterval switches purges on, and autopurge.snapRetainCount says what they keep', async () => {
  await using running = await started({ 'autopurge.purgeInterval': 0, preAllocSize: 0 });
  const { settings, port, host } = running.server;
  const client = await WireClient.open(port);
  for (let at = 0; at < 7; at++) {
    await client.create(`/n${at}`, '');
    await host.storeSnapshot();
  }
  const snapshots = (): number =>
    readdirSync(join(settings.config.dataDir, 'version-2')).filter((name) => name.startsWith('snapshot.')).length;
  const purges = (): number => running.log().match(/old snapshots and logs deleted/g)?.length ?? 0;
  expect(snapshots()).toBe(8);
  for (const [before, keep] of [5, 3].entries()) {
    settings.change({ logLevel: 'info', 'autopurge.purgeInterval': '1', 'autopurge.snapRetainCount': String(keep) });
    await until(() => purges() > before);
    expect(snapshots()).toBe(keep);
  }
  settings.change({ 'autopurge.purgeInterval': '1s' });
  for (const path of ['/first', '/second']) {
    await client.create(path, '');
    await host.storeSnapshot();
    await until(() => snapshots() === 3);
  }
});
