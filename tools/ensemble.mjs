// `npm run ensemble -- [--base-port 2181] [--data ./data]`: an alias of `corral dev --nodes 3 --persist ./data`.

import { join } from 'node:path';
import { hasLostParent } from '../packages/platform/dist/index.js';

const command = join('node_modules', '.bin', 'corral');
const flags = process.argv.splice(2).map((flag) => flag.replace(/^--data(?==|$)/, '--persist'));
process.argv.push('dev', '--nodes', '3', '--persist', 'data', '--command-name', command, ...flags);

// npm forwards the Ctrl-C that this process has already received. Only a later one means "stop at once".
let firstSignalAt = Infinity;
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.on(signal, () => {
    firstSignalAt = Math.min(firstSignalAt, performance.now());
    if (performance.now() - firstSignalAt > 800) process.exit(0);
  });

// npm and its shell can exit without a signal to this process.
const parent = process.ppid;
setInterval(() => {
  if (hasLostParent(parent) && firstSignalAt === Infinity) process.emit('SIGTERM', 'SIGTERM');
}, 500).unref();

await import(new URL('../packages/cli/dist/bundle/main.js', import.meta.url).href);
