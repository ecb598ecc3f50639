import { expect, it } from 'vitest';
import { openApiText } from './openapi.ts';
import type { Route } from './route.ts';
import { routes } from './routes.ts';

const text = openApiText('1.2.3');
const document = JSON.parse(text);

it('has every route once, with a unique id', () => {
  const operations = Object.values<object>(document.paths).flatMap((item) => Object.values(item));
  const ids = Object.values<Route>(routes).map(({ id }) => id);
  expect(operations.map(({ operationId }) => operationId).sort()).toEqual([...new Set(ids)].sort());
  expect(ids).toHaveLength(operations.length);
});

it('has the target of every reference', () => {
  const references = [...text.matchAll(/"\$ref": "#\/([^"]*)"/g)].map(([, path]) => path);
  expect(references).toContain('components/schemas/Stat');
  for (const path of references)
    expect(
      path.split('/').reduce((at, name) => at?.[name], document),
      path,
    ).toBeDefined();
});

it('does not require a parameter that has a default', () => {
  expect(document.paths['/api/v1/tree'].get.parameters).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ name: 'path', in: 'query', required: true }),
      expect.objectContaining({ name: 'limit', required: false, schema: expect.objectContaining({ default: 100 }) }),
    ]),
  );
});
