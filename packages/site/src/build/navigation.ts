// Builds the menu from the guide's index, so that there is one list of pages to maintain. Guide and reference pages
// that the index omits come last, under "More".

import { readFileSync, readdirSync } from 'node:fs';
import { join, sep } from 'node:path';
import { say } from '../common/strings.ts';
import type { Language } from '../common/strings.ts';
import { englishOf, isFile, sourceIn, targetOf } from './places.ts';

/** A navigation link. `source` is the path of the document's English version. */
interface MenuEntry {
  readonly source: string;
  readonly title: string;
}

export interface MenuGroup {
  readonly title: string;
  readonly entries: readonly MenuEntry[];
  /** The subsections, which follow the entries. */
  readonly groups: readonly MenuGroup[];
}

/** All links of these groups, in reading order. */
export const entriesOf = (groups: readonly MenuGroup[]): MenuEntry[] =>
  groups.flatMap((group) => [...group.entries, ...entriesOf(group.groups)]);

const index = 'docs/README.md';

export function menuOf(root: string, language: Language): MenuGroup[] {
  const read = (source: string): string => readFileSync(join(root, sourceIn(root, source, language)), 'utf8');
  /** Uses the page's title, or the link text if the page is not translated. */
  const entryOf = (source: string, words: string): MenuEntry => {
    const isTranslated = language === 'en' || sourceIn(root, source, language) !== source;
    const title = isTranslated ? /^# (.+)$/m.exec(read(source))?.[1] : undefined;
    return { source, title: (title ?? words).replaceAll('`', '') };
  };
  const listed = new Set([index]);
  const entriesIn = (text: string): MenuEntry[] =>
    [...text.matchAll(/\[([^\]]+)\]\(([^)]+)\)/g)].flatMap(([, words, link]) => {
      const source = englishOf(targetOf(root, index, link)?.source ?? '');
      if (!isFile(root, source) || listed.has(source)) return [];
      listed.add(source);
      return entryOf(source, words);
    });
  const groupOf = (section: string): MenuGroup => {
    const [own, ...subsections] = section.split(/^### /m);
    return { title: own.split('\n')[0], entries: entriesIn(own), groups: subsections.map(groupOf) };
  };
  const groups = read(index).split(/^## /m).slice(1).map(groupOf);
  const others = ['docs/guide', 'docs/reference']
    .flatMap((folder) =>
      readdirSync(join(root, folder), { recursive: folder === 'docs/guide', encoding: 'utf8' }).map(
        (name) => `${folder}/${name.replaceAll(sep, '/')}`,
      ),
    )
    .filter((source) => source.endsWith('.md') && source === englishOf(source) && !listed.has(source));
  const more = others.sort().map((source) => entryOf(source, /^# (.+)$/m.exec(read(source))?.[1] ?? source));
  return [...groups, { title: say(language, 'more'), entries: more, groups: [] }].filter(
    (group) => entriesOf([group]).length > 0,
  );
}
