// A clone in which only `npm start` has built anything. The other tests run after a full build, which hides what it omits.

import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { kazooPython } from '../../harness/install.ts';
import { root } from '../../harness/places.ts';
import { freePort } from '../../harness/ports.ts';
import { run } from '../../harness/process.ts';
import { examplePages, exampleTests, pages } from '../../integration/docs/examples.ts';
import { startUntil } from '../background.ts';
import { emptyProject, node, npm, npmFlags, read, startDev } from '../npm/project.ts';
import { runTool } from '../npm/toolchains.ts';
import { gitUrl } from './repository.ts';

const [url, clone] = [gitUrl(), join(emptyProject(), 'clone')];

beforeAll(async () => {
  await run('git', ['clone', url.replace('git+', ''), clone]);
  // The hardest start: an installation without the compiler, and an environment that would omit it again.
  await npm(clone, 'ci', '--omit=dev');
  const flags = ['--client-address', '127.0.0.1', '--client-port', `${await freePort()}`, '--admin', 'false'];
  const command = ['env', 'NODE_ENV=production', 'npm', 'start', ...npmFlags, '--', ...flags];
  const server = await startUntil(command, [/is running/], { cwd: clone });
  await server.close();
});

exampleTests(clone, examplePages);

/** The blocks without `run`: tests for a test runner, and fragments that need credentials. */
const unmarked = pages.flatMap((page) => read(root, page).match(/(?<=^```[jt]s\n)[^]*?(?=^```)/gm) ?? []);

function projectWith(blocks: readonly string[], extension: string): string {
  const dir = tempDir();
  symlinkSync(join(clone, 'node_modules'), join(dir, 'node_modules'));
  writeFileSync(join(dir, 'package.json'), '{}');
  for (const [at, code] of [...new Set(blocks)].entries()) writeFileSync(join(dir, `${at}.test.${extension}`), code);
  return dir;
}

test('the examples for vitest and Jest pass', async () => {
  const [forVitest, forJest] = ['vitest', 'require('].map((mark) => unmarked.filter((code) => code.includes(mark)));
  await node(projectWith(forVitest, 'ts'), 'node_modules/vitest/vitest.mjs', 'run', '--testTimeout=0');
  await runTool('jest', projectWith(forJest, 'js'), ['--testTimeout=600000']);
});

test('the imports of the fragments exist', async () => {
  const imports = unmarked.join('').match(/^import .* from '@corral\/(?!.*vitest).*/gm) ?? [];
  expect(imports).not.toEqual([]);
  for (const line of new Set(imports)) await node(clone, '--input-type=module', '--eval', line);
});

test('the tracing examples run', async () => {
  const blocks = unmarked.filter((code) => code.includes('traceWithOpenTelemetry'));
  expect(blocks).not.toEqual([]);
  for (const code of new Set(blocks)) await node(clone, '--input-type=module', '--eval', code);
});

test('the Python examples print the documented output', async () => {
  const dev = await startDev(clone, join(clone, 'packages/cli/bin/corral.js'));
  onTestFinished(dev.close);
  const [, port] = dev.address.split(':');
  const output = await run(await kazooPython(), [join(clone, 'tests/compat/clients/python/guide.py'), port]);
  expect(output).toMatch(/^(ok .*\n)+$/);
});

// It needs a writable console and the real curl, which the examples marked `run` do without.
test('the example of writes over HTTP runs', async () => {
  const [port, adminPort] = [String(await freePort()), String(await freePort())];
  const flags = [
    '--client-address',
    '127.0.0.1',
    '--client-port',
    port,
    '--admin-port',
    adminPort,
    '--console',
    'write',
  ];
  const server = await startUntil(['npm', 'start', ...npmFlags, '--', ...flags], [/is running/], { cwd: clone });
  onTestFinished(server.close);
  const [code] = /^api=[^`]*/m.exec(read(root, 'docs/guide/develop/http-api.md'))!;
  await run('sh', ['-ec', code.replace('8080', adminPort).replaceAll('curl', 'curl --fail-with-body')]);
});
