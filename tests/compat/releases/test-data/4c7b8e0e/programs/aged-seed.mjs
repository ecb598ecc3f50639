// No program can count this far, so the release starts on a snapshot that its test harness forges.
import { realpathSync } from 'node:fs';

const checkout = `${realpathSync('../node_modules/@corral/cli')}/../..`;
const { writeSnapshot } = await import(`${checkout}/dist/programs/tests/harness/snapshot.js`);

const intMax = 2 ** 31 - 1;
const aclIds = [intMax, intMax + 1, 2 ** 32 + 1];
writeSnapshot('aged/data', {
  zxid: 2 ** 32 - 60,
  acls: new Map(aclIds.map((id) => [id, [{ perms: 31, scheme: 'digest', id: `${id}:hash` }]])),
  nodes: [
    ...aclIds.map((aclId) => ({ path: `/acl-${aclId}`, aclId })),
    { path: '/negative', version: intMax, aversion: intMax },
    { path: '/minus-1', version: -2, aversion: -2 },
    { path: '/jobs' },
    { path: '/jobs/items', cversion: intMax - 1 },
  ],
});
