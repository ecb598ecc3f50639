// How recipes hand over, end on abort, and report a loss.
import { doubleBarrier, election, lock, partitions, queue, treeCache } from '@corral/recipes';
import { startServer } from '@corral/testing';
import { outcome, show } from './common.mjs';

const server = await startServer({ clock: 'virtual', leaks: 'ignore' });
const [zk, other] = [await server.connect(), await server.connect()];

const first = await lock(zk, '/lock').acquire();
const waiting = lock(other, '/lock').acquire();
await first.release();
const second = await waiting;
show('lock', first.state, second.state, second.token > first.token);
const { signal } = second;
await zk.delete(`/lock/${(await zk.children('/lock')).children[0]}`);
show('lost', await second.verify(), signal.reason.name, signal.reason.code, signal.reason.reason);

const jobs = queue(zk, '/jobs');
await jobs.put('job');
const worker = new AbortController();
show('aborted worker', await outcome(jobs.process(() => worker.abort(), { signal: worker.signal })));

const candidate = new AbortController();
async function lead() {
  for await (const _ of election(zk, '/election').terms({ signal: candidate.signal })) candidate.abort();
}
show('aborted candidate', await outcome(lead()));

const assignments = partitions(zk, '/parts', { id: 'a', parts: ['x'], settleDelay: 10 }).assignments();
assignments.next().then(({ value }) => show('partitions', [...value.parts.keys()]));
await server.clock.advance(5000);

show(
  'barrier',
  await outcome(Promise.all([zk, other].map((one) => doubleBarrier(one, '/gate', { parties: 2 }).enter()))),
);
await zk.create('/cached/a', '', { parents: 'persistent' });
const cache = treeCache(zk, '/cached');
await cache.ready;
show('cache', cache.children('/cached'));
process.exit(0);
