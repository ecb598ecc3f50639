// Results, errors and default timeouts of the client.
import { randomUUID } from 'node:crypto';
import { connect } from '@corral/client';
import { lock } from '@corral/recipes';
import { startServer } from '@corral/testing';
import { outcome, show } from './common.mjs';

const server = await startServer({ clock: 'virtual', leaks: 'ignore' });
const { clock } = server;
const zk = await connect(server.address, server.clientOptions);
show('create', (await zk.create('/app/job-', 'one', { mode: 'persistentSequential', parents: 'persistent' })).path);
show('set', (await zk.set('/app', 'two', { version: 0, timeout: 1000 })).version, await zk.getText('/app'));
show('children', (await zk.children('/app')).children);
show('missing', await zk.exists('/missing'), await outcome(zk.get('/missing')));
show('conflict', await outcome(zk.set('/app', '', { version: 0 })), await outcome(zk.create('/app')));
show('multi', await outcome(zk.multi().create('/both').check('/app', 9).commit()), await zk.exists('/both'));
show('aborted', await outcome(zk.get('/app', { signal: AbortSignal.abort() })));
await zk.get('/app', { watch: ({ type, path }) => show('event', type, path) });
await zk.set('/app', 'three');

const configured = await server.connect({
  sessionTimeout: 10_000,
  attemptTimeout: 2000,
  callTimeout: 5000,
  auth: [{ scheme: 'digest', id: 'ann:secret' }],
  readOnly: 'allow',
  sessionRecovery: 'fail',
  retry: () => 100,
  offlineQueue: { calls: 10, bytes: 1000 },
  maxRequestBytes: 1000,
  maxReplyBytes: 1000,
  chroot: '/app',
  clock: {
    now: () => clock.now(),
    after: (...args) => clock.after(...args),
    soon: (then) => clock.soon(then),
    random: () => 0.5,
    uuid: randomUUID,
  },
});
show(
  'options',
  await lock(configured, '/lock').run(() => configured.getText('/')),
  await outcome(configured.set('/', 'x'.repeat(2000))),
);
await configured.close();

async function timed(name, promise) {
  const begun = clock.now();
  let result;
  outcome(promise).then((text) => (result = [text, Math.round((clock.now() - begun) / 1000)]));
  await clock.advance(60_000);
  show(name, result ?? 'still waiting');
}
show(
  'session timeout',
  server.sessions().map(({ timeoutMs }) => timeoutMs),
);
await server.stop();
await clock.advance(100);
await timed('call in an outage, seconds', zk.get('/app'));
await timed('connect in an outage, seconds', connect(server.address, server.clientOptions));
// This port is reserved for the script, and nothing listens on it yet.
show('refused', await outcome(connect(`127.0.0.1:${process.env.TLS_PORT}`)));
process.exit(0);
