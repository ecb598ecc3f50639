// Finds dead links in the finished site. It reads the HTML itself, so menus and frames are checked like documents.

import { posix } from 'node:path';

/** Content by path from the root of the site. */
export type Files = Map<string, string | Uint8Array>;

/** One line for each link, image or script that leads to no file, or to no anchor in it. */
export function deadLinks(files: Files): string[] {
  const pages = [...files].filter((file): file is [string, string] => file[0].endsWith('.html'));
  const anchors = new Map(pages.map(([path, html]) => [path, new Set(valuesOf(html, 'id'))]));
  return pages.flatMap(([path, html]) =>
    [...new Set(valuesOf(html, '(?:href|src)'))]
      .filter((link) => !/^[a-z][a-z+.-]*:/i.test(link))
      .flatMap((link) => {
        const { pathname, hash } = new URL(link, `file:///site/${path}`);
        const target = posix.relative('/site', decodeURIComponent(pathname));
        const anchor = decodeURIComponent(hash.slice(1));
        if (!files.has(target)) return `${path}: ${link} leads to no file`;
        return anchor === '' || anchors.get(target)?.has(anchor) ? [] : `${path}: ${target} has no heading #${anchor}`;
      }),
  );
}

/** The values of an attribute in an HTML page. A regex suffices, because quotes in text are escaped. */
const valuesOf = (html: string, attribute: string): string[] =>
  [...html.matchAll(new RegExp(` ${attribute}="([^"]*)"`, 'g'))].map(([, value]) => value);
