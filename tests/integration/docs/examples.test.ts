import { expect, it } from 'vitest';
import { root } from '../../harness/places.ts';
import { examplePages, exampleTests } from './examples.ts';

it('finds examples in every directory of the guide', () => {
  const names = examplePages.flatMap((page) => page.names).join();
  for (const group of ['concepts', 'develop', 'operate', 'migrate']) expect(names).toContain(`docs/guide/${group}/`);
});

exampleTests(root, examplePages);
