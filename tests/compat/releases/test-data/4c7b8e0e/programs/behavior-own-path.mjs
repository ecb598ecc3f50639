// Programs that delete or use the path of their own lock, election or lease.
import { counter, election, lease, lock, migrate, once, step } from '@corral/recipes';
import { startServer } from '@corral/testing';
import { outcome, show } from './common.mjs';

const server = await startServer({ clock: 'virtual', leaks: 'ignore' });
const zk = await server.connect();

async function settled(promise) {
  let result = 'still waiting';
  outcome(promise).then((one) => (result = one));
  await server.clock.advance(60_000);
  return result;
}

let runs = 0;
const limit = new AbortController();
async function job() {
  if (++runs === 3) limit.abort();
  await zk.deleteTree('/batch');
  await zk.put('/report', 'sent');
}
show('leader deletes its path', await settled(election(zk, '/batch/leader').run(job, { signal: limit.signal })), runs);
show('holder deletes its path', await settled(lock(zk, '/tenant/lock').run(() => zk.deleteTree('/tenant'))));

await (await lease(zk, '/lease').tryAcquire(60_000)).release();
show('delete of a released lease', await outcome(zk.delete('/lease')));

await counter(zk, '/total').add(1n);
const contend = () => Promise.all([{}, { attempts: 1 }].map((options) => counter(zk, '/total', options).add(1n)));
show('counter in its lock', await settled(lock(zk, '/total/lock').run(contend)));
const doOnce = () => once(zk, '/once').do('key', () => 'done');
show('once in its lock', await settled(lock(zk, '/once/locks/k-key').run(doOnce)));
const migrateApp = () => migrate(zk, 'app', [step('one', (tx) => tx.create('/one'))]);
show('migrate in its lock', await settled(lock(zk, '/migrations/app/lock').run(migrateApp)));
process.exit(0);
