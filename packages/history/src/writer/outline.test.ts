import { expect, it } from 'vitest';
import { outlineOf } from './outline.ts';

function outline(...paths: string[]): string[] {
  const steps = paths.map((path) => ({ op: 'create' as const, path, before: undefined, after: undefined }));
  return outlineOf({ steps }).map(({ path, children, totals }) => `${path} ${children} ${totals.create}`);
}

it('counts the steps per child of their common ancestor', () => {
  expect(outline()).toEqual([]);
  expect(outline('/a', '/ab/x', '/ab/y/z')).toEqual(['/ab 1 2', '/a 1 1']);
  expect(outline('/a/b', '/a/b/x', '/a/b/x/y')).toEqual(['/a/b 1 1', '/a/b/x 1 2']);
});

it('does not let many similar children hide another one', () => {
  const tables = Array.from({ length: 500 }, (_, at) => `/v1/t${at}`);
  expect(outline(...tables, '/v1/user7/key')).toEqual(['/v1/t* 500 500', '/v1/user7 1 1']);
});
