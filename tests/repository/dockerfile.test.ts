// The image is built without the compiler, also by the Dockerfiles that `corral init` has written for users.

import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../harness/places.ts';

const read = (path: string): string => readFileSync(join(root, path), 'utf8');

it('the scripts that build the image import no compiled file', () => {
  const scripts = new Set(read('deploy/Dockerfile').match(/tools\/\S+\.mjs/g));
  expect(scripts).toContain('tools/executable.mjs');
  // The loop also visits what it adds.
  for (const script of scripts)
    for (const [name] of read(script).matchAll(/(?<=(from |import |import\()')(\.|@corral)[^']+/g)) {
      expect(name, script).not.toMatch(/^@corral|\/dist\//);
      scripts.add(posix.join(posix.dirname(script), name));
    }
});
