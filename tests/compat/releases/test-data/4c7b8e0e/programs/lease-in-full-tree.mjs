// `write`: a lease is taken again at the limit of the tree, so its marker is a container. `read`: it guards and is released.
import assert from 'node:assert';
import { lease } from '@corral/recipes';
import { day, outcome, show } from './common.mjs';
import { serving } from './serving.mjs';

const take = (zk, id) => lease(zk, '/lease', { id }).tryAcquire(day);

if (process.argv[2] === 'write') {
  await serving('full', {}, async (zk) => {
    await (await take(zk, 'old')).release();
    await zk.create('/large', Buffer.alloc(200_000));
  });
  await serving('full', { lines: ['treeBytesMax=100000'] }, async (zk) => {
    await assert.rejects(zk.create('/more'), { code: 'BadArguments' });
    await take(zk, 'old');
    assert.match((await zk.children('/lease')).children.join(), /^z-/);
  });
} else {
  await serving('full', {}, async (zk) => {
    show('stored children', (await zk.children('/lease')).children);
    const held = await take(zk, 'old');
    show('guard', await outcome(held.guard(zk.multi()).commit()));
    await held.release();
    show('children after the release', (await zk.children('/lease')).children);
    show('next holder', (await take(zk, 'next')) !== null);
  });
}
