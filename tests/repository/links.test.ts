// Every link from one page of this repository to another leads somewhere.

import { existsSync } from 'node:fs';
import { readFile, readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { anchorNamer } from '../../packages/site/src/build/anchors.ts';
import { root } from '../harness/places.ts';

const below = async (directory: string): Promise<string[]> =>
  (await readdir(join(root, directory), { recursive: true })).map((name) => join(directory, name));
const top = await readdir(root);
const pages = [...top, ...(await below('docs')), ...(await below('examples'))].filter((name) => name.endsWith('.md'));

const withoutCode = (page: string): string => page.replaceAll(/^ *```[\s\S]*?^ *```/gm, '');

const anchors = new Map<string, string[]>();

async function anchorsOf(path: string): Promise<string[]> {
  if (!anchors.has(path)) {
    const headings = withoutCode(await readFile(path, 'utf8')).match(/(?<=^#+ ).*$/gm) ?? [];
    anchors.set(path, headings.map(anchorNamer()));
  }
  return anchors.get(path)!;
}

async function brokenLinksOf(page: string): Promise<string[]> {
  const text = withoutCode(await readFile(join(root, page), 'utf8'));
  const broken: string[] = [];
  for (const [, link] of text.matchAll(/\]\(([^)\s]+)\)/g)) {
    if (/^[a-z]+:/.test(link)) continue;
    const [path, anchor] = link.split('#');
    const target = path === '' ? join(root, page) : join(root, dirname(page), path);
    if (!existsSync(target)) broken.push(link);
    else if (anchor !== undefined && !(await anchorsOf(target)).includes(decodeURIComponent(anchor))) broken.push(link);
  }
  return broken;
}

describe('the links of', () => {
  it.each(pages)('%s lead somewhere', async (page) => {
    expect(await brokenLinksOf(page)).toEqual([]);
  });
});

describe('facts that one page repeats from another', () => {
  const read = (page: string): Promise<string> => readFile(join(root, page), 'utf8');

  /** The source of each row of the README's figures: a block of the benchmarks' page, and the label of a row in it. */
  const sources = [
    ['compare-1', 'get 64x16'],
    ['compare-1', 'set 64x16'],
    ['compare-1', 'resident memory after the fill, MB'],
    ['compare-1', 'resident memory after that, MB'],
  ];
  /** The page calls differences under 15 % noise. */
  const noise = 1.15;
  const blockOf = (page: string, name: string): string =>
    page.split(`<!-- figures: ${name} -->`)[1].split('<!-- end -->')[0];
  const rowsOf = (text: string): string[][] =>
    (text.match(/(?<=^\|).*(?=\|$)/gm) ?? []).map((row) => row.split('|').map((cell) => cell.trim()));
  const pairOf = (row: string[]): number[] => row.slice(1, 3).map((cell) => parseFloat(cell.replaceAll(',', '')));

  it.each(['README.md', 'README.zh-CN.md'])('%s: figures are the benchmarks, rounded to two digits', async (page) => {
    const benchmarks = await read('docs/reference/benchmarks.md');
    const measured = sources.map(([block, label]) =>
      pairOf(rowsOf(blockOf(benchmarks, block)).find(([name]) => name === label)!),
    );
    const shown = rowsOf(await read(page)).filter(([, cell]) => /^\d/.test(cell));
    expect(shown.map(pairOf)).toEqual(measured.map((pair) => pair.map((figure) => Number(figure.toPrecision(2)))));
    expect(measured.filter((pair) => Math.max(...pair) / Math.min(...pair) < noise)).toEqual([]);
  });

  it.each(['README.md', 'README.zh-CN.md'])('%s: names the versions that its figures measured', async (page) => {
    const benchmarks = await read('docs/reference/benchmarks.md');
    const versionsIn = (text: string): string[] => text.match(/(Corral|ZooKeeper) \d+\.\d+\.\d+|-Xmx\w+/g) ?? [];
    const paragraphs = (await read(page)).split(/\r?\n\r?\n/);
    const sentence = paragraphs[paragraphs.findIndex((text) => rowsOf(text).some(([, cell]) => /^\d/.test(cell))) - 1];
    expect(versionsIn(sentence)).toHaveLength(3);
    for (const [block] of sources) expect(versionsIn(sentence)).toEqual(versionsIn(blockOf(benchmarks, block)));
  });

  it('the list of decisions has each under its title', async () => {
    const list = await read('docs/internals/decisions/README.md');
    const decisions = (await readdir(join(root, 'docs/internals/decisions'))).filter((name) => /^\d/.test(name));
    for (const name of decisions) {
      const [, title] = /^# \d+\. (.*)$/m.exec(await read(`docs/internals/decisions/${name}`))!;
      expect(list).toContain(`[${title}](${name})`);
    }
  });
});
