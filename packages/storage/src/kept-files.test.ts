// Rules that depend on a real file system: hard links.

import * as fs from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../../platform/src/testing/temp-dirs.ts';
import { NodeFiles } from './node-files.ts';
import { Purger } from './purge.ts';
import { NodeStorage } from './node-storage.ts';
import { promised } from './task.ts';
import { damagedName } from './disk-usage.ts';

function scratch() {
  const dir = tempDir();
  return (...names: string[]) => join(dir, ...names);
}

test('a truncation leaves the linked log whole', () => {
  const [at, files] = [scratch(), new NodeFiles()];
  fs.writeFileSync(at('log.1'), 'head and tail');
  files.link(at('log.1'), at('kept'));
  files.truncate(at('log.1'), 4);
  expect(['log.1', 'kept'].map((name) => fs.readFileSync(at(name), 'utf8'))).toEqual(['head', 'head and tail']);
});

test('a manual purge deletes only the set-aside data that was confirmed', async () => {
  const at = scratch();
  const names = ['discarded-ca', 'differing-100000001', ...[1, 2, 3, 4].map((epoch) => `discarded-${epoch}00000002`)];
  for (const [age, name] of names.entries()) {
    fs.mkdirSync(at(name));
    fs.writeFileSync(at(name, 'log.1'), 'x');
    fs.utimesSync(at(name, 'log.1'), age, age);
  }
  const purger = new Purger({ snapDir: at(), logDir: at(), keep: 3 });
  expect([await purger.plan(), await purger.run()]).toEqual([[], []]);
  expect(await purger.planSetAside()).toEqual(names.map((name) => at(name)));
  await purger.removeSetAside([at(names[2]), at()]);
  expect(fs.readdirSync(at()).sort()).toEqual(names.toSpliced(2, 1).sort());
});

test('files are overwritten in place only if each has the same size and no other name', async () => {
  const at = scratch();
  const overwrite = (text: string, ...names: string[]) =>
    promised(
      new NodeStorage().overwrite(
        names.map((name) => at(name)),
        Buffer.from(text),
      ),
    );
  for (const name of ['a', 'b']) fs.writeFileSync(at(name), '7');
  expect([await overwrite('8', 'a', 'b'), await overwrite('10', 'a'), await overwrite('9', 'a', 'c')]).toEqual([
    true,
    false,
    false,
  ]);
  fs.linkSync(at('b'), at('backup'));
  expect(await overwrite('9', 'a', 'b')).toBe(false);
  expect(['a', 'b'].map((name) => fs.readFileSync(at(name), 'utf8'))).toEqual(['8', '8']);
});

test('the directory for damaged files is reused until it holds some', () => {
  const [at, name] = [scratch(), 'damaged-2020-01-02T03-04-05-678Z'];
  fs.mkdirSync(at(name));
  expect(damagedName({ snapDir: at(), logDir: at() })).toBe(name);
  fs.writeFileSync(at(name, 'log.1'), 'x');
  expect(damagedName({ snapDir: at(), logDir: at() })).not.toBe(name);
});
