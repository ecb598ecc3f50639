// Each installation runs under Apache's scripts, and then with Corral in their place.

import { beforeAll, expect, it } from 'vitest';
import { aptInstall } from '../../harness/install.ts';
import { Random } from '../../harness/random.ts';
import { seed, sized } from '../../harness/tier.ts';
import { places, plans } from './generate.ts';
import { Site } from './site.ts';

beforeAll(() => aptInstall(['procps']));

const count = sized('INSTALLATIONS', { ci: 1, full: Object.keys(places).length, long: 60 });

it.concurrent.each(plans(count, new Random(seed)))('%# $layout, $place, $verb, $caller $replacement', async (plan) => {
  const { isLost, refusal, hasRemedy } = places[plan.place];
  await using site = new Site(plan);
  await site.write();
  await site.start();
  const wanted = await site.observe();
  const outcome = isLost ? 'refused' : 'accepted';
  expect(wanted, 'Apache').toMatchObject({
    large: outcome,
    ttl: outcome,
    superUser: outcome,
    tooLarge: 'refused',
    ...(!isLost && { shell: 'ip: 127.0.0.1,sasl: bob' }),
  });
  site.replaceScripts();
  if (refusal !== undefined) {
    const output = await site.start().then(() => 'started', String);
    expect(output).toContain(refusal);
    expect(await site.serves(), 'Apache survives a refused restart').toBe(plan.verb === 'start');
    if (!hasRemedy) return;
    site.follow(output);
  }
  await site.start();
  expect(await site.rootPzxid(), "the tree has Apache's writes").toBeGreaterThan(0);
  expect(await site.observe(), plan.flags).toEqual(wanted);
  expect(await site.zkServer('stop')).toContain('STOPPED');
});
