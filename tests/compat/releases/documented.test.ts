// What the docs of the last release show as current is still there, unless a breaking change says otherwise.

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { root } from '../../harness/places.ts';
import { breaks, documented, documentedFiles, lastRelease, observe } from './gate.ts';

const read = (path: string): string => readFileSync(join(root, path), 'utf8');

/** The differences from the record, by a few words of their change note. */
const onPurpose = JSON.parse(read('tests/compat/releases/changed-on-purpose.json')) as Record<string, string[]>;

/** A new version moves the notes into the changelog. */
function breakingNotes(): string[] {
  const files = readdirSync(join(root, 'changes')).filter((name) => name.endsWith('.breaking.md'));
  const [newer] = read('CHANGELOG.md').split(`\n## ${lastRelease.version} `);
  const entries = (newer.match(/^### Breaking changes$[^]*?(?=^#|(?![^]))/gm) ?? []).flatMap((list) =>
    list.split(/^- /m),
  );
  return [...files.map((name) => read(`changes/${name}`)), ...entries].map((note) => note.replaceAll(/\s+/g, ' '));
}

test('nothing is removed or changed, except on purpose', async () => {
  const dir = tempDir();
  await Promise.all(documentedFiles.map((file) => observe(root, documented, file, dir)));
  const found = documentedFiles.flatMap((file) => breaks(file, documented, dir));
  const listed = Object.values(onPurpose).flat();
  const difference = {
    broken: found.filter((line) => !listed.includes(line)),
    listedButUnchanged: listed.filter((line) => !found.includes(line)),
  };
  expect(difference, 'see tests/compat/releases/README.md').toEqual({ broken: [], listedButUnchanged: [] });
});

test('each change on purpose quotes one breaking note', () => {
  const notes = breakingNotes();
  const isQuote = (words: string): boolean => notes.filter((note) => note.includes(words)).length === 1;
  expect(Object.keys(onPurpose).filter((words) => !isQuote(words))).toEqual([]);
});
