// The files of a project that uses the installed libraries. They are strings, because as files their imports would
// resolve to the workspaces.

/** The expected errors prove that the types are there: `any` would accept these lines. */
const useOfAll = `
import { connect } from '@corral/client';
import type { Client } from '@corral/client/core';
import { lock } from '@corral/recipes';
import { startServer } from '@corral/server';
import { startEnsemble } from '@corral/testing';
import { serverFor } from '@corral/testing/node';

export async function use(): Promise<bigint> {
  const { port } = await startServer({ clientPort: 0 });
  const zk: Client = await connect('127.0.0.1:' + port, { tls: { ca: 'PEM' } });
  const [made, stat] = await zk.multi().create('/a').set('/a', 'b').commit();
  // @ts-expect-error
  await zk.create(made.path, stat.version + '', { mode: 'eternal' });
  // @ts-expect-error
  (await serverFor({ after() {} })).faults.inject({ op: 'create', do: { error: 'Unheard' } });
  const ensemble = await startEnsemble();
  return lock(await ensemble.connect(), '/lock').run(async (held) => held.token);
}
`;

/** Uses sockets, files, TLS and the lazily loaded libraries of the server. */
const useOfKit = `
async function use(options) {
  const server = await startServer({ tcp: true, ...options });
  const zk = await connect(server.connectString, { tls: options.tls && server.tls });
  await lock(zk, '/lock').run(() => zk.create('/a', Buffer.from('kept')));
  await server.restart();
  assert.equal((await zk.get('/a')).data.toString(), 'kept');
  await assert.rejects((await server.connect()).get('/missing'), NoNodeError);
  await zk.close();
  await server.closeClients();
  await server.close();
}
`;
const importsOfKit = `
import assert from 'node:assert';
import { NoNodeError, connect } from '@corral/client';
import { lock } from '@corral/recipes';
import { startEnsemble, startServer } from '@corral/testing';
`;

const service = `
async function main() {
  for (const options of [{}, { storage: 'tmp' }, { tls: 'self-signed' }, { storage: 'tmp', tls: 'self-signed' }]) await use(options);
  await (await startEnsemble({ storage: 'tmp' })).close();
  console.log('ok');
}
main();
`;

export const asCommonJs = (code: string): string =>
  code.replaceAll(/^import (.*) from (.*);$/gm, 'const $1 = require($2);');

