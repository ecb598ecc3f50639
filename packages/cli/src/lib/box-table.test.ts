import Table from 'cli-table3';
import { expect, it, vi } from 'vitest';
import { boxTable } from './box-table.ts';

it.each(['', 'plain', '节点', 'e\u0301', '🙂', '👩🏽‍💻 🇨🇳 1️⃣', '\x1b[1m粗\x1b[22m', 'a\tb', 'one\n\n三\n'])(
  'draws %j as cli-table3 does',
  (cell) => {
    const rows = [
      ['a', '', cell],
      [cell, '', 'longer'],
    ];
    const reference = new Table({ style: { head: [], border: [] } });
    reference.push(...rows);
    expect(boxTable(rows)).toBe(`${reference.toString()}\n`);
  },
);

it('draws 200,000 rows', () => {
  expect(boxTable(Array.from({ length: 200_000 }, (_, n) => [`${n}`])).split('\n')).toHaveLength(400_002);
});

it('measures each character once, not each cell', () => {
  const layouts = vi.spyOn(Table.prototype, 'toString');
  boxTable(Array.from({ length: 500 }, (_, n) => [`订单🙂${n}`]));
  expect(layouts).toHaveBeenCalledTimes(13);
  layouts.mockRestore();
});
