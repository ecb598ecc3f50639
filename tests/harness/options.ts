// Command-line options of the test programs. A program's leading comment is its help text.

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import type { ParseArgsConfig } from 'node:util';
import { messageOf } from './errors.ts';

/**
 * `parseArgs` with help: --help, or an invalid option, prints the leading comment of the program at `url`. An option
 * with a numeric default accepts only numbers. `check` may throw for other invalid values.
 */
export function readOptions<const O extends Options>(
  url: string,
  options: O,
  check?: (values: Values<O>) => void,
): Values<O> {
  let values: Record<string, unknown>;
  try {
    ({ values } = parseArgs({ options: { ...options, help: { type: 'boolean' } } }));
    for (const [name, { default: fallback }] of Object.entries(options)) checkNumber(name, values[name], fallback);
    check?.(values as Values<O>);
  } catch (error) {
    console.error(`${messageOf(error)}\n\n${helpOf(url)}`);
    process.exit(2);
  }
  if (values.help === true) {
    console.log(helpOf(url));
    process.exit(0);
  }
  return values as Values<O>;
}

type Options = NonNullable<ParseArgsConfig['options']>;
type Values<O extends Options> = ReturnType<typeof parseArgs<{ options: O }>>['values'];

function checkNumber(name: string, value: unknown, fallback: unknown): void {
  const isNumeric = (text: unknown) => typeof text === 'string' && /^\d+(\.\d+)?$/.test(text);
  if (isNumeric(fallback) && !isNumeric(value)) throw new Error(`--${name} ${String(value)}: expected a number`);
}

function helpOf(url: string): string {
  const lines = readFileSync(fileURLToPath(url), 'utf8').split('\n');
  const from = lines.findIndex((line) => line.startsWith('// '));
  const to = lines.findIndex((line, at) => at > from && !line.startsWith('//'));
  return lines
    .slice(from, to)
    .map((line) => line.slice(3))
    .join('\n');
}
