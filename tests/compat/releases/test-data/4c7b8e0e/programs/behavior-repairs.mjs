// Recipes whose nodes an operator has partly deleted.
import { ids, queue } from '@corral/recipes';
import { startServer } from '@corral/testing';
import { show } from './common.mjs';

const server = await startServer({ clock: 'virtual', leaks: 'ignore' });
const [zk, operator] = [await server.connect(), await server.connect()];

const jobs = queue(zk, '/jobs');
await jobs.put('first', { key: 'one' });
await operator.delete(`/jobs/items/${(await operator.children('/jobs/items')).children[0]}`);
show('a key whose item was deleted', await jobs.put('second', { key: 'one' }), await jobs.size());

const generator = ids(zk, '/ids', { block: 2 });
const drawn = [await generator.next(), await generator.next()];
await operator.deleteTree('/ids');
for (let count = 0; count < 4; count++) drawn.push(await generator.next());
show('distinct ids around a delete of their counter', new Set(drawn).size);
process.exit(0);
