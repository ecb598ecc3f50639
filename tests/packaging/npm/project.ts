// A user's project outside the repository, and `corral dev` in it.

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished } from 'vitest';
import { root } from '../../harness/places.ts';
import { freePort } from '../../harness/ports.ts';
import { run } from '../../harness/process.ts';
import { startUntil } from '../background.ts';
import type { Background } from '../background.ts';

export const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');

export const npmFlags = ['--prefer-offline', '--no-audit', '--no-fund', '--no-update-notifier'];
export const npm = (cwd: string, ...args: string[]): Promise<string> => run('npm', [...args, ...npmFlags], { cwd });
export const node = (cwd: string, ...args: string[]): Promise<string> =>
  run(process.execPath, args, { cwd, env: { NO_COLOR: '1' } });

/** Sends a global install to `dir`. With --prefix alone, npm would no longer find the machine's configuration. */
export async function prefixFlags(dir: string): Promise<string[]> {
  const [config] = /^\/.*/m.exec(await npm(dir, 'config', 'get', 'globalconfig'))!;
  return [`--prefix=${dir}`, `--globalconfig=${config}`];
}

/** Creates a temporary project that lasts as long as the suite. Call it outside a test. */
export function emptyProject(): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-project-'));
  writeFileSync(join(dir, 'package.json'), '{ "private": true }');
  afterAll(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

/** Makes npm prefer the versions in the repository's lock file. It still installs only what the project depends on. */
export function lockDependencies(dir: string): void {
  const { lockfileVersion, packages } = JSON.parse(read(root, 'package-lock.json'));
  const foreign = Object.entries(packages as object).filter(
    ([path, { link }]) => path.startsWith('node_modules/') && !link,
  );
  const lock = { lockfileVersion, packages: { '': {}, ...Object.fromEntries(foreign) } };
  writeFileSync(join(dir, 'package-lock.json'), JSON.stringify(lock));
}

export interface DevServer extends Background {
  readonly address: string;
}

export async function startDev(cwd: string, ...corral: string[]): Promise<DevServer> {
  const port = String(await freePort());
  const ready = [/Ctrl-C/, new RegExp(`^127\\.0\\.0\\.1:${port}$`, 'm')];
  return { ...(await startUntil([...corral, 'dev', '--port', port], ready, { cwd })), address: `127.0.0.1:${port}` };
}

export async function expectConsole({ output }: Background): Promise<void> {
  const [page] = /http:\S+\/ui\//.exec(output)!;
  const html = await (await fetch(page)).text();
  const assets = [...html.matchAll(/"(\.\/assets\/[^"]+)"/g)].map(([, path]) => new URL(path, page));
  expect(assets, html).not.toEqual([]);
  for (const asset of assets) expect((await fetch(asset)).status, asset.href).toBe(200);
}

export async function expectRemoteConsole(corral: string, { address }: DevServer): Promise<void> {
  const printed = /(http:\S+)\/ui\/#token=(\S+)\n/;
  const running = await startUntil([corral, 'console', '-s', address, '--port', '0'], [printed], {});
  onTestFinished(running.close);
  await expectConsole(running);
  const [, origin, token] = printed.exec(running.output)!;
  const found = await fetch(`${origin}/api/v1/search?regex=quota$`, { headers: { authorization: `Bearer ${token}` } });
  expect(await found.json()).toHaveProperty('scanned');
}

export async function expectLock(corral: string, { address }: DevServer): Promise<void> {
  expect(await run(corral, ['-s', address, 'lock', '/locks/x', '--', 'echo', 'alone'])).toMatch(/^alone$/m);
}
