// Options, results and errors of the libraries.
import { connect } from '@corral/client';
import { ConflictError, election, lock, partitions, queue } from '@corral/recipes';
import { Purger, dataDirInUse } from '@corral/server';
import { startServer } from '@corral/testing';
import { outcome, show } from './common.mjs';

const server = await startServer({ clock: 'virtual', leaks: 'ignore' });
const { clock } = server;
const zk = await server.connect();
const check = async (name, work) => show(name, await work().catch(String));

await check('one object of options for all calls', async () => {
  const options = { timeout: 1000, version: 0, parents: 'persistent', pin: false };
  await zk.connect(options);
  await zk.create('/app/a', 'one', options);
  await zk.multi().set('/app/a', 'two', options).commit(options);
  return [await zk.getText('/app/a', options), await outcome(zk.delete('/app/a', options))];
});
await check('one object of options for a recipe and its calls', async () => {
  const options = { acl: 'open', maxAttempts: 2, priority: 1, signal: new AbortController().signal };
  const jobs = queue(zk, '/shared', options);
  await jobs.put('job', options);
  return jobs.size(options);
});
await check('own clock', async () => {
  class OwnClock {
    #clock = clock;
    now() {
      return this.#clock.now();
    }
    after = (...args) => clock.after(...args);
    soon = (then) => clock.soon(then);
    random = () => 0.5;
  }
  return lock(await server.connect({ clock: new OwnClock() }), '/clock').run(() => 'held');
});
await check('causes', async () => {
  const held = await lock(zk, '/lock').acquire();
  await held.release();
  return [held.signal.reason.cause, new ConflictError('message', { cause: 7 }).cause];
});
await check('partitions', async () => {
  const first = partitions(zk, '/parts', { id: 'a', parts: ['x'], settleMs: 10 }).assignments().next();
  return [...(await Promise.race([first, clock.advance(500)])).value.parts.keys()];
});
await check('purge', async () => {
  const dirs = { snapDir: 'standalone/data/version-2', logDir: 'standalone/logs/version-2' };
  const { snapshots, logs } = await new Purger({ ...dirs, keep: 3 }).plan();
  return [snapshots, logs, await dataDirInUse('standalone/data')];
});

const jobs = queue(zk, '/jobs');
await jobs.put('job');
const worker = new AbortController();
show('aborted worker', await outcome(jobs.process(() => worker.abort(), { signal: worker.signal })));
const candidate = new AbortController();
async function lead() {
  for await (const _ of election(zk, '/election').terms({ signal: candidate.signal })) candidate.abort();
}
show('aborted candidate', await outcome(lead()));

const unlimited = await server.connect({ callTimeout: Infinity });
await server.stop();
await clock.advance(100);
const results = {};
for (const [name, promise] of Object.entries({
  call: zk.get('/app'),
  'call with callTimeout': unlimited.get('/app'),
  connect: connect(server.address, server.clientOptions),
  'connect with timeout': connect(server.address, { ...server.clientOptions, timeout: 30_000 }),
})) {
  results[name] = 'still waiting';
  outcome(promise).then((text) => (results[name] = text));
}
await clock.advance(25_000);
for (const [name, result] of Object.entries(results)) show(`${name} in an outage`, result);
process.exit(0);
