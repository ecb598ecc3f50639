// Runs a frozen script of a release against a checkout, and lists the results as facts. README.md has the syntax.

import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { messageOf } from '../../harness/errors.ts';
import { freePorts } from '../../harness/ports.ts';
import { run } from '../../harness/process.ts';
import { Server } from '../../harness/server.ts';
import { corral, serverOf } from './checkout.ts';
import type { Result } from './checkout.ts';
import { matches } from './surface.ts';

type Variables = Record<'WORK' | 'CORRAL_SERVER' | 'ADMIN' | 'TLS_PORT' | 'CORRAL_CONFIG' | 'PASSWORD', string>;

function leaves(value: unknown, path = ''): [string, unknown][] {
  if (typeof value !== 'object' || value === null) return [[path, value]];
  const below = Object.entries(value).flatMap(([key, one]) => leaves(one, `${path}.${key}`));
  return Array.isArray(value) ? [[`${path}.length`, value.length], ...below] : below;
}

const views: Record<string, (output: string) => string[]> = {
  status: () => [],
  text: (output) => matches(output, /.+/g).map((line, at) => `${at + 1}: ${line}`),
  words: (output) => matches(output, /[^\s,]+/g),
  values: (output) => leaves(JSON.parse(output || '{}')).map(([path, value]) => `${path} = ${JSON.stringify(value)}`),
  records: (output) => views['values'](`[${matches(output, /.+/g).join()}]`),
};

const filesIn = (dir: string): string[] => readdirSync(dir, { recursive: true, encoding: 'utf8' }).sort();

const abstract = (text: string, env: Variables): string =>
  text
    .replaceAll(env.WORK, '$WORK')
    .replaceAll(env.CORRAL_SERVER, '$CORRAL_SERVER')
    .replaceAll(`127.0.0.1:${env.TLS_PORT}`, '127.0.0.1:$TLS_PORT');

/** Rewrites the stored formats that contain paths and ports. */
function relocate(change: (text: string) => string): void {
  for (const file of filesIn('.').filter((name) => /(contexts\.json|memberConfig|newestLog)$/.test(name)))
    writeFileSync(file, change(readFileSync(file, 'utf8')));
}

const node = ([program, ...args]: string[], env: Variables): Promise<string> =>
  run(process.execPath, ['--no-warnings', `../${program}`, ...args], { env, timeoutMs: 300_000 });

async function execute(checkout: string, [verb, ...args]: string[], env: Variables): Promise<Result> {
  if (verb === 'corral') return corral(checkout, ['--timeout', '3m', ...args], env);
  if (verb === 'node') return { status: 0, output: await node(args, env) };
  if (verb === 'grep')
    return { status: 0, output: matches(readFileSync(args[1], 'utf8'), new RegExp(args[0], 'g')).join('\n') };
  if (verb === 'find') return { status: 0, output: filesIn(args[0]).join('\n') };
  const [path, body = null] = args.filter((arg) => arg !== '--super');
  const headers = {
    connection: 'close',
    ...(body && { 'content-type': 'application/json' }),
    ...(args.includes('--super') && { authorization: `digest super:${env.PASSWORD}` }),
  };
  const response = await fetch(`http://${env.ADMIN}${path}`, { method: verb, body, headers });
  return { status: response.status, output: await response.text() };
}

async function startServer(
  checkout: string,
  dir: string,
  lines: string[],
  [port, adminPort]: number[],
): Promise<Server> {
  const settings = Object.fromEntries(lines.map((line) => line.split(/=(.*)/, 2) as [string, string]));
  // Otherwise a slow machine would delete empty containers before the script has read them.
  settings['znode.container.checkIntervalMs'] ??= '86400000';
  const server = Object.assign(await Server.prepare({ ...serverOf(checkout), dir, settings }), { port, adminPort });
  if (settings['standaloneEnabled'] === 'false') {
    server.lines = [`server.1=${server.address}:${server.ports.leader}:${server.ports.election}`];
    writeFileSync(join(server.dataDir, 'myid'), '1\n');
  }
  await server.start();
  return server;
}

/** The script `write` creates the stored data of the release. Any other one starts with a copy of it. */
export async function* script(checkout: string, release: string, name: string): AsyncGenerator<string> {
  const temp = realpathSync(mkdtempSync(join(tmpdir(), 'corral-release-')));
  const ports = await freePorts(3);
  const env: Variables = {
    WORK: join(temp, 'stored'),
    CORRAL_SERVER: `127.0.0.1:${ports[0]}`,
    ADMIN: `127.0.0.1:${ports[1]}`,
    TLS_PORT: `${ports[2]}`,
    CORRAL_CONFIG: 'contexts.json',
    PASSWORD: 'secret',
  };
  const expand = (text: string): string => text.replace(/\$([A-Z_]+)/g, (_, key: keyof Variables) => env[key]);
  cpSync(join(release, 'programs'), temp, { recursive: true });
  // An archive, because the paths in a backup are too long for a clone on Windows.
  const archive = join(release, 'stored.tar.gz');
  mkdirSync(env.WORK);
  if (name !== 'write') await run('tar', ['-xzmf', archive, '-C', env.WORK]);
  symlinkSync(join(checkout, 'node_modules'), join(temp, 'node_modules'));
  process.chdir(env.WORK);
  relocate(expand);
  let server: Server | undefined;
  try {
    const source = readFileSync(join(temp, `${name}.script`), 'utf8').replace(/\n +/g, ' ');
    for (const line of matches(source, /^\w.*/gm)) {
      const [view, ...words] = line.split(/ +/).map(expand);
      if (view === 'start') {
        await server?.stop('SIGKILL');
        server = await startServer(checkout, join(env.WORK, words[0]), words.slice(1), ports);
        continue;
      }
      const { status, output, errors } = await execute(checkout, words, env).catch((error: unknown) => ({
        status: -1,
        output: '',
        errors: messageOf(error),
      }));
      const failed = status !== 0 && (status < 200 || status > 299);
      if (failed) console.error(`${line}: status ${status}\n${errors ?? output}`);
      if (failed && name === 'write') throw new Error('the stored data is incomplete');
      yield `$ ${line}`;
      for (const fact of new Set([`status ${status}`, ...(failed ? [] : views[view](abstract(output, env)))]))
        yield `  ${fact}`;
    }
    await server?.stop('SIGKILL');
    if (name !== 'write') return;
    relocate((text) => abstract(text, env));
    await run('tar', ['-czf', archive, '--numeric-owner', '--exclude=zoo.cfg*', '--exclude=server.log', '.']);
  } finally {
    await server?.stop('SIGKILL');
    rmSync(temp, { recursive: true });
  }
}
