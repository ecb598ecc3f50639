// Goes on from counters that have passed their boundaries.
import { json } from '@corral/client';
import { counter, queue } from '@corral/recipes';
import { open, show } from './common.mjs';

const zk = await open();
for (const path of ['/negative', '/minus-1']) {
  await zk.update(path, json(), (count) => count + 1);
  show(path, await zk.getText(path), (await zk.exists(path)).version);
}
await zk.create('/new-acl', '', { acl: [{ perms: 31, scheme: 'digest', id: 'new:hash' }] });
for (const path of ['/new-acl', '/reused-in-snapshot', '/reused-in-log']) show(path, (await zk.getAcl(path)).acl[0].id);
show('epoch', (await zk.exists('/new-acl')).czxid >> 32n);
const jobs = queue(zk, '/jobs');
show('same key again', await jobs.put(4, { key: 'job-4' }));
await jobs.put(5);
show('order', (await jobs.peek()).map(({ value }) => value));
show('counter', (await counter(zk, '/total').add(1n)).after);
await zk.close();
