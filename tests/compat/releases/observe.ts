// Writes one file of a record for a checkout. It is a child program, because vitest would load sources instead of the build.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { routes } from './routes.ts';
import { script } from './script.ts';
import type { Contract } from './shapes.ts';
import { surface } from './surface.ts';

const [checkout, record, file, dir] = process.argv.slice(2);

/** JSON with one line for each export and type. */
function format({ roots, types }: Contract): string {
  const lines = (record: object): string =>
    Object.entries(record)
      .map((pair) => pair.map((one) => JSON.stringify(one)).join(':'))
      .join(',\n');
  return `{"roots":{\n${lines(roots)}\n},"types":{\n${lines(types)}\n}}`;
}

async function linesOf(source: AsyncIterable<string>): Promise<string[]> {
  const lines: string[] = [];
  for await (const line of source) lines.push(line);
  return lines;
}

async function observe(): Promise<string> {
  if (file === 'routes.json') return format(await routes(checkout));
  if (file === 'surface.txt') return [...new Set(await linesOf(surface(checkout)))].join('\n');
  if (file !== 'declarations.json')
    return (await linesOf(script(checkout, record, file.replace('.txt', '')))).join('\n');
  // The compiler is slow to load.
  const { declarations, documentedEntries } = await import('./declarations.ts');
  return format(declarations(documentedEntries(checkout)));
}

writeFileSync(join(dir, file), `${await observe()}\n`);
