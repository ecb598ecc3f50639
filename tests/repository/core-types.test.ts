// A name means one thing throughout the core, so a reader never has to check an import to know which type is meant.

import { readFileSync, readdirSync } from 'node:fs';
import { join, sep } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../harness/places.ts';

const folder = join(root, 'packages/core/src');
const declaration = /^(?:export )?(?:abstract )?(?:class|interface|type) (\w+)/gm;

it('no two types of the core share a name', () => {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((file) => file.replaceAll(sep, '/'))
    .filter((file) => file.endsWith('.ts') && !/\.test\.ts$|\btesting\//.test(file));
  const filesByName = new Map<string, string[]>();
  for (const file of files)
    for (const [, name] of readFileSync(join(folder, file), 'utf8').matchAll(declaration))
      filesByName.set(name, [...(filesByName.get(name) ?? []), file]);
  expect(filesByName.get('Engine')).toEqual(['engine/engine.ts']);
  expect([...filesByName].filter(([, found]) => found.length > 1)).toEqual([]);
});
