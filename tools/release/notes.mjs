// Turns the notes in changes/ into the next version number and its section of the changelog.

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';

/** Kinds of note, in the order of the changelog. `raises` is the place in major.minor.patch. */
const kinds = [
  { kind: 'breaking', heading: 'Breaking changes', raises: 0 },
  { kind: 'security', heading: 'Security', raises: 2 },
  { kind: 'added', heading: 'Added', raises: 1 },
  { kind: 'changed', heading: 'Changed', raises: 1 },
  { kind: 'fixed', heading: 'Fixed', raises: 2 },
];

/** @typedef {{ path: string, heading: string, text: string }} Note */

/**
 * Reads the notes in name order. Throws for any other file but the README, which the changelog would silently omit.
 * @param {string} folder
 * @returns {Note[]}
 */
export function readNotes(folder) {
  const entries = readdirSync(folder, { withFileTypes: true }).filter(({ name }) => !/^(README\.md$|\.)/.test(name));
  return entries
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map((entry) => {
      const path = join(folder, entry.name);
      const row = kinds.find(({ kind }) => entry.name.endsWith(`.${kind}.md`));
      if (row === undefined || !entry.isFile())
        throw new Error(
          `${path}: a note is a file NAME.KIND.md; the kinds are ${kinds.map(({ kind }) => kind).join(', ')}`,
        );
      const text = readFileSync(path, 'utf8').trim().replaceAll('\r\n', '\n');
      if (text === '' || /^\s*([#*-]+( |$)|```|$)/m.test(text))
        throw new Error(`${path}: a note is one paragraph, without a heading, a list or a block of code`);
      return { path, heading: row.heading, text };
    });
}

/** @param {string} version */
function numbersOf(version) {
  if (!/^(0|[1-9]\d{0,8})(\.(0|[1-9]\d{0,8})){2}$/.test(version))
    throw new Error(`${version} is not a version: write three numbers, such as 1.4.0`);
  return version.split('.').map(Number);
}

/** Before 1.0.0 a breaking change raises the minor number. @param {string} version @param {string[]} headings */
function raised(version, headings) {
  const numbers = numbersOf(version);
  const places = headings.map((heading) => kinds.find((row) => row.heading === heading)?.raises ?? 1);
  const place = Math.max(Math.min(...places), numbers[0] === 0 ? 1 : 0);
  return numbers.map((number, at) => (at < place ? number : at === place ? number + 1 : 0)).join('.');
}

/**
 * The next release, or undefined if nothing has changed since the last one. Entries under "Unreleased" count like notes.
 * The first release keeps the version of the workspaces.
 * @param {{ changelog: string, notes: Note[], current: string, wanted?: string | undefined, day: string }} state
 * @returns {{ version: string, changelog: string } | undefined}
 */
export function nextRelease({ changelog, notes, current, wanted, day }) {
  const [head, ...sections] = changelog.split(/^(?=## )/m).map((part) => part.trim());
  const unreleased = sections[0]?.startsWith('## Unreleased') ? (sections.shift() ?? '') : '';
  const [intro, ...parts] = unreleased.replace(/^.*/, '').split(/^### /m);
  const lists = new Map(parts.map((part) => [part.split('\n')[0], [part.replace(/^.*/, '').trim()]]));
  for (const { heading } of kinds)
    for (const { text } of notes.filter((note) => note.heading === heading))
      lists.set(heading, [...(lists.get(heading) ?? []), `- ${text.replaceAll('\n', '\n  ')}`]);
  if (lists.size === 0) return undefined;

  const least = sections.length === 0 ? current : raised(current, [...lists.keys()]);
  const version = wanted ?? least;
  const difference = numbersOf(version).map((number, at) => number - numbersOf(least)[at]);
  if ((difference.find((number) => number !== 0) ?? 0) < 0)
    throw new Error(`--version ${version} is too low: the changes need ${least} or more`);
  const body = [...lists].map(([heading, items]) => `### ${heading}\n\n${items.join('\n').trim()}`);
  const blocks = [head, `## ${version} (${day})`, intro.trim(), ...body, ...sections];
  return { version, changelog: `${blocks.filter((block) => block !== '').join('\n\n')}\n` };
}
