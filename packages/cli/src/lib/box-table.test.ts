import { expect, it } from 'vitest';
import { boxTable } from './box-table.ts';
import { tableText } from './text-table.ts';

it.each([
  ['plain', 5],
  ['节点', 4],
  ['e\u0301', 1],
  ['🙂', 2],
  ['👩🏽‍💻 🇨🇳 1️⃣', 8],
  ['\x1b[1m粗\x1b[22m', 2],
  ['a\tb', 2],
])('gives %j a width of %i', (cell, width) => {
  const bar = '─'.repeat(width + 2);
  expect(boxTable([[cell], ['']])).toBe(`┌${bar}┐\n│ ${cell} │\n├${bar}┤\n│ ${' '.repeat(width)} │\n└${bar}┘\n`);
});

it('draws a cell of several lines', () => {
  expect(boxTable([['a', 'one\n三']])).toBe('┌───┬─────┐\n│ a │ one │\n│   │ 三  │\n└───┴─────┘\n');
});

it('aligns Chinese in a table without borders', () => {
  const rows = [
    ['/节点', '1'],
    ['/node', '2'],
  ];
  expect(tableText(rows)).toBe('/节点  1\n/node  2\n');
});

it('draws 200,000 rows', () => {
  expect(boxTable(Array.from({ length: 200_000 }, (_, n) => [`${n}`])).split('\n')).toHaveLength(400_002);
});
