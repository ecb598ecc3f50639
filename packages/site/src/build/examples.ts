// Decides whether an example can run in a page, and if not, why.

import { pageModules } from '../common/runs.ts';
import { say } from '../common/strings.ts';
import type { Language } from '../common/strings.ts';

/** The reason why an example cannot run in a browser; undefined if it can. */
export function obstacleOf(code: string, language: Language): string | undefined {
  const imports = [...code.matchAll(/^(?:import|\}).*?['"]([^'"]+)['"];?$/gm)].map(([, name]) => name);
  const missing = [
    ...imports.filter((name) => !(pageModules as readonly string[]).includes(name)),
    ...(/\bprocess\.\w/.test(code) ? ['process'] : []),
    ...(/\brequire\(/.test(code) ? ['require'] : []),
  ];
  if (missing.length > 0) return say(language, 'needsNode', { what: missing.join(', ') });
  if (/\b(tls|tcp|storage|users):|\bfetch\(|\bEventSource\b|'https?:\/\//.test(code))
    return say(language, 'needsSockets');
  return imports.length === 0 ? say(language, 'isExcerpt') : undefined;
}
