// Runs the `sh run` and `js run` blocks of each README and guide page in order, in an empty directory against a fresh
// server. A `text` block directly after one is its expected output. Ports 2181 and 8080 are replaced by the server's,
// 2281 and 8443 by free ones. The `sh continued` blocks of the security page run after the production page.
//
// A reader must be able to repeat a program, and the commands of a page. The release gate repeats all of them. The others
// repeat only those that change the number of nodes, which is the usual reason for a second run to fail.

import { spawn } from 'node:child_process';
import { chmod, mkdir, mkdtemp, readFile, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { connect } from '@corral/client';
import { startServer } from '@corral/server';
import type { RunningServer } from '@corral/server';
import { freePort, freePorts } from '../../harness/ports.ts';
import { root } from '../../harness/places.ts';
import { noContainerSweep } from '../../harness/server.ts';
import { isFull } from '../../harness/tier.ts';

const guide = (await readdir(join(root, 'docs/guide'), { recursive: true })).map((name) => `docs/guide/${name}`);
const firstPages = ['README.md', 'README.zh-CN.md', 'docs/start.md', 'docs/start.zh-CN.md'];
export const pages = [...firstPages, ...guide].filter((name) => name.endsWith('.md'));

/** These pages set up an installation, with commands that refuse to overwrite its keys and configuration. */
const setUpOnce = /\/operate\/(production|ensemble)\./;

const comments = /(?:^| +)(?:#|\/\/) .*$/gm;

interface Example {
  readonly line: number;
  readonly language: 'sh' | 'js';
  readonly code: string;
  readonly prints: string | undefined;
}

interface Page {
  readonly names: readonly string[];
  readonly examples: readonly Example[];
}

function examplesOf(page: string): Example[] {
  const block = /^ *```(sh|js) (?:run|continued)\n([\s\S]*?)^ *```\n(?:\n *```text\n([\s\S]*?)^ *```)?/gm;
  return [...page.matchAll(block)].map((found) => ({
    line: page.slice(0, found.index).split('\n').length,
    language: found[1] as Example['language'],
    code: found[2] ?? '',
    prints: found[3],
  }));
}

/** Substitutes for the programs that examples call, so that only Node is needed. */
const toolsOf = (checkout: string): Record<string, string> => ({
  corral: `#!/bin/sh\nexec '${process.execPath}' '${join(checkout, 'packages/cli/bin/corral.js')}' "$@"\n`,
  curl: `#!${process.execPath}
const values = (flag) => process.argv.filter((_, at) => process.argv[at - 1] === flag);
const [url, [caFile], [body]] = [process.argv.at(-1), values('--cacert'), values('-d')];
const ca = caFile && require('node:fs').readFileSync(caFile);
const headers = Object.fromEntries(values('-H').map((line) => line.split(': ')));
require(url.split(':')[0]).request(url, { method: body ? 'POST' : 'GET', headers, ca, agent: false }, (response) => {
  if (process.argv.includes('-fsS') && response.statusCode >= 400) process.exitCode = 22;
  response.pipe(process.stdout);
}).end(body);\n`,
  nc: `#!${process.execPath}
const [host, port] = process.argv.slice(-2);
const socket = require('node:net').connect(Number(port), host);
process.stdin.on('data', (chunk) => socket.write(chunk));
socket.pipe(process.stdout);
socket.on('close', () => process.exit());\n`,
});

const [sparePort, httpsPort] = await freePorts(2);
let directory = '';
let server: RunningServer | undefined;

async function setUp(checkout: string): Promise<void> {
  directory = await mkdtemp(join(tmpdir(), 'corral-examples-'));
  await mkdir(join(directory, 'bin'));
  for (const [name, script] of Object.entries(toolsOf(checkout))) {
    await writeFile(join(directory, 'bin', name), script);
    await chmod(join(directory, 'bin', name), 0o755);
  }
  await mkdir(join(directory, 'work'));
  await symlink(join(checkout, 'node_modules'), join(directory, 'work', 'node_modules'));
  const dataDir = join(directory, 'work', 'data');
  server = await startServer({
    clientPort: await freePort(),
    dataDir,
    ...noContainerSweep,
    'admin.enableServer': true,
    'admin.serverPort': await freePort(),
  });
  // Some examples read the transaction log, so it must not be empty.
  const client = await connect(`127.0.0.1:${server.port}`);
  await client.create('/examples');
  await client.close();
}

async function tearDown(): Promise<void> {
  // A page that fails half way has not stopped its own server.
  await run({ language: 'sh', code: '[ ! -f secure.cfg ] || corral server stop secure.cfg' });
  await server?.stop();
  await rm(directory, { recursive: true, force: true });
}

async function run({ language, code }: Pick<Example, 'language' | 'code'>): Promise<string> {
  const adminPort = new URL(server!.adminUrls[0]).port;
  const ports: Record<string, unknown> = { 2181: server!.port, 8080: adminPort, 2281: sparePort, 8443: httpsPort };
  const text = code.replaceAll(/\b(2181|8080|2281|8443)\b/g, (port) => String(ports[port]));
  const script = join(directory, 'work', language === 'sh' ? 'example.sh' : 'example.mjs');
  await writeFile(script, text);
  const [command, args] = language === 'sh' ? ['sh', ['-eu', script]] : [process.execPath, [script]];
  const env = {
    PATH: `${join(directory, 'bin')}:${process.env['PATH'] ?? ''}`,
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
    CORRAL_CONFIG: join(directory, 'contexts.json'),
    CORRAL_SERVER: `127.0.0.1:${server!.port}`,
  };
  const child = spawn(command, args, { cwd: join(directory, 'work'), env });
  let output = '';
  let stderr = '';
  child.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()));
  const status = await new Promise<number | null>((resolve) => child.on('close', resolve));
  expect(status, `${code}\n${stderr}`).toBe(0);
  return output;
}

