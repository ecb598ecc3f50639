// Each installation runs under Apache's scripts, and then with links to Corral in their place.

import { beforeAll, expect, it } from 'vitest';
import { aptInstall } from '../../harness/install.ts';
import { Random } from '../../harness/random.ts';
import { seed, sized } from '../../harness/tier.ts';
import { replaceScripts } from './archive.ts';
import { places, plans } from './generate.ts';
import { Site } from './site.ts';

beforeAll(() => aptInstall(['procps']));

it.concurrent.each(plans(sized('INSTALLATIONS', { ci: 1, full: 60 }), new Random(seed)))(
  '%# $layout, $place, $verb',
  async (plan) => {
    const { isLost, refusal } = places[plan.place];
    await using site = new Site(plan);
    await site.write();
    await site.start();
    const wanted = await site.observe();
    expect(wanted, 'Apache').toMatchObject(
      isLost ? { large: 'accepted' } : { large: 'refused', shell: 'ip: 127.0.0.1,sasl: bob' },
    );
    replaceScripts(site.prefix);
    if (refusal !== undefined) return await expect(site.start()).rejects.toThrow(refusal);
    await site.start();
    expect(await site.rootPzxid(), "the tree has Apache's writes").toBeGreaterThan(0);
    expect(await site.observe(), plan.flags).toEqual(wanted);
    expect(await site.zkServer('stop')).toContain('STOPPED');
  },
);
