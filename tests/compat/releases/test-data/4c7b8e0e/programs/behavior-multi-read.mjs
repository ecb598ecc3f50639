// Large replies to a multiRead, by default and with ZooKeeper 3.10's setting, which the release ignored.
import { connect } from '@corral/client';
import { outcome, show } from './common.mjs';
import { port, serving } from './serving.mjs';

const nodeBytes = 500_000;

async function read(megabytes, options) {
  const zk = await connect(`127.0.0.1:${port}`, { timeout: 180_000, callTimeout: 180_000, ...options });
  const batch = zk.multiRead();
  for (let bytes = 0; bytes < megabytes * 1_000_000; bytes += nodeBytes) batch.get('/large');
  const result = await outcome(batch.commit());
  await zk.close();
  return result;
}

const roomy = { maxReplyBytes: 128 * 2 ** 20 };
await serving('batches', {}, async (zk) => {
  await zk.create('/large', Buffer.alloc(nodeBytes));
  for (const megabytes of [3, 6, 70]) show(`${megabytes} MB by default`, await read(megabytes, roomy));
  show('6 MB for a client with the default limit', await read(6));
});
for (const [limit, sizes] of [
  [2_000_000, [1, 3]],
  [8_000_000, [6, 9]],
]) {
  await serving('batches', { lines: [`multiRead.maxResponseBytes=${limit}`] }, async () => {
    for (const megabytes of sizes) show(`${megabytes} MB with a limit of ${limit}`, await read(megabytes, roomy));
  });
}
