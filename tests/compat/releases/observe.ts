// Writes what one check observes to a file. It is a child program, because vitest would load sources instead of the build.

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { entryPoints } from './checkout.ts';
import { records, releases } from './gate.ts';
import { routes } from './routes.ts';
import { script } from './script.ts';
import type { Contract } from './shapes.ts';
import { surface } from './surface.ts';

const [checkout, release, check, file] = process.argv.slice(2);

/** JSON with one line for each export and type. */
function format({ roots, types }: Contract): string {
  const lines = (record: object): string =>
    Object.entries(record)
      .map((pair) => pair.map((one) => JSON.stringify(one)).join(':'))
      .join(',\n');
  return `{"roots":{\n${lines(roots)}\n},"types":{\n${lines(types)}\n}}`;
}

/** Empty while a release is recorded: it promises only what it documents. */
function recordedSurfaces(): string {
  if (!existsSync(join(release, check))) return '';
  return releases.map((name) => readFileSync(join(records, name, check), 'utf8')).join('');
}

async function observe(): Promise<string> {
  if (check === 'routes.json') return format(await routes(checkout));
  if (check === 'declarations.json')
    return format((await import('./declarations.ts')).declarations(entryPoints(checkout)));
  const lines: string[] = [];
  const isSurface = check === 'surface.txt';
  for await (const line of isSurface
    ? surface(checkout, recordedSurfaces())
    : script(checkout, release, check.replace('.txt', '')))
    lines.push(line);
  return (isSurface ? [...new Set(lines)] : lines).join('\n');
}

writeFileSync(file, `${await observe()}\n`);
