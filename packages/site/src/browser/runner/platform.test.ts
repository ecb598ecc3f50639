import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { coreOptions } from '@corral/server/core-options';
import { startEnsembleOn, startServerOn, testSettings } from '@corral/testing/portable';
import { pagePlatform } from './platform.ts';

const life = { sid: 1, startedAt: 1_700_000_000_000 };
const members = { 'server.1': 'a:2888:3888:participant;2181', 'server.2': 'b:2888:3888:observer;2181' };

it.each([
  ['a server', testSettings],
  ['a member', { ...testSettings, ...members, standaloneEnabled: false, peerType: 'participant' }],
])('%s in a page has the options that it has on Node', (_, settings) => {
  const { replica, ensemble } = pagePlatform.coreOptions(settings, life);
  const real = coreOptions(settings, life);
  const { digest, passwords } = real.replica;
  expect(real.replica).toMatchObject({ ...replica, digest, passwords, seed: real.replica.seed });
  // A page cannot know its memory, so its learners have the least budget.
  expect(ensemble).toEqual(real.ensemble && { ...real.ensemble, learnerMemory: undefined });
  expect(replica.passwords!.mode).toBe(passwords!.mode);
  expect([...replica.digest(Uint8Array.of(1))]).toEqual([...createHash('sha1').update(Uint8Array.of(1)).digest()]);
});

it('refuses what a page cannot do, and says where it works', async () => {
  await expect(startServerOn(pagePlatform, { config: { tickTime: 5 } })).rejects.toThrow(
    /change the settings tickTime: run this on Node/,
  );
  await expect(startServerOn(pagePlatform, { tcp: true })).rejects.toThrow(/no TCP ports/);
  await expect(startServerOn(pagePlatform, { storage: 'tmp' })).rejects.toThrow(/need files or sockets/);
  await expect(startEnsembleOn(pagePlatform, { users: { bob: 'x' } })).rejects.toThrow(/need files or sockets/);
  await expect(startEnsembleOn(pagePlatform, { size: 256 })).rejects.toThrow(/1 to 255 members/);
});
