// Members with a different history must never be merged into an ensemble: after the ensemble was reinitialized, after a
// member ran standalone, or after it lost its member list.

import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { prepareServer, startEnsemble } from '../../harness/fixtures.ts';
import type { Server } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';
import { create, failedStart, quick, textsAt } from './members.ts';
import { sampled } from '../../harness/tier.ts';

const settings = { 'fastleader.minNotificationInterval': 50 };

/** Expects the member to be rejected, then moves its data away as the log advises and waits for it to resync. */
async function isKeptOut(member: Server): Promise<void> {
  await member.launch();
  await until(() => member.logText().includes('its history id differs from that of the ensemble'));
  expect(await member.mode()).toBeNull();
}

async function joinsWithNothing(member: Server): Promise<void> {
  await member.stop('SIGTERM');
  renameSync(join(member.dataDir, 'version-2'), join(member.dir, 'aside'));
  await member.start();
}

it('a reinitialized ensemble rejects a member with the old history', async () => {
  const ensemble = await startEnsemble(3, quick(settings));
  const [one, two, old] = ensemble.members;
  await create(one, '/before', '/before/more', '/before/most');
  for (const member of ensemble.members) await member.stop('SIGKILL');
  for (const member of [one, two]) {
    member.wipe();
    member.isNew();
    await member.launch();
  }
  await ensemble.whole();
  await create(one, '/after');
  await isKeptOut(old);
  await create(two, '/after/on');
  for (const member of [one, two])
    expect(await textsAt(member, '/before', '/after', '/after/on')).toEqual([undefined, '/after', '/after/on']);
  await joinsWithNothing(old);
  expect(await textsAt(old, '/before', '/after', '/after/on')).toEqual([undefined, '/after', '/after/on']);
});

/** Two ways to run a member without the others. */
const waysAlone: Readonly<Record<string, (member: Server) => Promise<Server> | Server>> = {
  'its configuration file has lost the members': async (member) => {
    member.lines = [];
    expect(await failedStart(member)).toMatch(
      /currentEpoch: was written by a member of an ensemble, but .* lists no members/,
    );
    // Follow the advice in the error message.
    for (const name of ['currentEpoch', 'acceptedEpoch']) rmSync(join(member.dataDir, 'version-2', name));
    return member;
  },
  'another configuration file has its data': ({ dataDir }) => prepareServer(quick({ dataDir })),
};

it.each(sampled(Object.entries(waysAlone)))(
  'a member that accepted writes alone cannot rejoin: %s',
  async (_, runAlone) => {
    const ensemble = await startEnsemble(3, quick(settings));
    const leader = await ensemble.whole();
    const [astray, other] = ensemble.others(leader);
    await create(leader, '/shared');
    await astray.stop('SIGTERM');

    const alone = await runAlone(astray);
    await alone.launch();
    await until(async () => (await alone.mode()) === 'standalone');
    expect(alone.logText()).toContain('THIS DATA BELONGS TO AN ENSEMBLE MEMBER');
    await create(alone, '/only-here', '/only-here-too');
    await alone.stop('SIGTERM');
    astray.lines = leader.lines;

    await create(other, '/meanwhile');
    await isKeptOut(astray);
    await create(other, '/then');
    await joinsWithNothing(astray);
    for (const member of ensemble.members)
      expect(await textsAt(member, '/shared', '/only-here', '/meanwhile', '/then')).toEqual([
        '/shared',
        undefined,
        '/meanwhile',
        '/then',
      ]);
  },
);

it.each(
  sampled([
    ['empty', ''],
    ['cut', 'server.1=127.0.0.1:1:2:participant;127.0.0.1:3\nserv'],
    ['a version and nothing else', 'version=100000000\n'],
  ]),
)('a member whose list of members is %s does not serve alone', async (_, text) => {
  const ensemble = await startEnsemble(3, quick(settings));
  const [one, , lost] = ensemble.members;
  await create(one, '/shared');
  await lost.stop('SIGTERM');
  const file = join(lost.dir, 'zoo.cfg.dynamic');
  writeFileSync(file, text);
  lost.settings = { ...lost.settings, dynamicConfigFile: file, standaloneEnabled: false };
  lost.lines = [];
  expect(await failedStart(lost)).toContain('zoo.cfg.dynamic');
  await create(one, '/goes-on');
});

it('a member whose list lost the others serves alone only with the initialize file, and keeps its data', async () => {
  const ensemble = await startEnsemble(3, quick(settings));
  const [one] = ensemble.members;
  await create(one, '/shared');
  for (const member of ensemble.members) await member.stop('SIGTERM');
  one.settings = { ...one.settings, standaloneEnabled: false };
  one.lines = one.lines.slice(0, 1);
  expect(await failedStart(one)).toMatch(/it lists server 1, but the data .* of servers 1, 2, 3.*initialize/);

  one.isNew();
  for (const path of ['/alone', '/alone-again']) {
    await one.launch();
    await ensemble.whole();
    await create(one, path);
    await one.stop('SIGTERM');
  }
  await one.launch();
  await ensemble.whole();
  expect(await textsAt(one, '/shared', '/alone', '/alone-again')).toEqual(['/shared', '/alone', '/alone-again']);
});
