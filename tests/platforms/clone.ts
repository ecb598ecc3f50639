import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll } from 'vitest';
import { program } from '../harness/places.ts';
import { run } from '../harness/process.ts';
import { gitUrl } from '../packaging/git/repository.ts';
import { emptyProject } from '../packaging/npm/project.ts';

export const stepsProgram = program('tests/platforms/main.ts');
export const steps = ['readme', 'storage', 'commands', 'dev', 'ensemble', 'install'];

/** A clone with the default of Git for Windows, and a space in its path. `attributes` override .gitattributes. */
export function freshClone(attributes = ''): { url: string; clone: string } {
  const [url, clone] = [gitUrl(), join(emptyProject(), 'my clone')];
  beforeAll(async () => {
    await run('git', ['clone', '--no-checkout', '--config=core.autocrlf=true', url.replace('git+', ''), clone]);
    writeFileSync(join(clone, '.git/info/attributes'), attributes);
    await run('git', ['checkout'], { cwd: clone });
  });
  return { url, clone };
}
