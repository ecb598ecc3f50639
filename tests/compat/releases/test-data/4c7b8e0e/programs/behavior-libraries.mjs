// The libraries at a limit, and after a lost response or a refused read.
import { json } from '@corral/client';
import { openConfig, queue, services } from '@corral/recipes';
import { startServer } from '@corral/testing';
import { outcome, show } from './common.mjs';

const start = (config) => startServer({ clock: 'virtual', leaks: 'ignore', config });

const limited = await (await start({ treeBytesMax: 100_000, watchBytesMax: 1000 })).connect();
await outcome(limited.create('/first', Buffer.alloc(200_000)));
show('tree limit', await outcome(limited.create('/second', Buffer.alloc(200_000))));
const watches = Array.from({ length: 20 }, (_, at) => limited.exists(`/${at}`, { watch: () => {} }));
show('watch limit', await outcome(Promise.all(watches)));

const server = await start({});
const zk = await server.connect();
const settled = (promise) => outcome(server.clock.until(promise, '5m'));

const config = await openConfig(zk, '/count', json(), { seed: 0 });
const loseResponse = () => server.faults.inject({ op: 'set', when: 'afterApply', times: 1, do: 'disconnect' });
loseResponse();
show('update after a lost response', await settled(zk.update('/count', json(), (count) => count + 1)));
await server.clock.advance('5s');
loseResponse();
show('config.update after a lost response', await settled(config.update((count) => count + 1)));
await server.clock.advance('5s');

const codec = { encode: (size) => Buffer.alloc(size), decode: (data) => data.length };
for (const size of [1_000_000, 1_048_300])
  show(`item of ${size} bytes`, await settled(queue(zk, '/jobs', { codec }).put(size)));

await services(zk, '/services').register({ name: 'web', id: 'one', address: 'web.invalid', port: 80 });
const reader = await server.connect();
const view = services(reader, '/services').of('web');
await view.ready;
await zk.setAcl('/services/web', [{ scheme: 'world', id: 'anyone', perms: 16 }]);
server.expireSession(reader);
await server.clock.advance('1m');
show('pick of a failed view', await settled(view.pick()));
show('changes of a failed view', await settled(view.changes().next()));
process.exit(0);