export const programs: Readonly<Record<string, string>> = {
  'all.mts': useOfAll,
  'all.cts': useOfAll,
  'dynamic.cts': `export const open = async () => (await import('@corral/client')).createClient('h').session?.id;`,

  'mixed.mts': `
import { lock } from '@corral/recipes';
import { zk } from './required.cjs';

lock(zk, '/lock');
`,
  'required.cts': `import { createClient } from '@corral/client'; export const zk = createClient('h');`,

  'exports.cjs': `module.exports = [require('@corral/client'), require('@corral/client/core'), require('@corral/recipes')];`,
  'both.mjs': `
import assert from 'node:assert';
import * as client from '@corral/client';
import * as core from '@corral/client/core';
import * as recipes from '@corral/recipes';
import required from './exports.cjs';

assert(required[0].ZkError && required[2].LostError && client.ZkError === core.ZkError);
for (const [at, imported] of [client, core, recipes].entries())
  for (const [name, value] of Object.entries(required[at])) assert(imported[name] === value, name + ' exists twice');
console.log('ok');
`,

  'service.mjs': `${importsOfKit}${useOfKit}${service}`,
  'service.cjs': `${asCommonJs(importsOfKit)}${useOfKit}${service}`,

  // Like the contexts of Jest 29 on Node 20 and 22, whatever Node runs this: the symbols of `using` are missing.
  'context.cjs': `
const { readFileSync } = require('node:fs');
const { createRequire } = require('node:module');
const vm = require('node:vm');

const context = vm.createContext({ process, console, performance, crypto, AbortController, AbortSignal, TextEncoder, TextDecoder, URL, Buffer, Uint8Array });
Object.assign(context, { setTimeout, clearTimeout, setImmediate, queueMicrotask, structuredClone });
vm.runInContext('{ const real = Symbol; Symbol = Object.assign((name) => real(name), { for: real.for, iterator: real.iterator, asyncIterator: real.asyncIterator, hasInstance: real.hasInstance, toStringTag: real.toStringTag }); }', context);
const loaded = new Map();
function load(file) {
  if (loaded.has(file)) return loaded.get(file).exports;
  const [outside, module] = [createRequire(file), { exports: {} }];
  const inside = (name) => (/^(\\.|@?corral)/.test(name) ? load(outside.resolve(name)) : outside(name));
  const run = vm.compileFunction(readFileSync(file, 'utf8'), ['module', 'exports', 'require'], { parsingContext: context });
  loaded.set(file, module);
  run(module, module.exports, inside);
  return module.exports;
}
const [client, , recipes] = load(require.resolve('./exports.cjs'));
client.connect(process.argv[2]).then(async (zk) => {
  await recipes.lock(zk, '/in-context').run(() => recipes.queue(zk, '/jobs-in-context').put(1));
  await zk[Symbol.for('nodejs.asyncDispose')]();
  console.log('ok');
});
`,

  '__tests__/kit.js': `${asCommonJs(importsOfKit)}${useOfKit}
jest.setTimeout(600_000);
test('in memory', () => use({}));
test('with files', () =>
  use({ storage: 'tmp', tls: 'self-signed', users: { bob: 'b' }, config: { 'admin.enableServer': true, 'admin.serverPort': 0 } }));
test('an ensemble', async () => {
  const ensemble = await startEnsemble({ storage: 'tmp' });
  await ensemble.leader.kill();
  await ensemble.waitForLeader();
  await ensemble.close();
});
`,
  '__tests__/modules.mjs': `${importsOfKit}${useOfKit}
import { createRequire } from 'node:module';
import { LostError } from '@corral/recipes';

test('with files', () => use({ storage: 'tmp' }), 600_000);
test('instanceof holds between import and require', () => {
  const [client, , recipes] = createRequire(import.meta.url)('../exports.cjs');
  const error = new NoNodeError('NoNode', { op: 'getData' });
  const types = [client.ZkError, client.NoNodeError, client.NoAuthError, class extends client.NoNodeError {}];
  expect(types.map((type) => error instanceof type)).toEqual([true, true, false, false]);
  expect(new recipes.LostError('/a', 'session')).toBeInstanceOf(LostError);
});
`,

  'browser.ts': `
import { createClient } from '@corral/client';
import type { Transport } from '@corral/client';
import { lock } from '@corral/recipes';

export const open = (transport: Transport) => lock(createClient('h', { transport }), '/lock');
`,

  'lock.test.ts': `
import { NoNodeError, ZkError } from '@corral/client';
import { ZkError as CoreError } from '@corral/client/core';
import { lock } from '@corral/recipes';
import { startServer } from '@corral/testing';
import { test } from '@corral/testing/vitest';
import { expect } from 'vitest';

test('a lock keeps others out after the leader is lost', async ({ ensemble }) => {
  await ensemble.leader.kill();
  await ensemble.waitForLeader();
  const [first, second] = [await ensemble.connect(), await ensemble.connect()];
  await lock(first, '/lock').run(async () => expect(await lock(second, '/lock').tryAcquire()).toBeFalsy());
});

test('errors have one class in all packages', async ({ server, zk }) => {
  await expect(zk.get('/missing')).rejects.toBeInstanceOf(NoNodeError);
  server.faults.inject({ op: 'create', do: { error: 'NoAuth' } });
  await expect(lock(zk, '/lock').acquire()).rejects.toBeInstanceOf(ZkError);
  expect(CoreError).toBe(ZkError);
});

test('a server with files and TLS keeps its data', async () => {
  const server = await startServer({ storage: 'tmp', tls: 'self-signed' });
  await server.seed({ '/kept': 'yes' });
  await server.restart();
  expect(await (await server.connect()).getText('/kept')).toBe('yes');
  await server.closeClients();
  await server.close();
});
`,

  'node-test.cjs': `
const { equal } = require('node:assert');
const test = require('node:test');
const { serverFor } = require('@corral/testing/node');

test('a node is made', async (t) => {
  const zk = await (await serverFor(t)).connect();
  equal((await zk.create('/a')).path, '/a');
});
`,

  'embedded.mjs': `
import { connect } from '@corral/client';
import { startServer } from '@corral/server';

const server = await startServer({ clientPort: 0, dataDir: process.cwd() + '/embedded' });
await (await connect('127.0.0.1:' + server.port)).close();
await server.stop();
`,

  'ensemble.mjs': `
const { startEnsemble } = await import('@corral/testing');
const ensemble = await startEnsemble();
await ensemble.close();
`,

  'list-modules.mjs': `
import { writeSync } from 'node:fs';
import { register } from 'node:module';
import { isMainThread } from 'node:worker_threads';

if (isMainThread) register(import.meta.url);
export function load(url, context, next) {
  writeSync(1, url + '\\n');
  return next(url, context);
}
`,
};
