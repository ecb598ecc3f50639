// Counters that programs of several languages add to at the same time.

import { expect, test } from 'vitest';
import { int, long } from '../../harness/wire/jute.ts';
import type { Language, Mixed } from './partners.ts';

const times = 25;

interface Counted {
  readonly is: string;
  readonly who: readonly Language[];
  /** The encoding of the number in its node. */
  readonly bytes: (number: number) => Buffer;
}

const counters: Readonly<Record<string, Counted>> = {
  int64: { is: "Curator's DistributedAtomicLong", who: ['curator', 'corral'], bytes: (number) => long(number) },
  int32: { is: "Curator's SharedCount, which kazoo knows too", who: ['curator', 'kazoo', 'corral'], bytes: int },
  text: { is: "kazoo's Counter", who: ['kazoo', 'corral'], bytes: (number) => Buffer.from(String(number)) },
};

export function numbers(): void {
  for (const [recipe, { is, who, bytes }] of Object.entries(counters)) {
    const path = `/mixed/counter-${recipe}`;
    test<Mixed>(`a counter in ${recipe} is ${is}, and loses no update`, async ({ partners, zk }) => {
      const add = (each: Language, howOften: number) => partners[each].do('count', { recipe, path, times: howOften });
      // Initialize it first: kazoo would create an empty node, which SharedCount cannot read.
      await add('corral', 1);
      await Promise.all([...who, ...who].map((each) => add(each, times)));
      for (const each of who) expect(await add(each, 0)).toEqual(1 + 2 * times * who.length);
      await add('corral', 1);
      const { data } = await zk.get(path);
      const number = 2 + 2 * times * who.length;
      expect(Buffer.from(data).toString('hex')).toEqual(bytes(number).toString('hex'));
    });
  }
  test<Mixed>("Curator's compareAndSet works on what Corral has written", async ({ partners }) => {
    const path = '/mixed/counter-cas';
    await partners.corral.do('count', { recipe: 'int64', path, times: 3 });
    const compareAndSet = (from: number, to: number) => partners.curator.do('compareAndSet', { path, from, to });
    expect(await compareAndSet(2, 10)).toEqual(false);
    expect(await compareAndSet(3, 10)).toEqual(true);
    expect(await partners.corral.do('count', { recipe: 'int64', path, times: 1 })).toEqual(11);
  });
}
