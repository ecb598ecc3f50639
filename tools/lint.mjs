// `npm run lint`: runs every check that reads the sources without running them, with one line each. The output of a
// check appears only when it fails; the others still run. Arguments select checks: npm run lint -- format imports.

import { spawn } from 'node:child_process';
import { argv } from 'node:process';
import { fileURLToPath } from 'node:url';

/** @type {Record<string, string>} */
const checks = {
  code: 'lint:code',
  format: 'lint:format',
  imports: 'lint:imports',
  unused: 'lint:unused',
  dependencies: 'lint:dependencies',
  types: 'typecheck',
  reference: 'docs:check',
};

const chosen = argv.length > 2 ? argv.slice(2) : Object.keys(checks);
const unknown = chosen.filter((name) => !(name in checks));
if (unknown.length > 0) {
  console.error(`no such check: ${unknown.join(', ')}; there are ${Object.keys(checks).join(', ')}`);
  process.exit(2);
}
for (const name of chosen) {
  const begun = performance.now();
  const { code, output } = await run(checks[name]);
  const seconds = Math.round((performance.now() - begun) / 1000);
  console.log(`${name}: ${code === 0 ? 'ok' : 'FAILED'}, ${seconds} s`);
  if (code !== 0) {
    console.log(output);
    process.exitCode = 1;
  }
}

/** @param {string} script @returns {Promise<{ code: number | null, output: string }>} */
function run(script) {
  const cwd = fileURLToPath(new URL('..', import.meta.url));
  const child = spawn('npm', ['run', '--silent', script], { cwd, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (output += chunk));
  return new Promise((resolve) => child.on('close', (code) => resolve({ code, output })));
}
