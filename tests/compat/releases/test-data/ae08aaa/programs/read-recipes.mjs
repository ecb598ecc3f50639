import { json } from '@corral/client';
import * as recipes from '@corral/recipes';
import { forever, open, show } from './common.mjs';

const zk = await open();
const queue = recipes.queue(zk, '/recipes/queue', { maxAttempts: 1 });
for (const { value, priority, due } of await queue.peek()) show('waiting', value, priority, due);
for (const { value, attempts } of await queue.deadLetters()) show('dead', value, attempts);
show('same key again', await queue.put({ job: 1 }, { key: 'one' }));
for await (const message of queue.consume()) {
  show('consumed', message.value, await message.ack());
  break;
}
show('shards', (await recipes.queue(zk, '/recipes/shards', { shards: 2 }).peek()).map(({ value }) => value).sort());
for (const format of ['int64', 'int32', 'text'])
  show(format, (await recipes.counter(zk, `/recipes/${format}`, { format }).add(1n)).after);
show('id', await recipes.ids(zk, '/recipes/ids', { block: 10 }).next());
show('once', await recipes.once(zk, '/recipes/once').do('key', () => 'second'));
show('config', (await recipes.openConfig(zk, '/recipes/config', json())).value);
const steps = ['one', 'two'].map((id) => recipes.step(id, (tx) => tx.create(`/recipes/${id}`)));
show('migrated', (await recipes.migrate(zk, 'app', steps)).steps);
// A lease counts from the last write, so this revives the stored bytes.
const { mtime } = await zk.set('/recipes/lease', (await zk.get('/recipes/lease')).data);
const { id, until } = await recipes.lease(zk, '/recipes/lease').holder();
show('lease', id, until - mtime);
const rate = recipes.rateLimiter(zk, '/recipes/rate', { limit: 3, interval: forever, batch: 1 });
show('rate', await rate.tryAcquire(), await rate.tryAcquire());
const lock = recipes.lock(zk, '/recipes/lock');
show('lock', (await lock.contenders())[0].id, await lock.tryAcquire());
show('write lock', await recipes.rwLock(zk, '/recipes/rw').tryAcquireWrite());
show('semaphore', await recipes.semaphore(zk, '/recipes/semaphore', { permits: 1 }).tryAcquire());
show('leader', (await recipes.election(zk, '/recipes/election').current()).id);
for (const { id, data } of await recipes.group(zk, '/recipes/group').members()) show('member', id, data);
const view = recipes.services(zk, '/recipes/services').of('web');
await view.ready;
for (const { id, address, port } of view.instances()) show('service', id, address, port);
await recipes.barrier(zk, '/recipes/barrier').lift();
show('barrier', await zk.exists('/recipes/barrier'));
await zk.close();
