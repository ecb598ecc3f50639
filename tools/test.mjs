// `npm test`: the quick tier. Arguments go to vitest, and a path or a --project selects from the other parts too:
// npm test -- tests/faults/kill.

import { execFileSync, spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import { parseCLI } from 'vitest/node';
import { parts, partsOf } from '../tests/tiers.mjs';
import { npmCommand } from './npm.mjs';

const args = process.argv.slice(2);
const { filter, options } = parseCLI(['vitest', 'run', ...args], { allowUnknownOptions: true });
const selects = filter.length > 0 || options.project !== undefined;
const projects = selects ? [] : partsOf('quick').map((name) => `--project=${name}`);

// Node parses these certificates at every start, which takes 0.2 s, and the tests start it thousands of times. npm does
// not need them if it has a cafile.
const { NODE_EXTRA_CA_CERTS: certificates, ...others } = process.env;
const isSpare =
  certificates && execFileSync(...npmCommand(['config', 'get', 'cafile']), { encoding: 'utf8' }).trim() !== 'null';
const env = {
  ...(isSpare ? others : process.env),
  ...(certificates && { SAVED_NODE_EXTRA_CA_CERTS: certificates }),
  // From Node 22 on, the many servers and commands then share their compiled code.
  NODE_COMPILE_CACHE: resolve('.interop/compile-cache'),
  // Coverage is measured on the sources.
  TEST_BUILT: args.includes('--coverage') ? '' : '1',
};

const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--reporter=default', '--reporter=./tools/test/reporter.mjs'];
const [command, ...words] = [...(await namespace()), process.execPath, ...vitest, ...projects, ...args];
process.exitCode = spawnSync(command, words, { env, stdio: 'inherit' }).status ?? 1;

/** The command prefix for an isolated network namespace, if the arguments name an offline part. */
async function namespace() {
  const selectors = Object.entries(parts).flatMap(([name, { offline, paths = [] }]) =>
    offline ? [`--project=${name}`, ...paths.map((path) => path.slice(0, -1))] : [],
  );
  if (!args.some((arg) => selectors.some((selector) => arg.startsWith(selector)))) return [];
  const { aptInstall } = await import(new URL('../dist/programs/tests/harness/install.js', import.meta.url).href);
  await aptInstall(['iproute2']);
  return ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];
}
