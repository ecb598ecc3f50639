// Records a release from a built checkout of it. See README.md.

import { existsSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { checks, observe, records } from './gate.ts';

const [checkout, release, added] = process.argv.slice(2);
if (!release) throw new Error('usage: record.js CHECKOUT COMMIT [CHECK]');
const dir = join(records, release);
const done = join(dir, added ?? 'stored.tar.gz');
if (existsSync(done)) throw new Error(`${done} is recorded already`);
const wanted = added ? [added] : ['write.txt', ...checks];
for (const check of wanted) rmSync(join(dir, check), { force: true });
for (const check of wanted) console.log(`${check}\n${await observe(resolve(checkout), release, check, dir)}`);
rmSync(join(dir, 'write.txt'), { force: true });
