import { open, show } from './common.mjs';

// An import does not keep zxids, times and versions.
const kept = ['czxid', 'mzxid', 'pzxid', 'ctime', 'mtime', 'version', 'cversion', 'aversion'];
const fields = ['ephemeralOwner', 'dataLength', 'numChildren', ...(process.argv[2] === 'imported' ? [] : kept)];
const zk = await open();
async function walk(parent) {
  for (const name of (await zk.children(parent || '/')).children.sort()) {
    const path = `${parent}/${name}`;
    if (path === '/zookeeper') continue;
    const { data, stat } = await zk.get(path);
    const acl = (await zk.getAcl(path)).acl.map(({ scheme, id, perms }) => `${scheme}:${id}:${perms}`);
    show(path, data && Buffer.from(data).toString('base64'), acl, ...fields.map((field) => stat[field]));
    await walk(path);
  }
}
await walk('');
await zk.close();
