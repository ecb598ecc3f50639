// A user without privileges, credentials or caches. Node and npm are in the home directory, as with a version manager.

import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect } from 'vitest';
import { npmInstall } from '../harness/install.ts';
import { run } from '../harness/process.ts';
import { commitWorkTree } from './git/repository.ts';
import { npmSettings } from './npm-settings.ts';
import { releaseOfNode } from './one-file/build.ts';

export const npmVersions = [12, 11, 10];
const nobody = 65534;

type Variables = Readonly<Record<string, string>>;

export class User {
  home = '';

  /** Lasts as long as the suite. Call it outside a test. */
  constructor(npmVersion: number) {
    beforeAll(() => {
      this.home = mkdtempSync(join(tmpdir(), 'corral-user-'));
      return () => rmSync(this.home, { recursive: true, force: true });
    });
    beforeAll(async () => {
      await this.#installNode(npmVersion);
      await commitWorkTree(this.path('origin'));
      await run('chown', ['-R', `${nobody}:${nobody}`, this.home]);
      expect(await this.run('.', 'id -u; npm --version')).toContain(`${nobody}\n${npmVersion}.`);
    });
  }

  /** The repository `origin` in the home directory, which holds the work tree. */
  get gitUrl(): string {
    return `git+file://${this.path('origin')}`;
  }

  path(...names: readonly string[]): string {
    return join(this.home, ...names);
  }

  /** The command that runs a script as this user. Further arguments become the script's "$@". */
  shell(script: string, variables: Variables = {}): string[] {
    const env = { HOME: this.home, PATH: `${this.path('node/bin')}:/usr/sbin:/usr/bin`, NO_COLOR: '1', ...variables };
    const assignments = Object.entries(env).map(([name, value]) => `${name}=${value}`);
    const asUser = ['setpriv', `--reuid=${nobody}`, `--regid=${nobody}`, '--clear-groups'];
    return [...asUser, 'env', '-i', ...assignments, 'bash', '-ec', script, 'bash'];
  }

  /** `dir` is relative to the home directory. */
  run(dir: string, script: string, variables?: Variables): Promise<string> {
    const [command, ...args] = this.shell(script, variables);
    return run(command, args, { cwd: this.path(dir) });
  }

  async #installNode(npmVersion: number): Promise<void> {
    cpSync(await releaseOfNode(), this.path('node/bin/node'));
    const npm = join(await npmInstall('npm', [`npm@${npmVersion}`]), 'node_modules/npm');
    cpSync(npm, this.path('node/lib/node_modules/npm'), { recursive: true, verbatimSymlinks: true });
    for (const name of ['npm', 'npx'])
      symlinkSync(`../lib/node_modules/npm/bin/${name}-cli.js`, this.path('node/bin', name));
    const { registry, cafile } = await npmSettings();
    const machine = [`registry=${registry}`, ...(cafile === undefined ? [] : [`cafile=${cafile}`])];
    const quiet = ['audit=false', 'fund=false', 'update-notifier=false'];
    writeFileSync(this.path('.npmrc'), `${[...machine, ...quiet].join('\n')}\n`);
  }
}
