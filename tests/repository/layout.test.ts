// Every page of the docs has a place and can be found, and every page that a message or a comment names exists.

import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { join, sep } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../harness/places.ts';

const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const below = (folder: string): string[] =>
  readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((name) => name.replaceAll(sep, '/'));
const pages = below('docs').filter((name) => name.endsWith('.md') && !/\.(zh-CN|api)\.md$/.test(name));

it('every page is in the folder of one kind of reader', () => {
  const place = /^(guide\/(concepts|develop|operate|migrate)|reference|internals(\/decisions)?)\/[^/]+$/;
  expect(pages.filter((name) => !place.test(name)).sort()).toEqual(['README.md', 'start.md']);
});

it('no title announces a page of leftovers', () => {
  const titles = pages.map((name) => /^# (.*)/m.exec(read(`docs/${name}`))![1]);
  expect(titles.filter((title) => /\b(details|miscellaneous|appendix|other topics)\b/i.test(title))).toEqual([]);
});

it.each(['README.md', 'README.zh-CN.md'])('the index %s lists every page', (name) => {
  const index = read(`docs/${name}`).replaceAll('.zh-CN', '');
  // The decisions have their own list.
  const current = pages.filter((page) => !/decisions\/\d/.test(page));
  expect(current.filter((page) => !index.includes(`](${page})`))).toEqual([]);
});

it('every page that shipped code and deployment files name exists', () => {
  const packages = readdirSync(join(root, 'packages')).map((name) => `packages/${name}/src`);
  const named = ['deploy', ...packages]
    .filter((folder) => existsSync(join(root, folder)))
    .flatMap((folder) => below(folder).map((name) => `${folder}/${name}`))
    .filter((file) => /(?<!\.test)\.(tsx?|ya?ml|json|txt|tpl|cfg|service|sh)$/.test(file))
    .flatMap((file) => read(file).match(/\bdocs\/[\w./-]+\.md/g) ?? []);
  expect(named).toContain('docs/guide/operate/secure.md');
  expect(named.filter((page) => !existsSync(join(root, page)))).toEqual([]);
});