async function check(example: Example): Promise<void> {
  const output = await run(example);
  if (example.prints !== undefined) expect(output.trim(), `line ${example.line}`).toBe(example.prints.trim());
}

async function countNodes(): Promise<number> {
  const client = await connect(`127.0.0.1:${server!.port}`);
  try {
    return await client.countDescendants('/');
  } finally {
    await client.close();
  }
}

/** Runs `first`, and then `second` if the tier or a leftover node calls for it. */
async function repeated(first: () => Promise<void>, second = first): Promise<void> {
  const before = await countNodes();
  await first();
  if (!isFull && (await countNodes()) === before) return;
  await second().catch((cause: unknown) => {
    throw new Error('the second run failed: an example must remove its nodes and files at its end', { cause });
  });
}

async function checkPage({ names, examples }: Page): Promise<void> {
  const all = async (): Promise<void> => {
    for (const example of examples) {
      if (example.language === 'js') await repeated(() => check(example));
      else await check(example);
    }
  };
  const commands = async (): Promise<void> => {
    for (const example of examples.filter(({ language }) => language === 'sh')) await check(example);
  };
  if (setUpOnce.test(names[0])) await all();
  else await repeated(all, commands);
}

/** A translation that differs from its twin only in the comments shares a run with it. */
const runs = new Map<string, Page>();
for (const page of pages) {
  if (page.includes('/secure.')) continue;
  const parts = page.includes('/production.') ? [page, page.replace('production', 'secure')] : [page];
  const examples = (await Promise.all(parts.map((part) => readFile(join(root, part), 'utf8')))).flatMap(examplesOf);
  if (examples.length === 0) continue;
  const key = JSON.stringify(examples.map(({ code, prints }) => [code.replaceAll(comments, ''), prints]));
  runs.set(key, { names: [...(runs.get(key)?.names ?? []), page], examples });
}

export const examplePages: readonly Page[] = [...runs.values()];

/** Defines a test for each page, which uses the command and the libraries as they are built in `checkout`. */
export function exampleTests(checkout: string, chosen: readonly Page[]): void {
  describe('the examples of', () => {
    beforeEach(() => setUp(checkout));
    afterEach(tearDown);
    for (const page of chosen) it(`${page.names.join(' and ')} print the documented output`, () => checkPage(page));
  });
}
