import type { Acl } from '@corral/protocol';
import { expect, test } from 'vitest';
import { AclTable } from './acl-table.ts';

const acl = (id: string): readonly Acl[] => [{ perms: 1, id: { scheme: 'digest', id } }];
const open: readonly Acl[] = [{ perms: 31, id: { scheme: 'world', id: 'anyone' } }];

test('equal ACLs share an id, which is freed with the last reference and then reused', () => {
  const table = new AclTable();
  const a = table.acquire(acl('a'));
  expect(table.acquire(acl('a'))).toBe(a);
  const b = table.acquire(acl('b'));
  table.release(a);
  expect(table.get(a)).toEqual(acl('a'));
  table.release(a);
  expect(table.entries()).toEqual([[b, acl('b')]]);
  expect(table.acquire(acl('c'))).toBe(a);
  expect(table.get(b)).toEqual(acl('b'));
});

test('the open list is -1 and needs no entry', () => {
  const table = new AclTable();
  expect(table.acquire(open)).toBe(-1);
  table.release(-1);
  expect([table.get(-1), table.entries()]).toEqual([open, []]);
});

test('a loaded table is renumbered, and drops what no node uses', () => {
  const table = new AclTable();
  table.load(7, acl('a'));
  table.load(2 ** 32 + 7, acl('a'));
  table.load(12, acl('b'));
  const [first, second] = [table.acquireStored(7), table.acquireStored(2 ** 32 + 7)];
  table.finishLoading();
  expect(table.entries().map(([id]) => id)).toEqual([1, 2]);
  expect(table.acquire(acl('a'))).toBe(second);
  expect(table.acquire(acl('b'))).toBe(3);
  table.release(second);
  table.release(second);
  expect(table.get(first)).toEqual(acl('a'));
  expect(table.get(table.acquire(acl('a')))).toEqual(acl('a'));
});

test('a table knows whether it has ever lost an ACL, although ids are reused', () => {
  const table = new AclTable();
  const id = table.acquire(acl('a'));
  expect(table.hasKeptAll).toBe(true);
  table.release(id);
  table.acquire(acl('b'));
  expect([table.size, table.hasKeptAll]).toEqual([1, false]);
});

test('lists that differ only in order or in where a colon stands are different', () => {
  const table = new AclTable();
  const two = [...acl('a'), ...acl('b')];
  expect(table.acquire(two)).not.toBe(table.acquire([...two].reverse()));
  const x = [{ perms: 1, id: { scheme: 'a', id: 'b:c' } }];
  const y = [{ perms: 1, id: { scheme: 'a:b', id: 'c' } }];
  expect(table.acquire(x)).not.toBe(table.acquire(y));
  expect(table.acquire([])).not.toBe(-1);
});
