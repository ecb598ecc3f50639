// The single executable under another name, in an empty directory, without Node on the PATH. Every part that a bundler can
// break is used once.

import { once } from 'node:events';
import { copyFileSync, readFileSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { prepareServer, startServer, tempDir } from '../../harness/fixtures.ts';
import { asset, corral } from '../../harness/places.ts';
import { freePort } from '../../harness/ports.ts';
import { run, start, stop } from '../../harness/process.ts';
import type { Server } from '../../harness/server.ts';
import { eventually, until } from '../../harness/wait.ts';
import { startUntil } from '../background.ts';
import { expectKerberosLogin } from '../kerberos.ts';
import { executable, nodeVersion, releaseOfNode, removeScratch, scratch, version } from '../one-file/build.ts';

const dir = scratch();
const file = join(dir, 'renamed');
const env = { PATH: dir, HOME: dir };
const alone = (...args: string[]) => run(file, args, { cwd: dir, env });

beforeAll(async () => copyFileSync(await executable(), file));
afterAll(removeScratch);

async function serving(flags: readonly string[], body: (server: Server) => Promise<void>): Promise<void> {
  const server = await startServer({
    wrap: ([, [, ...args]]) => ['env', ['-i', `PATH=${dir}`, `HOME=${dir}`, file, ...args, ...flags]],
  });
  await body(server);
  await server.stop();
  expect(server.logText()).toContain('serving clients');
  expect(server.child?.exitCode, server.logTail()).toBe(0);
}

test('prints its version, and the help of the sources', async () => {
  expect(await alone('--version')).toContain(`${version}+`);
  expect(await alone('--help')).toBe(await run(process.execPath, [corral, '--help']));
});

test('logs in with Kerberos, and lists the embedded addon', async () => {
  await expectKerberosLogin(file);
  expect(await alone('sbom')).toContain('pkg:npm/koffi@');
});

test('lists Node and its libraries, and no development tool', async () => {
  const { components } = JSON.parse(await alone('sbom')) as { components: { name: string; version: string }[] };
  const names = components.map(({ name }) => name);
  expect(components.find(({ name }) => name === 'node')?.version).toBe(nodeVersion);
  for (const name of ['fastify', 'pino', 'node-forge', 'jks-js', 'preact']) expect(names).toContain(name);
  for (const name of ['vitest', 'rolldown', 'typescript']) expect(!names.includes(name), name).toBe(true);
  const licences = await alone('sbom', '--licences');
  for (const name of names) expect(licences).toContain(`==== ${name} `);
});

test('completes commands', async () => {
  expect(await alone('completion', 'bash')).toMatch(/complete -o default -F _corral corral/);
  expect(await alone('complete', '--', 'semaph')).toBe('semaphore\n');
});

test('simulates the same run as the sources', async () => {
  const scenario = asset('packages', 'sim', 'scenarios', 'hand-over.scenario');
  const args = ['sim', '--scenario', scenario];
  expect(await alone(...args)).toBe(await run(process.execPath, [corral, ...args]));
});

test('reads key stores in JKS and PKCS12', async () => {
  for (const name of ['rsa.jks', 'rsa.p12']) {
    const args = ['certs', 'inspect', asset('packages/security/test-data/stores', name), '--password-env', 'PASSWORD'];
    expect(await run(file, args, { cwd: dir, env: { ...env, PASSWORD: 'changeit' } })).toMatch(/CN=/);
  }
});

test('starts and stops itself in the background, also as zkServer.sh and zkCli.sh', async () => {
  const server = await prepareServer({ settings: { 'admin.enableServer': false } });
  const config = server.writeConfig();
  const [zkServer, zkCli] = ['zkServer.sh', 'zkCli.sh'].map((name) => join(dir, name));
  for (const link of [zkServer, zkCli]) symlinkSync(file, link);
  try {
    expect(await alone('server', 'start', config)).toMatch(/STARTED/);
    expect(await alone('health', config, '--wait', '2m')).toBe('standalone\n');
    expect(await run('zkCli.sh', ['-server', server.connectString, 'ls', '/'], { env })).toMatch(/\[zookeeper\]/);
  } finally {
    expect(await run(zkServer, ['stop', config], { env })).toMatch(/STOPPED/);
  }
});

test('takes over a host with a unit that starts this file', async () => {
  const config = join(tempDir(), 'zoo.cfg');
  writeFileSync(config, `dataDir=${tempDir()}\nclientPort=2181\n`);
  await alone('init', '--from', config, '--dir', 'takeover');
  const unit = readFileSync(join(dir, 'takeover', 'corral.service'), 'utf8');
  expect(unit).toContain(`\nExecStart=${file} server ${config}\n`);
});

test('runs a playground of three with TLS', async () => {
  const [address, authority] = [/^zks:\S+/m, /NODE_EXTRA_CA_CERTS=(\S+)/];
  const { output, close } = await startUntil([file, 'dev', '--nodes', '3', '--tls'], [/Ctrl-C/, address, authority], {
    cwd: dir,
    env,
  });
  onTestFinished(close);
  const trusting = { env: { ...env, NODE_EXTRA_CA_CERTS: authority.exec(output)![1] } };
  expect(await run(file, ['-s', address.exec(output)![0], 'ls', '/', '-o', 'yaml'], trusting)).toMatch(/zookeeper/);
});

test('serves every file of the console, and the API', () =>
  serving([], async ({ adminPort }) => {
    const admin = `http://127.0.0.1:${adminPort}`;
    await eventually(() => fetch(`${admin}/readyz`));
    const ui = asset('packages', 'console', 'dist', 'ui');
    const assets = readdirSync(join(ui, 'assets')).filter((name) => !/\.(br|gz)$/.test(name));
    for (const name of ['index.html', ...assets.map((asset) => `assets/${asset}`)]) {
      const served = Buffer.from(await (await fetch(`${admin}/ui/${name}`)).arrayBuffer());
      expect(served.equals(readFileSync(join(ui, name))), name).toBe(true);
    }
    for (const name of ['assets/none.js', 'assets/..%2f..%2fmain.js'])
      expect((await fetch(`${admin}/ui/${name}`)).status, name).toBe(404);
    expect(await (await fetch(`${admin}/api/v1/openapi.json`)).text()).toMatch(/"openapi"/);
  }));

test('answers reads and TLS from client threads, with a readable log', async () => {
  await alone('certs', 'init');
  await alone('certs', 'issue', 'server', '--hosts', '127.0.0.1');
  const [own, ca] = ['server.pem', 'ca.pem'].map((name) => join(dir, 'certs', name));
  const tls = ['-Dclient.portUnification=true', `-Dssl.keyStore.location=${own}`, `-Dssl.trustStore.location=${ca}`];
  await serving(['-Dthreads=2', '--log-format=pretty', ...tls], async (server) => {
    const [cert, key] = [readFileSync(own), readFileSync(own)];
    const client = await connect(server.connectString, { tls: { ca: readFileSync(ca), cert, key } });
    try {
      await client.create('/a', 'b');
      await eventually(async () => {
        for (let count = 0; count < 20; count++) await client.get('/a');
        expect(await server.word('mntr')).toMatch(/cached_reads\t[1-9]/);
      });
    } finally {
      await client.close();
    }
  });
});

test('sends traces', async () => {
  let received = 0;
  const collector = createServer((request, reply) => {
    request.on('data', (bytes: Buffer) => (received += bytes.length)).on('end', () => reply.end());
  });
  const at = await freePort();
  await once(collector.listen(at, '127.0.0.1').unref(), 'listening');
  await serving([`-Dotel.endpoint=http://127.0.0.1:${at}`, '-Dotel.sampleRate=1'], async (server) => {
    await alone('-s', server.connectString, 'create', '/traced');
    await until(() => received > 0);
  });
  collector.close();
});

/** CPU time of the main thread until the server serves. A busy machine changes it less than the wall time. */
async function startupNs(program: string, ...args: string[]): Promise<number> {
  const child = start(program, [...args, 'server', (await prepareServer()).writeConfig()]);
  try {
    for await (const text of child.stdout)
      if (String(text).includes('serving clients'))
        return parseInt(readFileSync(`/proc/${child.pid}/schedstat`, 'utf8'));
    throw new Error(`${program} exited before it served`);
  } finally {
    await stop(child, 'SIGKILL');
  }
}

test('starts as fast as the sources on the same Node', async () => {
  let [bundled, sources] = [Infinity, Infinity];
  // Other tests share the caches and raise single samples, so each side needs enough rounds to get an undisturbed one.
  for (let round = 0; round < 10; round++) {
    bundled = Math.min(bundled, await startupNs(file));
    sources = Math.min(sources, await startupNs(await releaseOfNode(), corral));
  }
  expect(bundled).toBeLessThanOrEqual(1.2 * sources);
});
