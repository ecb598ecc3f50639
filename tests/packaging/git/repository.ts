import { mkdirSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { beforeAll } from 'vitest';
import { root } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { emptyProject } from '../npm/project.ts';

/** Makes `dir` a repository with the work tree as its only commit, so that uncommitted changes are tested too. */
export async function commitWorkTree(dir: string): Promise<void> {
  const env = { GIT_DIR: `${dir}/.git`, GIT_INDEX_FILE: `${dir}/.git/index`, GIT_CONFIG_GLOBAL: '/dev/null' };
  const git = (...args: string[]) => run('git', [`--work-tree=${root}`, ...args], { cwd: root, env });
  mkdirSync(dir, { recursive: true });
  await git('init');
  await git('add', '--all');
  await git('-c', 'user.name=test', '-c', 'user.email=test@example.org', 'commit', '--message=Snapshot');
}

/** The URL of such a repository, which lasts as long as the suite. */
export function gitUrl(): string {
  const dir = emptyProject();
  beforeAll(() => commitWorkTree(dir));
  return `git+${pathToFileURL(dir).href}`;
}
