// An installation in a temporary directory, and the ways to start or check it. None of them runs a server.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, onTestFinished } from 'vitest';
import { loadConfig } from '@corral/config';
import { reviewFile } from '../../../../packages/cli/src/commands/doctor/configuration.ts';
import { resolveZkServer } from '../../../../packages/cli/src/commands/server/zk-server.ts';
import { plainServerEnv } from '../../../../packages/cli/src/installation/plain-server.ts';
import type { Context } from '../../../../packages/cli/src/lib/context.ts';

export let cwd = '';
export const put = (name: string, text: string | Buffer): void => writeFileSync(join(cwd, name), text);
export const mainClass = 'org.apache.zookeeper.server.quorum.QuorumPeerMain';
const { PATH } = process.env;

export function useInstallation(): void {
  beforeEach(() => {
    cwd = realpathSync(mkdtempSync(join(tmpdir(), 'corral start-')));
    for (const dir of ['bin', 'conf']) mkdirSync(join(cwd, dir));
    put('bin/zkServer.sh', '');
    put('conf/zoo.cfg', `dataDir=${cwd}/kept\nclientPort=1\n`);
  });
  afterEach(() => rmSync(cwd, { recursive: true }));
}

export async function zkServer(line = 'start', env = {}) {
  const sink = { write: () => true };
  const context = { env: { PATH, ...env }, stdout: sink, stderr: sink, script: join(cwd, 'bin/zkServer.sh') };
  const service = (await resolveZkServer({ argv: line.split(' '), command: [], cwd, context }))!;
  return loadConfig({ argv: service.argv.slice(1), env: service.context.env, cwd: service.cwd }).config;
}

export const server = async (env = {}, ...argv: string[]) =>
  loadConfig({ argv, env: await plainServerEnv(argv.at(0), { env, cwd }), cwd });

export async function doctor(runStartFiles = false, file = 'conf/zoo.cfg'): Promise<string> {
  const found = await reviewFile(join(cwd, file), { runStartFiles }, { env: { PATH } } as unknown as Context);
  return found.map(({ level, text }) => `${level} ${text}`).join('\n');
}

/** A process with the command line of a ZooKeeper. Resolves to a function that ends it. */
export async function runApache(flags: readonly string[] = [], file = 'conf/zoo.cfg'): Promise<() => Promise<void>> {
  mkdirSync(join(cwd, 'kept'), { recursive: true });
  const apache = spawn('sh', ['-c', 'echo; read line', ...flags, mainClass, file], { cwd });
  onTestFinished(() => void apache.kill());
  await once(apache.stdout, 'data');
  return async () => {
    apache.kill();
    await once(apache, 'exit');
  };
}
