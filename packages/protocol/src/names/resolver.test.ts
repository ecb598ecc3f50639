import { expect, it } from 'vitest';
import { NameResolver } from './resolver.ts';
import type { NameAnswer, NameCallback } from './resolver.ts';

function setUp() {
  const lookups: NameCallback[] = [];
  const timers = new Set<() => void>();
  const resolver = new NameResolver({
    lookup: (_, done) => void lookups.push(done),
    after: (_, task) => {
      timers.add(task);
      return () => void timers.delete(task);
    },
  });
  const ask = (name: string, method: 'resolve' | 'refresh' = 'resolve'): NameAnswer[] => {
    const answers: NameAnswer[] = [];
    resolver[method](name, (answer) => answers.push(answer));
    return answers;
  };
  const answer = (...addresses: string[]): void => lookups.pop()!({ addresses });
  return { resolver, lookups, timers, ask, answer };
}

it('runs one lookup per name, in any case, and no name waits for another', () => {
  const { lookups, ask, answer } = setUp();
  const [slow, ...others] = [ask('slow'), ask('zk'), ask('ZK', 'refresh')];
  expect(lookups).toHaveLength(2);
  answer('a');
  expect(others).toEqual([[{ addresses: ['a'] }], [{ addresses: ['a'] }]]);
  expect(slow).toEqual([]);
});

it('falls back to the last known addresses when a lookup fails', () => {
  const { lookups, timers, ask } = setUp();
  const error = new Error('EAI_AGAIN');
  const failure = { addresses: [], error };
  const answers = [failure, { addresses: ['a'] }, failure, { addresses: ['b'] }, failure].flatMap((result) => {
    const asked = ask('zk');
    lookups.pop()!(result);
    return asked;
  });
  expect(answers.map(({ addresses }) => addresses.join())).toEqual(['', 'a', 'a', 'b', 'b']);
  expect(answers.map((answer) => answer.error)).toEqual([error, undefined, error, undefined, error]);
  expect(timers.size).toBe(0);
});

it('falls back while a lookup is slow, and keeps its late answer', () => {
  const { resolver, timers, ask, answer } = setUp();
  ask('zk');
  answer('a');
  const [early, patient] = [ask('zk'), ask('zk', 'refresh')];
  for (const timer of timers) timer();
  const late = ask('zk');
  answer('b');
  expect([...early, ...late, ...patient].map(({ addresses }) => addresses.join())).toEqual(['a', 'a', 'b']);
  expect(resolver.lastKnown('Zk')).toEqual(['b']);
});

it('forgets the least recently used names', () => {
  const { resolver, ask, answer } = setUp();
  for (let i = 0; i < 5000; i++) {
    ask(i % 1000 === 0 ? 'used' : `name${i}`);
    answer('a');
  }
  expect([resolver.lastKnown('used'), resolver.lastKnown('name1')]).toEqual([['a'], []]);
});
