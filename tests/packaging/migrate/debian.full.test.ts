// Takes over the files of Debian's ZooKeeper packages, which are unpacked into a directory instead of installed.

import { appendFileSync, chownSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { expect, test } from 'vitest';
import { installing } from '../../harness/claims.ts';
import { prepareServer, step, tempDir } from '../../harness/fixtures.ts';
import { aptInstall } from '../../harness/install.ts';
import { run } from '../../harness/process.ts';
import type { Server } from '../../harness/server.ts';
import { commandOfUnit, takeOver } from './commands.ts';

test("corral init takes over a host with Debian's ZooKeeper", async () => {
  await aptInstall(['systemd']);
  const dir = tempDir();
  const out = join(dir, 'out');
  const server = await prepareServer({ wrap: () => commandOfUnit(out) });
  const config = await unpack(dir, server);
  await step('init --from finds the user, the paths and the properties', () =>
    takeOver(config, out, 'conf/environment', 'default/zookeeper', 'the user daemon', 'jute.maxbuffer=2000000'),
  );
  await step('systemd accepts the unit', async () => {
    const unit = join(out, 'corral.service');
    expect(
      (await run('systemd-analyze', ['verify', unit])).split('\n').filter((line) => line.includes('corral')),
    ).toEqual([]);
  });
  await step("the unit's command serves, with the property", async () => {
    await server.start();
    const client = await connect(server.connectString, { maxRequestBytes: 2_000_000 });
    await client.create('/large', Buffer.alloc(1_500_000)).finally(() => client.close());
  });
});

/** Returns the path of zoo.cfg. */
async function unpack(dir: string, { port, adminPort }: Server): Promise<string> {
  const download = () => run('apt-get', ['download', '-q', 'zookeeper', 'zookeeperd'], { cwd: dir });
  // A fresh machine has no package lists yet.
  await download().catch(() => installing('apt', () => run('apt-get', ['update', '-q'])).then(download));
  for (const name of readdirSync(dir)) await run('dpkg', ['-x', name, '.'], { cwd: dir });
  // The package's scripts create this link, and give the data to a dedicated user.
  symlinkSync('conf_example', join(dir, 'etc/zookeeper/conf'));
  const data = join(dir, 'var/lib/zookeeper');
  chownSync(data, 1, 1);
  rmSync(join(data, 'myid'), { force: true });
  symlinkSync(join(dir, 'etc/zookeeper/conf/myid'), join(data, 'myid'));
  const config = join(dir, 'etc/zookeeper/conf/zoo.cfg');
  const moved = readFileSync(config, 'utf8')
    .replace(/^dataDir=.*/m, `dataDir=${data}`)
    .replace(/^clientPort=.*/m, `clientPort=${port}`);
  writeFileSync(config, `${moved}\nclientPortAddress=127.0.0.1\nadmin.serverPort=${adminPort}\n`);
  appendFileSync(join(dir, 'etc/default/zookeeper'), '\nJAVA_OPTS="$JAVA_OPTS -Xmx1g -Djute.maxbuffer=2000000"\n');
  return config;
}
