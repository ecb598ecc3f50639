// The timeline of a restore, after a janitor has once deleted far more than in its other passes.
import { spawnSync } from 'node:child_process';
import { show } from './common.mjs';
import { port, serving } from './serving.mjs';

await serving('timeline', {}, async (zk) => {
  await zk.create('/tokens');
  for (let token = 0; token < 60; token++) await zk.create(`/tokens/valid-${token}`);
  for (let pass = 0; pass < 16; pass++) {
    await zk.create(`/tokens/short-${pass}`);
    const names = pass === 3 ? (await zk.children('/tokens')).children : [`short-${pass}`];
    const batch = zk.multi();
    for (const name of names) batch.delete(`/tokens/${name}`);
    await batch.commit();
  }
  const source = ['--server', `127.0.0.1:${port}`, '--data-dir', `${process.env.WORK}/timeline/data`];
  const line = ['../node_modules/@corral/cli/bin/corral.js', 'restore', '/tokens', '-y', ...source];
  const { status, stderr } = spawnSync(process.execPath, line, { encoding: 'utf8' });
  const sizes = [...stderr.matchAll(/^\[\d+\] .*? (\d+) nodes?/gm)].map((match) => Number(match[1]));
  show('exit code', status);
  show('the largest entry that is shown', Math.max(...sizes));
});
