// Records a release from a built checkout of it. See README.md.

import { existsSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { checks, observe, records } from './gate.ts';

const [checkout, release] = process.argv.slice(2);
if (!release) throw new Error('usage: record.js CHECKOUT COMMIT');
const dir = join(records, release);
if (existsSync(join(dir, 'stored.tar.gz'))) throw new Error(`${release} is recorded already`);
for (const check of checks) rmSync(join(dir, check), { force: true });
for (const check of ['write.txt', ...checks])
  console.log(`${check}\n${await observe(resolve(checkout), release, check, dir)}`);
rmSync(join(dir, 'write.txt'));
