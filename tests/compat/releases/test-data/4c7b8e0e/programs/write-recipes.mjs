import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';

// Contenders store the host name.
os.hostname = () => 'example';
syncBuiltinESMExports();
const { json } = await import('@corral/client');
const recipes = await import('@corral/recipes');
const { forever, open } = await import('./common.mjs');

const zk = await open();
await zk.create('/recipes');
const queue = recipes.queue(zk, '/recipes/queue', { maxAttempts: 1 });
await queue.put('dead');
for await (const message of queue.consume()) {
  await message.fail(new Error('no such customer'));
  break;
}
await queue.put({ job: 1 }, { key: 'one' });
await queue.put('urgent', { priority: 1 });
await queue.put('later', { delay: 1000 });
await recipes.queue(zk, '/recipes/shards', { shards: 2 }).putAll([1, 2, 3]);
for (const format of ['int64', 'int32', 'text']) await recipes.counter(zk, `/recipes/${format}`, { format }).add(41n);
await recipes.ids(zk, '/recipes/ids', { block: 10 }).next();
await recipes.once(zk, '/recipes/once').do('key', () => 'first');
await recipes.openConfig(zk, '/recipes/config', json(), { seed: { rate: 10 } });
await recipes.migrate(zk, 'app', [recipes.step('one', (tx) => tx.create('/recipes/one'))]);
await recipes.lease(zk, '/recipes/lease', { id: 'old' }).tryAcquire(3_600_000);
for (const path of ['/recipes/released', '/recipes/unused'])
  await (await recipes.lease(zk, path, { id: 'old' }).tryAcquire(3_600_000)).release();
await recipes.rateLimiter(zk, '/recipes/rate', { limit: 3, interval: forever, batch: 1 }).acquire(2);
await recipes.lock(zk, '/recipes/lock', { id: 'old' }).acquire();
await recipes.rwLock(zk, '/recipes/rw', { id: 'old' }).acquireRead();
await recipes.semaphore(zk, '/recipes/semaphore', { id: 'old', permits: 1 }).acquire();
await recipes.election(zk, '/recipes/election', { id: 'old' }).campaign();
await recipes.group(zk, '/recipes/group').join('old', { zone: 'a' });
await recipes.services(zk, '/recipes/services').register({ name: 'web', id: 'old', address: 'web.invalid', port: 80 });
await recipes.barrier(zk, '/recipes/barrier').raise();
// Empty containers are deleted now, not while a later build is compared.
await new Promise((resolve) => setTimeout(resolve, 6000));
// The session stays open. Its timeout restarts whenever a server loads it.
process.exit(0);
