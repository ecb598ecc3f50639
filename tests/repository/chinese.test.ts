// The Chinese pages: one word for each term, as the Chinese glossary says; mark-up that is rendered; no line breaks inside
// of paragraphs, which browsers show as blanks; and the same structure and examples as their English twins. The
// console uses the same words.

import { existsSync } from 'node:fs';
import { readFile, readdir } from 'node:fs/promises';
import { dirname, join, sep } from 'node:path';
import { describe, expect, it } from 'vitest';
import { root } from '../harness/places.ts';

const docs = (await readdir(join(root, 'docs'), { recursive: true })).map(
  (name) => `docs/${name.replaceAll(sep, '/')}`,
);
const guide = docs.filter((name) => /^docs\/(guide|start|README)\b/.test(name));
const glossaryPage = 'docs/reference/glossary.zh-CN.md';
const pages = ['README.zh-CN.md', 'CHANGELOG.zh-CN.md', ...docs.filter((name) => name.endsWith('.zh-CN.md'))];
const read = (page: string): Promise<string> => readFile(join(root, page), 'utf8');

/** Code blocks and inline code are not checked as prose. */
const withoutBlocks = (page: string): string => page.replaceAll(/^ *```[\s\S]*?^ *```/gm, '');
const prose = (page: string): string => withoutBlocks(page).replaceAll(/`[^`]*`/g, '`');

/** Words that the last column of the glossary rules out. */
const ruledOut = (await read(glossaryPage))
  .split('\n')
  .filter((line) => /^\| [^-]/.test(line))
  .slice(1)
  .flatMap((row) => (row.split('|')[4] ?? '').split('、').map((word) => word.trim()))
  .filter((word) => word !== '');

const ruledOutIn = (text: string): string[] => ruledOut.filter((word) => text.includes(word));

/** The glossary keeps 监听 for ports. Finds the clauses that have it, but name no port, address or host. */
const listeningToNoPort = (text: string): string[] =>
  text
    .split(/[\n，。；：|']/)
    .filter((clause) => clause.includes('监听') && !/端口|地址|主机名|127\.0\.0\.1|218\d/.test(clause));

/** Finds `**` delimiters that CommonMark's flanking rules would not render as bold. */
function brokenMarks(line: string): string[] {
  const broken: string[] = [];
  let isOpen = false;
  for (const { index } of line.matchAll(/\*\*/g)) {
    const before = line[index - 1] ?? ' ';
    const after = line[index + 2] ?? ' ';
    const [near, far] = isOpen ? [before, after] : [after, before];
    const isPunctuation = (char: string): boolean => /[\p{P}\p{S}]/u.test(char);
    const flanks = !/\s/.test(near) && (!isPunctuation(near) || /\s/.test(far) || isPunctuation(far));
    if (!flanks) broken.push(line.slice(Math.max(0, index - 12), index + 14));
    isOpen = !isOpen;
  }
  if (isOpen) broken.push(line);
  return broken;
}

const startsBlock = (line: string): boolean => /^\s*([-*+] |\d+\. |#|\||>|<|\[[^\]]+\]:|$)/.test(line);

describe('the Chinese page', () => {
  it.each(pages)('%s uses one word for each term', async (page) => {
    // The glossary itself names what is not used, in its last column.
    const source = prose(await read(page));
    const text = page === glossaryPage ? source.replaceAll(/^(\|[^|]*\|[^|]*\|[^|]*)\|.*$/gm, '$1') : source;
    expect([...ruledOutIn(text), ...listeningToNoPort(text)]).toEqual([]);
  });

  it.each(pages)('%s has only bold markup that renders', async (page) => {
    const lines = withoutBlocks(await read(page)).split('\n');
    expect(lines.flatMap((line) => brokenMarks(line.replaceAll(/`[^`]*`/g, 'x')))).toEqual([]);
  });

  it.each(pages)('%s has each paragraph on one line', async (page) => {
    const lines = withoutBlocks(await read(page)).split('\n');
    const broken = lines.filter((line, at) => {
      const before = lines[at - 1] ?? '';
      return !startsBlock(line) && before.trim() !== '' && !/^\s*[#|<]/.test(before);
    });
    expect(broken).toEqual([]);
  });
});

describe('the console', async () => {
  const folder = 'packages/console/src';
  const names = await readdir(join(root, folder), { recursive: true });
  const sources = names.filter((name) => /(?<!\.test)\.tsx?$/.test(name));

  async function foundIn(files: string[], find: (text: string) => string[]): Promise<string[]> {
    const texts = await Promise.all(files.map((name) => read(`${folder}/${name}`)));
    return texts.flatMap((text, at) => find(text).map((found) => `${files[at]}: ${found}`));
  }

  it('has none of the words that the glossary rules out', async () => {
    expect(ruledOut).toContain('结点');
    expect(sources).toContain(join('strings', 'frame.ts'));
    expect(await foundIn(sources, ruledOutIn)).toEqual([]);
  });

  it('says 监听 only of ports', async () => {
    expect(await foundIn(sources, listeningToNoPort)).toEqual([]);
  });
});

/** The parts of a page that must be the same in both languages. */
function skeletonOf(page: string) {
  const blocks = [...page.matchAll(/^ *```(\w*[^\n]*)\n[\s\S]*?^ *```/gm)].map(([, language]) => language);
  const headings = [...withoutBlocks(page).matchAll(/^(#+) /gm)].map(([, level]) => level);
  return { headings, blocks };
}

describe('a page and its Chinese twin', () => {
  const twins = pages.filter((page) => existsSync(join(root, page.replace('.zh-CN', ''))));
  it('are there for every Chinese page', () => expect(twins).toEqual(pages));

  it.each(twins.filter((page) => page !== glossaryPage))('%s: the same headings and examples', async (page) => {
    expect(skeletonOf(await read(page))).toEqual(skeletonOf(await read(page.replace('.zh-CN', ''))));
  });

  it.each(pages)('%s leads to Chinese pages wherever there are any', async (page) => {
    const links = [...withoutBlocks(await read(page)).matchAll(/\]\(([^)#\s:]+)\.md(?:#[^)]*)?\)/g)].map(
      ([, link]) => link,
    );
    const own = page.split('/').at(-1)!.replace('.zh-CN.md', '');
    const english = links.filter((link) => link !== own && existsSync(join(root, dirname(page), `${link}.zh-CN.md`)));
    expect(english).toEqual([]);
  });

  it('the changelogs have the same releases, and as many entries in each', async () => {
    const releasesOf = async (page: string): Promise<string[]> =>
      (await read(page)).split(/^## /m).map((text) => `${/^\d.*/.exec(text)?.[0] ?? ''}: ${text.split(/^- /m).length}`);
    expect(await releasesOf('CHANGELOG.zh-CN.md')).toEqual(await releasesOf('CHANGELOG.md'));
  });

  it('has a Chinese twin for every page of the guide', () => {
    expect(guide).toContain('docs/guide/develop/lock.md');
    const missing = guide.filter(
      (name) => /^[^.]+\.md$/.test(name) && !pages.includes(name.replace('.md', '.zh-CN.md')),
    );
    expect(missing).toEqual([]);
  });

  it.each(twins)('%s: each leads to the other', async (page) => {
    const name = page.split('/').at(-1)!;
    expect(await read(page)).toContain(`](${name.replace('.zh-CN', '')})`);
    expect(await read(page.replace('.zh-CN', ''))).toContain(`](${name})`);
  });
});
