import { expect, it } from 'vitest';
import { Outline } from './outline.ts';
import type { List } from './outline.ts';

const names = (count: number) => Array.from({ length: count }, (_, n) => `n${String(n).padStart(6, '0')}`);
const settled = () => new Promise((resolve) => setImmediate(resolve));

/** An outline of a tree that is given as the children of each path. A page has at most `most` entries. */
function outlineOf(tree: Record<string, string[]>, most = 1000) {
  const asked: string[] = [];
  const list: List = async ({ path, filter = '', from, offset = 0, limit = 100 }) => {
    asked.push(path);
    if (path === '/secret') throw new Error('NoAuth');
    const all = (tree[path] ?? []).filter((name) => name.includes(filter));
    const start = from === undefined ? offset : all.filter((name) => name < from).length;
    const children = all.slice(start, start + Math.min(limit, most)).map((name) => ({ name }));
    return { children, offset: start, total: all.length, next: start + children.length < all.length ? 'more' : null };
  };
  const outline = new Outline(list);
  const paths = (from = 0, to = outline.count) =>
    Array.from({ length: to - from }, (_, n) => outline.row(from + n).path);
  return { outline, asked, paths };
}

it('has the rows of open nodes in order, and follows changes, filters and closing', async () => {
  const tree = { '/': ['a', 'b', 'c'], '/a': ['x', 'y'], '/a/x': ['1'], '/c': ['z'] };
  const { outline, paths } = outlineOf(tree);
  outline.open('/a/x');
  outline.open('/c');
  await settled();
  expect(paths()).toEqual(['/', '/a', '/a/x', '/a/x/1', '/a/y', '/b', '/c', '/c/z']);
  tree['/'] = ['0', 'a', 'c'];
  outline.refresh('/');
  outline.filter('/a', 'y');
  await settled();
  expect(paths()).toEqual(['/', '/0', '/a', '/a/y', '/c', '/c/z']);
  expect([outline.indexOf('/c'), outline.indexOf('/a/x')]).toEqual([4, -1]);
  outline.close('/a');
  expect(paths()).toEqual(['/', '/0', '/a', '/c', '/c/z']);
});

it('finds a node among 100,000 with a few requests, and holds only the pages in view', async () => {
  const { outline, asked, paths } = outlineOf({ '/': names(100_000), '/n077777': ['leaf'] });
  outline.select('/n077777/leaf');
  await settled();
  const index = outline.indexOf('/n077777/leaf');
  outline.show(index - 1, index + 2);
  await settled();
  expect(paths(index - 1, index + 2)).toEqual(['/n077777', '/n077777/leaf', '/n077778']);
  expect([outline.count, outline.branches.get('/')!.pages.size, asked.length]).toEqual([100_002, 1, 4]);
});

it('fills a page that the server sends in pieces', async () => {
  const { outline, paths } = outlineOf({ '/': names(150) }, 7);
  outline.open('/');
  await settled();
  expect(paths(1)).toEqual(names(150).map((name) => `/${name}`));
});

it('notes a refusal, and does not ask again in a loop', async () => {
  const { outline, asked } = outlineOf({ '/': ['secret'] });
  outline.open('/secret');
  await settled();
  outline.show(0, 10);
  await settled();
  expect(outline.branches.get('/secret')!.error).toEqual(new Error('NoAuth'));
  expect(asked).toEqual(['/', '/secret']);
});

it('keeps a node current only while it is on screen or selected', async () => {
  const tree = { '/': ['a', 'b'], '/a': ['x'], '/b': names(100) };
  const { outline, asked, paths } = outlineOf(tree);
  for (const path of ['/a', '/b']) outline.open(path);
  await settled();
  outline.show(50, 60);
  await settled();
  [tree['/a'], asked.length] = [['y'], 0];
  outline.refresh();
  await settled();
  for (const list of [outline.live, asked]) expect(list).toEqual(['/', '/b']);
  outline.show(0, 3);
  await settled();
  expect(paths(0, 3)).toEqual(['/', '/a', '/a/y']);
  tree['/b'] = ['new'];
  outline.refresh();
  outline.select('/b/new');
  await settled();
  expect(outline.indexOf('/b/new')).toBe(4);
});
