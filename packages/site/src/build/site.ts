// Builds the site: starts at the README and the menu, and follows every link. Documents become pages, other linked files
// and directories become pages that show their content, and images are copied.

import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { weights } from '../common/search.ts';
import type { Section } from '../common/search.ts';
import { languages, say } from '../common/strings.ts';
import type { Language } from '../common/strings.ts';
import { codeBlock, escape } from './html.ts';
import { explorerSource, layOut, withTwinAnchors } from './layout.ts';
import type { Page } from './layout.ts';
import { deadLinks } from './links.ts';
import type { Files } from './links.ts';
import { renderMarkdown } from './markdown.ts';
import { entriesOf, menuOf } from './navigation.ts';
import { englishOf, exists, isFile, isImage, languageOf, pageOf, sourceIn, targetOf, urlBetween } from './places.ts';
import { dataScript } from './scripts.ts';
import { topics } from './topics.ts';

const isGuide = (source: string): boolean => source === 'docs/start.md' || source.startsWith('docs/guide/');

/** An error in the documents or the arguments, printed without a stack trace. */
export class SiteError extends Error {}

/**
 * All files of the site, from the repository at `root` and the bundled scripts.
 * @throws SiteError with every dead link
 */
export function makeSite(root: string, scripts: Files): Files {
  const files: Files = new Map(scripts);
  const versions = languages.map((language) => {
    const menu = menuOf(root, language);
    const pages = [explorerPage(language)];
    const sources = new Set(['README.md', ...entriesOf(menu).map(({ source }) => source)]);
    // `sources` grows during this loop, as rendering a page adds the files that it links to.
    for (const source of sources) {
      if (isImage(source)) files.set(source, readFileSync(join(root, source)));
      else pages.push(pageFor(root, source, language, (linked) => sources.add(englishOf(linked))));
    }
    return { language, menu, pages };
  });
  for (const { language, menu, pages } of versions) {
    const others = versions.find((version) => version.language !== language)!.pages;
    for (const page of pages) {
      const twin = others.find(({ source }) => source === page.source);
      files.set(pageOf(page.source, language), layOut(withTwinAnchors(page, twin), menu));
    }
    files.set(...dataScript(`search.${language}`, pages.flatMap(sectionsOf)));
  }
  const dead = deadLinks(files);
  if (dead.length > 0) throw new SiteError(`dead links; correct them in the documents:\n  ${dead.join('\n  ')}`);
  return files;
}

/**
 * Replaces the site in a directory.
 * @throws SiteError when the directory contains anything but an earlier site
 */
export function writeSite(files: Files, directory: string): void {
  const isForeign =
    existsSync(directory) && readdirSync(directory).length > 0 && !isFile(directory, 'assets/search.zh-CN.js');
  if (isForeign)
    throw new SiteError(
      `${directory} holds other files than a built site, and the build would delete them: name a new or empty directory`,
    );
  rmSync(directory, { recursive: true, force: true });
  for (const [path, content] of files) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), content);
  }
}

function pageFor(root: string, source: string, language: Language, found: (linked: string) => void): Page {
  const own = sourceIn(root, source, language);
  const page = { source, language, contentLanguage: languageOf(own) };
  const plainPage = (content: string): Page => ({
    ...page,
    html: `<h1>${escape(source)}</h1>${content}`,
    headings: [],
    entries: [],
  });
  const urlTo = (path: string): string => urlBetween(pageOf(source, language), path);
  if (!isFile(root, own)) {
    const items = trackedNamesIn(join(root, own)).map((name) => {
      const child = `${source}/${name}`;
      found(child);
      return `<li><a href="${escape(urlTo(isImage(child) ? child : pageOf(child, language)))}">${escape(name)}</a></li>`;
    });
    return plainPage(`<ul>${items.join('')}</ul>`);
  }
  const text = readFileSync(join(root, own), 'utf8');
  if (!source.endsWith('.md'))
    return plainPage(`<div class="block">${codeBlock(text, extname(source).slice(1))}</div>`);
  const urlOf = (link: string): string => {
    const target = targetOf(root, own, link);
    if (target === undefined) return link;
    if (exists(root, target.source)) found(target.source);
    if (isImage(target.source)) return urlTo(target.source);
    // Link to the language version that the author named, because a translation has different anchors.
    const hasTwin = sourceIn(root, target.source, 'zh-CN') !== englishOf(target.source);
    return urlTo(pageOf(target.source, hasTwin ? languageOf(target.source) : language)) + target.anchor;
  };
  const lessonUrl = (lesson: string): string => `${urlTo(pageOf(explorerSource, language))}?lesson=${lesson}`;
  const runsExamples = source === 'README.md' || isGuide(source);
  const definesNames = /^docs\/reference\/(settings|environment-variables|metrics)\.md$/.test(source);
  return { ...page, ...renderMarkdown(text, { language, runsExamples, definesNames, urlOf, lessonUrl }) };
}

/** A checkout may hold data and keys beside the repository's files, and those must not be published. */
function trackedNamesIn(directory: string): string[] {
  const paths = execFileSync('git', ['ls-files', '-z'], { cwd: directory, encoding: 'utf8' }).split('\0');
  return [...new Set(paths.slice(0, -1).map((path) => path.split('/')[0]))];
}

function explorerPage(language: Language): Page {
  const title = say(language, 'explorer');
  const html = `<h1>${title}</h1><div id="site-explorer"></div>`;
  const headings = [{ level: 1, id: 'site-content', title, text: say(language, 'explorerPitch') }];
  return { source: explorerSource, language, contentLanguage: language, html, headings, entries: [] };
}

/** The changelog and the pages for contributors mention everything, but seldom answer a user's question. */
function weightOf(source: string): number {
  if (isGuide(source)) return weights.guide;
  const isBackground = /^(docs\/internals\/|CHANGELOG|CONTRIBUTING|(bench|changes|packages|tests)\/)/.test(source);
  return isBackground ? weights.background : weights.reference;
}

function sectionsOf({ source, language, headings, entries }: Page): Section[] {
  const rows = entries.map(({ id, names, text }) => ({
    url: `${pageOf(source, language)}#${id}`,
    page: headings[0].title,
    heading: names[0],
    text,
    weight: weightOf(source),
    names,
  }));
  const sections = headings.map(({ id, title, text }, at) => ({
    url: `${pageOf(source, language)}#${id}`,
    page: headings[0].title,
    heading: title,
    text: text.replaceAll(/\s+/g, ' '),
    weight: weightOf(source),
    opensPage: at === 0,
    topics: at === 0 ? topics.get(source) : undefined,
  }));
  return [...sections, ...rows];
}
