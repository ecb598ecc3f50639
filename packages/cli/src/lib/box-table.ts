// Renders `-o table`. The libraries for tables take quadratic time.

import { widthOf } from './width.ts';

/** All rows have the same number of cells. A cell may have several lines. */
export function boxTable(rows: readonly (readonly string[])[]): string {
  const widths: number[] = [];
  const measured = rows.map((row) =>
    row.map((cell, column) =>
      cell.split('\n').map((text) => {
        const width = widthOf(text);
        widths[column] = Math.max(widths[column] ?? 0, width);
        return { text, width };
      }),
    ),
  );
  if (widths.length === 0) return '\n';
  const drawn = measured.map((row) => {
    let lines = '';
    for (let line = 0; row.some((cell) => line < cell.length); line++) {
      const cells = row.map((cell, column) => {
        const { text, width } = cell.at(line) ?? { text: '', width: 0 };
        return text + ' '.repeat(widths[column] - width);
      });
      lines += `│ ${cells.join(' │ ')} │\n`;
    }
    return lines;
  });
  const bars = widths.map((width) => '─'.repeat(width + 2));
  return `┌${bars.join('┬')}┐\n${drawn.join(`├${bars.join('┼')}┤\n`)}└${bars.join('┴')}┘\n`;
}
