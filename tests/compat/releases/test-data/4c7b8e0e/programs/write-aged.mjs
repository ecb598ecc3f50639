// Takes counters across their boundaries: those of nodes before a snapshot, and the zxid in the log after it.
import { rmSync } from 'node:fs';
import { counter, queue } from '@corral/recipes';
import { open } from './common.mjs';

const aclOf = (name) => [{ perms: 31, scheme: 'digest', id: `${name}:hash` }];
const zk = await open();

/** The second ACL takes the id that the first has freed. */
async function reuseAclId(name) {
  await zk.create('/short-lived', '', { acl: aclOf(`before-${name}`) });
  await zk.delete('/short-lived');
  await zk.create(`/${name}`, '', { acl: aclOf(name) });
}

if (process.argv[2] === 'nodes') {
  for (const path of ['/negative', '/minus-1']) {
    await zk.set(path, '1');
    await zk.setAcl(path, [{ perms: 31, scheme: 'world', id: 'anyone' }]);
  }
  await reuseAclId('reused-in-snapshot');
  const jobs = queue(zk, '/jobs');
  for (const job of [1, 2, 3, 4]) await jobs.put(job, { key: `job-${job}` });
  await counter(zk, '/total').add(2n ** 32n);
} else {
  // Only files that the release wrote are stored.
  rmSync('aged/data/version-2/snapshot.ffffffc4');
  await zk.create('/step');
  while ((await zk.set('/', '')).mzxid < 2n ** 32n - 3n);
  for (const step of [1, 2, 3, 4]) await zk.set('/step', `${step}`);
  await reuseAclId('reused-in-log');
}
await zk.close();
