// A table for a terminal: columns as wide as their widest cell.

import { sanitize, oneLine } from './terminal.ts';
import { widthOf } from './width.ts';

export function tableText(found: readonly (readonly string[])[]): string {
  const rows = found.map((row) => row.map((cell) => oneLine(sanitize(cell))));
  const widths = rows.reduce<number[]>(
    (before, row) => row.map((cell, column) => Math.max(before[column] ?? 0, widthOf(cell))),
    [],
  );
  return rows
    .map(
      (row) =>
        `${row
          .map((cell, column) => cell + ' '.repeat(widths[column] - widthOf(cell)))
          .join('  ')
          .trimEnd()}\n`,
    )
    .join('');
}
