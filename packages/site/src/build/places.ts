// Maps repository files to site paths. The site mirrors the repository's directories and has every page in
// both languages: an untranslated document appears in English with Chinese menus.

import { existsSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';
import type { Language } from '../common/strings.ts';

export const isImage = (source: string): boolean => /\.(svg|png)$/.test(source);
export const languageOf = (source: string): Language => (source.endsWith('.zh-CN.md') ? 'zh-CN' : 'en');
/** The English original of a Chinese document. Other paths are returned unchanged. */
export const englishOf = (source: string): string => source.replace(/\.zh-CN\.md$/, '.md');

/** False for paths outside the repository, which must not be published. */
export const exists = (root: string, source: string): boolean =>
  !source.startsWith('..') && existsSync(join(root, source));
export const isFile = (root: string, source: string): boolean =>
  exists(root, source) && statSync(join(root, source)).isFile();

/** The document in this language, falling back to English. */
export function sourceIn(root: string, source: string, language: Language): string {
  const twin = englishOf(source).replace(/\.md$/, '.zh-CN.md');
  return language === 'zh-CN' && isFile(root, twin) ? twin : englishOf(source);
}

/** Path of the page that shows a file. */
export function pageOf(source: string, language: Language): string {
  const stem = englishOf(source)
    .replace(/(^|\/)README\.md$/, '$1index')
    .replace(/\.md$/, '');
  return `${stem}${language === 'en' ? '' : `.${language}`}.html`;
}

/** A relative URL from one file of the site to another. Absolute ones would not work under file://. */
export const urlBetween = (from: string, to: string): string => posix.relative(posix.dirname(from), to);

/** Resolves a link to a file and an anchor; undefined for external links. */
export function targetOf(root: string, source: string, link: string): { source: string; anchor: string } | undefined {
  if (/^[a-z][a-z+.-]*:/i.test(link)) return undefined;
  const [path, anchor = ''] = link.split(/(?=#)/);
  if (path.startsWith('#')) return { source, anchor: path };
  const target = posix.join(posix.dirname(source), decodeURI(path)).replace(/\/$/, '');
  const readme = posix.join(target, 'README.md');
  return { source: isFile(root, readme) ? readme : target, anchor };
}
