// Results as Markdown.

import { readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';

export const whole = (value: number): string => Math.round(value).toLocaleString('en-US');

export function table(head: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  const rule = head.map((_, column) => (column === 0 ? '---' : '--:'));
  return [head, rule, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** Prints the tables. With `--write PAGE`, they also replace the suite's figures on that page. */
export function publish(
  suite: string,
  { rounds, seconds, write }: { rounds: number; seconds: number; write: string },
  tables: string[],
  versions: string[] = [],
): void {
  const programs = [`Node ${process.versions.node}`, ...versions].join(', ');
  const text = [`${programs}, ${availableParallelism()} cores, ${rounds} rounds of ${seconds} s`, ...tables].join(
    '\n\n',
  );
  console.log(text);
  if (write === '') return;
  const page = readFileSync(write, 'utf8');
  const figures = new RegExp(`(<!-- figures: ${suite} -->)[^]*?(<!-- end -->)`);
  if (!figures.test(page)) throw new Error(`${write} has no <!-- figures: ${suite} --> ... <!-- end --> section`);
  writeFileSync(write, page.replace(figures, `$1\n\n${text}\n\n$2`));
}
