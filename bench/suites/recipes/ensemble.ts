// Times test ensembles of three from start to first write: `ensemble.js memory|files TIMES` prints a line for each.
// The caller times the first one, to include process startup.

import { startEnsemble } from '@corral/testing';
import type { EnsembleOptions } from '@corral/testing';

const [storage, times] = process.argv.slice(2);
const options: EnsembleOptions = storage === 'files' ? { storage: 'tmp', tcp: true } : {};

for (let n = 0; n < Number(times); n++) {
  const begin = performance.now();
  const ensemble = await startEnsemble({ size: 3, ...options });
  const zk = await ensemble.connect();
  await zk.create('/first', '');
  console.log(String(performance.now() - begin));
  await zk.close();
  await ensemble.close();
}
