// Groups, barriers, TTL nodes and lock revocation across languages.

import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { directions } from './discovery.ts';
import { becomes, languages } from './partners.ts';
import type { Mixed } from './partners.ts';

export function membership(): void {
  for (const tests of [groups, barriers, revocation, timesToLive]) tests();
}

function groups(): void {
  test<Mixed>("a group is Curator's GroupMember", async ({ partners: { curator, corral } }) => {
    const path = '/mixed/group';
    await curator.do('join', { path, name: 'a' });
    await corral.do('join', { path, name: 'b' });
    const data = (from: string) => `{"from":"${from}"}`;
    await becomes(() => curator.do('members', { path }), { a: data('curator'), b: data('corral') });
    expect(await corral.do('members', { path })).toEqual([
      ['a', 'curator'],
      ['b', 'corral'],
    ]);
    await curator.do('leave', { path });
    await becomes(() => corral.do('members', { path }), [['b', 'corral']]);
    await corral.do('leave', { path });
  });
  test<Mixed>("a group with the names of kazoo is kazoo's Party", async ({ partners: { kazoo, corral } }) => {
    const path = '/mixed/party';
    await kazoo.do('join', { path, name: 'a' });
    await corral.do('join', { path, name: 'b', names: 'kazoo' });
    expect(await kazoo.do('members', { path })).toEqual(['a', 'b']);
    const seen = await corral.do<string[][]>('members', { path, names: 'kazoo' });
    expect(seen.map(([id]) => id)).toEqual(['a', 'b']);
    await corral.do('leave', { path });
    expect(await kazoo.do('members', { path })).toEqual(['a']);
    await kazoo.do('leave', { path });
  });
}

function barriers(): void {
  for (const raiser of languages) {
    const others = languages.filter((each) => each !== raiser);
    test<Mixed>(`a barrier that ${raiser} raises holds ${others.join(' and ')} until it is lifted`, async ({
      partners,
    }) => {
      const path = `/mixed/barrier-${raiser}`;
      await partners[raiser].do('raise', { path });
      let passed = 0;
      const waiting = others.map((each) => partners[each].do('wait', { path }).then(() => passed++));
      // Give both waiters time to read the barrier.
      await sleep(200);
      expect(passed).toEqual(0);
      await partners[others[0]].do('lift', { path });
      await Promise.all(waiting);
    });
  }
}

function revocation(): void {
  test<Mixed>("Curator's Revoker notifies Corral's lock", async ({ partners: { curator, corral } }) => {
    const path = '/mixed/revoke-corral';
    const { node } = await corral.do<{ node: string }>('take', { recipe: 'lock', path });
    const asked = corral.do('revoked', { path });
    await curator.do('revoke', { path: node });
    await asked;
    await corral.do('give', { path });
  });
  test<Mixed>("requestRevoke revokes Curator's lock", async ({ partners: { curator, corral } }) => {
    const path = '/mixed/revoke-curator';
    await curator.do('take', { recipe: 'lock', path });
    const next = corral.do('take', { recipe: 'lock', path });
    await corral.do('revoke', { path });
    await next;
    await corral.do('give', { path });
  });
}

function timesToLive(): void {
  const ttl = 5000;
  const data = 'kept';
  for (const { from, to } of directions) {
    test.concurrent<Mixed>(`a TTL node that ${from} leaves stays until ${to} leaves it`, async ({ partners, zk }) => {
      const path = `/mixed/ttl-${from}`;
      for (const each of [from, to]) await partners[each].do('keep', { path, data, ttl });
      await partners[from].do('leave', { path });
      // The server checks for expired nodes every second.
      await sleep(ttl + 2000);
      expect(await zk.getText(path)).toBe(data);
      await partners[to].do('leave', { path });
      await becomes(() => zk.exists(path), null);
    });
  }
}
