// Prints the advisories for the lock file. Fails if a shipped package has one that is moderate or worse, or if the
// audit could not run. It needs no installed package.

import { spawnSync } from 'node:child_process';
import { advisoriesOf } from './dependencies/advisories.mjs';
import { npmCommand } from './npm.mjs';

// With npm's setting `offline` or `omit`, the report would be clean for packages that were never checked.
const everything = ['--offline=false', '--include=dev', '--include=optional', '--include=peer'];
// The exit code is 1 for an advisory and for a failure alike, so only the output counts.
const npm = spawnSync(...npmCommand(['audit', '--json', '--package-lock-only', ...everything]), {
  cwd: new URL('..', import.meta.url),
  encoding: 'utf8',
  maxBuffer: Infinity,
  stdio: ['ignore', 'pipe', 'inherit'],
});

try {
  if (npm.error) throw npm.error;
  const advisories = advisoriesOf(npm.stdout);
  for (const { blocks, name, severity, title, url } of advisories)
    console.log(`${blocks ? 'BLOCKS' : 'note'}: ${name} (${severity}): ${title} ${url}`);
  const blocking = advisories.filter(({ blocks }) => blocks).length;
  console.log(`advisories: ${advisories.length}; blocking a release: ${blocking}`);
  process.exitCode = blocking === 0 ? 0 : 1;
} catch (error) {
  console.error(`the audit could not run: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 2;
}
