// Renders `-o table`. cli-table3 is used only to measure wide characters: its layout takes quadratic time.

import { stripVTControlCharacters } from 'node:util';
import Table from 'cli-table3';

/** Terminal columns taken up by the borders and padding of one table cell. */
const frameWidth = 4;

/** Matches one glyph: a flag emoji, or a code point with its marks, modifiers and joined characters. */
const glyphs = /\p{RI}{2}|.(?:\p{M}|\p{Emoji_Modifier}|[\u{e0020}-\u{e007f}]|\u200d.)*/gsu;

/** The width of a text in terminal columns. Measuring is slow, so `known` caches the width of each glyph. */
function widthOf(text: string, known: Map<string, number>): number {
  if (!/[^ -~]/.test(text)) return text.length;
  let width = 0;
  for (const glyph of stripVTControlCharacters(text).match(glyphs) ?? []) {
    if (!known.has(glyph))
      known.set(glyph, new Table({ head: [glyph], style: { head: [], border: [] } }).width - frameWidth);
    width += known.get(glyph)!;
  }
  return width;
}

/** All rows have the same number of cells. A cell may have several lines. */
export function boxTable(rows: readonly (readonly string[])[]): string {
  const widths: number[] = [];
  const glyphWidths = new Map<string, number>();
  const measured = rows.map((row) =>
    row.map((cell, column) =>
      cell.split('\n').map((text) => {
        const width = widthOf(text, glyphWidths);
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
