// A client shares state among the recipes of a path. The same path in another scope is another node, and shares nothing.

import type { Client } from '@corral/client';
import { lock, once, queue, rateLimiter, rwLock } from '@corral/recipes';
import type { Races } from '../../run/race.ts';

/** Resolves with true if the recipe at `/n` in `one` has not affected that in `two`. */
type Trial = (one: Client, two: Client) => Promise<boolean>;

/** By the scenario that it follows. */
const trials: Readonly<Record<string, Trial>> = {
  'lock.nested': (one, two) => lock(one, '/n').run((outer) => lock(two, '/n').run((inner) => inner !== outer)),

  'rwLock.nested': (one, two) =>
    rwLock(one, '/n').runWrite((outer) => rwLock(two, '/n').runWrite((inner) => inner !== outer)),

  once: (one, two) => once(one, '/n').do('key', () => once(two, '/n').do('key', () => true)),

  async 'queue.keys'(one, two) {
    await queue(one, '/n').put(1, { key: 'key' });
    return (await queue(two, '/n').put(2, { key: 'key' })) && (await queue(two, '/n').size()) === 1;
  },

  async rateLimiter(one, two) {
    const options = { limit: 2, interval: 600_000, batch: 2 };
    await using first = rateLimiter(one, '/n', options);
    await using second = rateLimiter(two, '/n', options);
    await first.acquire();
    return (await second.tryAcquire(2)) && !(await second.tryAcquire());
  },
};

export function scopeRacesAfter(scenario: string): Races {
  if (!(scenario in trials)) return {};
  return {
    async 'the same path in another scope is another recipe'(race) {
      const { zk } = race;
      for (const root of ['/scopes/1', '/scopes/2']) await zk.ensurePath(root);
      race.expectEqual(await trials[scenario](zk.scope('/scopes/1'), zk.scope('/scopes/2')), true);
      await zk.deleteTree('/scopes');
    },
  };
}
