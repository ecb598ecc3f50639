// One stored lease is held, and has a marker child. The release of the other deleted its marker.
import { lease } from '@corral/recipes';
import { day, open, outcome, show } from './common.mjs';

const zk = await open();
show('holder of a released lease', await lease(zk, '/recipes/released').holder());
show('delete of a released lease', await outcome(zk.delete('/recipes/unused')));
for (const path of ['/recipes/lease', '/recipes/released']) {
  const held = await lease(zk, path, { id: 'old' }).tryAcquire(day);
  show(path, 'guard', await outcome(held.guard(zk.multi()).commit()));
  const late = held.guard(zk.multi());
  await held.release();
  const next = await lease(zk, path, { id: 'next' }).tryAcquire(day);
  show(path, 'next holder', await outcome(next.guard(zk.multi()).commit()));
  show(path, 'former holder is refused', (await outcome(late.commit())) !== 'resolved');
}
await zk.close();
