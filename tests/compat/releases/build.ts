// Builds the command and the server of a release from git, with its own tools and dependencies.

import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { once } from '../../harness/install.ts';
import { root, store } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';

/** Returns the checkout, which is kept for later runs. */
export async function buildOf(release: string): Promise<string> {
  const cwd = join(store, `release-${release}`);
  await once(`release-${release}`, cwd, [], async () => {
    rmSync(cwd, { recursive: true, force: true });
    mkdirSync(cwd);
    const archive = join(cwd, 'source.tar');
    await run('git', ['archive', '-o', archive, release], { cwd: root });
    await run('tar', ['-xf', archive], { cwd });
    rmSync(archive);
    await run(process.execPath, ['tools/setup.mjs', '--server'], { cwd });
  });
  return cwd;
}
