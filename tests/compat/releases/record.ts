// Records a release from a built checkout of it. See README.md.

import { existsSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { documented, documentedFiles, observe, storedBy } from './gate.ts';

const [what, checkout, commit] = process.argv.slice(2);

async function record(dir: string, files: readonly string[]): Promise<void> {
  for (const file of files) console.log(`${file}\n${await observe(resolve(checkout), dir, file, dir)}`);
}

if (what === 'docs' && checkout) await record(documented, documentedFiles);
else if (what === 'data' && commit) {
  const dir = storedBy(commit);
  if (existsSync(join(dir, 'stored.tar.gz'))) throw new Error(`${dir} is recorded already`);
  await record(dir, ['write.txt', 'read.txt']);
  rmSync(join(dir, 'write.txt'));
} else throw new Error('usage: record.js docs CHECKOUT, or record.js data CHECKOUT COMMIT');
