// A burst that fills a queue nearly as far as a client can list.
import { queue } from '@corral/recipes';
import { startServer } from '@corral/testing';
import { show } from './common.mjs';

const server = await startServer({ clock: 'virtual', leaks: 'ignore' });
const jobs = queue(await server.connect(), '/jobs');
await jobs.putAll([]);
await Promise.allSettled(Array.from({ length: 14 }, () => jobs.putAll(Array(4000).fill(0))));
show('the items after a burst of 56,000', await jobs.size());
await server.close();
