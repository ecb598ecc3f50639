// Tests that need a process of their own: the hooks of node:test, and that a server does not keep its process alive.
// They run the compiled code.

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const run = promisify(execFile);
const here = fileURLToPath(new URL('.', import.meta.url));
const evaluate = (program: string) =>
  run(process.execPath, ['--input-type=module', '--eval', program], { cwd: here, timeout: 300_000 });

it('the hooks for node:test start and end servers', async () => {
  const { stdout } = await run(process.execPath, ['--test', '--test-reporter=tap', `${here}node-test-sample.mjs`]);
  expect(stdout).toMatch(/# pass 5\n# fail 0/);
});

it('a process exits although its servers are still open', async () => {
  const program = `
    import { startEnsemble, startServer } from '@corral/testing';
    await startServer({ tcp: true });
    await startEnsemble({ tcp: true });
    console.log('done');`;
  const { stdout } = await evaluate(program);
  expect(stdout).toBe('done\n');
});

it('a process ends when its ensemble with files is closed', async () => {
  const program = `
    import { startEnsemble } from '@corral/testing';
    const ensemble = await startEnsemble({ storage: 'tmp', leaks: 'ignore' });
    await ensemble.connect();
    await ensemble.close();
    console.log('done');`;
  const { stdout } = await evaluate(program);
  expect(stdout).toBe('done\n');
});

it('a process exits although a client made with clientOptions is still open', async () => {
  const program = `
    import { connect } from '@corral/client';
    import { startServer } from '@corral/testing';
    const server = await startServer({ leaks: 'ignore' });
    await connect(server.address, server.clientOptions);
    await server.close();
    console.log('done');`;
  const { stdout } = await evaluate(program);
  expect(stdout).toBe('done\n');
});

it('an ensemble in memory loads neither the simulator nor the sockets and files of the real server', async () => {
  const program = `
    import { Session } from 'node:inspector';
    const { startEnsemble } = await import('@corral/testing');
    await (await startEnsemble()).close();
    const session = new Session();
    const scripts = [];
    session.connect();
    session.on('Debugger.scriptParsed', ({ params }) => scripts.push(params.url));
    session.post('Debugger.enable');
    session.disconnect();
    console.log(scripts.join(' '));`;
  const { stdout } = await evaluate(program);
  const loaded = stdout.trim().split(' ');
  expect(loaded.filter((url) => url.endsWith('/core/dist/engine/member.js'))).toHaveLength(1);
  const unwanted = /\/(sim|server)\/dist\/index\.js$|\/packages\/(storage|history|member|doctor|admin|authority)\//;
  expect(loaded.filter((url) => unwanted.test(url))).toEqual([]);
});
