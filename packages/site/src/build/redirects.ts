// Keeps the URLs of earlier releases working, whose guide was one flat directory.

import { languages, say } from '../common/strings.ts';
import type { Files } from './links.ts';
import { pageOf, urlBetween } from './places.ts';

const movedTo = (directory: string, names: string): [string, string][] =>
  names.split(' ').map((name) => [name, `${directory}/${name}`]);

/** Maps the former name of a moved page to its current one, both relative to docs/guide. */
export const movedPages: ReadonlyMap<string, string> = new Map([
  ...movedTo('concepts', 'znode session watch majority write-path paxos-and-zab explorer simulation comparison'),
  ...movedTo('develop', 'client lock election queue barriers membership naming shared-config'),
  ...movedTo('develop', 'testing web-service python http-api cli zkcli'),
  ...movedTo('operate', 'install image kubernetes configuration ensemble production secure access backup'),
  ...movedTo('operate', 'operations runbook sizing tracing console data-directory upgrade'),
  ['concepts', 'concepts/overview'],
  ['python-tutorial', 'develop/python'],
  ['packages', 'operate/install'],
  ['hot-settings', 'operate/configuration'],
  ['sessions', 'operate/session-diagnosis'],
  ['rolling-restart', 'operate/upgrade'],
  ['replace-zookeeper', 'migrate/standalone'],
  ['replace-apache', 'migrate/ensemble'],
]);

/** Adds a redirect to each moved page in `files`. It uses a script, because a meta refresh drops the fragment. */
export function addRedirects(files: Files): void {
  for (const language of languages) {
    for (const names of movedPages) {
      const [from, to] = names.map((name) => pageOf(`docs/guide/${name}.md`, language));
      if (!files.has(to)) continue;
      const url = urlBetween(from, to);
      const html = `<!doctype html>
<html lang="${language}">
<meta charset="utf-8">
<title>Corral</title>
<link rel="canonical" href="${url}">
<script>location.replace('${url}' + location.search + location.hash)</script>
<noscript><meta http-equiv="refresh" content="0; url=${url}"></noscript>
<a href="${url}">${say(language, 'moved')}</a>
</html>
`;
      files.set(from, html);
    }
  }
}
