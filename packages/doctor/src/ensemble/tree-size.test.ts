import { expect, test } from 'vitest';
import { treeSize } from './tree-size.ts';

const member = (size: number, limit: number, capacity = limit) => ({
  tree_size_bytes: size,
  tree_limit_bytes: limit,
  tree_capacity_bytes: capacity,
});
const found = (servers: Record<string, Record<string, number>>): string[] =>
  treeSize({ metrics: new Map(Object.entries(servers)) }).map(({ level, text }) => `${level}: ${text}`);

test('there is nothing to say below 80 %, without a limit, or about Apache', () => {
  for (const a of [member(79, 100), member(99, 0, 100), {}]) expect(found({ a })).toEqual([]);
});

test.each(['my_app_tree_growth_per_namespace', 'tree_growth_per_namespace{key="my_app"}'])('reads %s', (name) => {
  expect(found({ a: { ...member(80, 100), [name]: 5 } })).toEqual([
    'warning: the tree is at 80 % of its limit of 100 B; /my_app grew most',
  ]);
});

test("a member with less memory than the leader's limit needs is named", () => {
  expect(found({ a: member(1, 50), b: { ...member(1, 100), learners: 2 }, c: member(1, 99) })).toEqual([
    'warning: a has memory for a tree of 50 B, but the tree can reach 100 B',
  ]);
});
