// A member with a corrupt log moves its files aside and cannot vote until it has resynced. If the other members are not
// a quorum, it refuses to start.

import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { startEnsemble } from '../../harness/fixtures.ts';
import type { Server } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';
import { clientAt, failedStart, historyOf, quick, textsAt } from './members.ts';
import { sampled } from '../../harness/tier.ts';

async function write(member: Server, from: number, to: number): Promise<void> {
  const client = await clientAt(member);
  for (let at = from; at < to; at++) expect(await client.create(`/n${at}`, `value ${at}`)).toMatchObject({ err: 0 });
  client.socket.destroy();
}

const logWith = (member: Server, value: string): string | undefined =>
  readdirSync(historyOf(member))
    .filter((name) => name.startsWith('log.'))
    .map((name) => join(historyOf(member), name))
    .find((file) => readFileSync(file).includes(value));

/** Changes a byte in the middle of the transactions of the newest log. */
function flip(member: Server, value: string): { file: string; offset: number } {
  const file = logWith(member, value)!;
  const bytes = readFileSync(file);
  const offset = bytes.indexOf(value);
  bytes[offset] ^= 1;
  writeFileSync(file, bytes);
  return { file, offset };
}

const texts = (member: Server, count: number) =>
  textsAt(member, ...Array.from({ length: count }, (_, at) => `/n${at}`));
const expected = (count: number): string[] => Array.from({ length: count }, (_, at) => `value ${at}`);

it('sets the damaged files aside, has no vote, and gets everything from the others', async () => {
  const ensemble = await startEnsemble(3, quick({ 'fastleader.minNotificationInterval': 50 }));
  const leader = await ensemble.whole();
  const [damaged, away] = ensemble.others(leader);
  await write(leader, 0, 20);
  // From here on only the leader and the one that will be damaged have it all.
  await away.stop('SIGKILL');
  await write(leader, 20, 40);
  await damaged.stop('SIGKILL');
  await leader.stop('SIGKILL');
  const { file, offset } = flip(damaged, 'value 25');

  await damaged.launch();
  await away.launch();
  await until(() => damaged.logText().includes('THE HISTORY OF THIS SERVER IS DAMAGED'));
  const line = damaged
    .logText()
    .split('\n')
    .find((each) => each.includes('IS DAMAGED'))!;
  expect(line).toContain(file);
  // Wait for the line that is logged after the files have been moved.
  await until(() => damaged.logText().includes('has no vote and waits for a leader'));
  const aside = readdirSync(historyOf(damaged)).filter((name) => name.startsWith('damaged-'));
  expect(aside).toHaveLength(1);
  const kept = join(historyOf(damaged), aside[0], file.slice(file.lastIndexOf('/') + 1));
  expect(readFileSync(kept).subarray(offset).toString()).toMatch(/^walue 25/);
  // These two are a majority, but neither has all committed transactions.
  expect([await damaged.mode(), await away.mode()]).toEqual([null, null]);

  await leader.launch();
  expect(await ensemble.whole()).toBe(leader);
  await until(() => leader.logText().includes(`"sid":${damaged.sid},"kind":"SNAP"`));
  for (const member of ensemble.members) expect(await texts(member, 40)).toEqual(expected(40));
  expect(readFileSync(join(historyOf(damaged), 'currentEpoch'), 'utf8')).toMatch(/^\d+$/);

  // It votes again: without the leader, it is one of the two that continue.
  await leader.stop('SIGKILL');
  await ensemble.whole();
  await write(damaged, 40, 45);
  expect(await texts(away, 45)).toEqual(expected(45));
});

it.each(
  sampled([
    ['where that is switched off', 3, { setAsideDamage: false }],
    ['as one of two voters, of which each is needed', 2, {}],
  ]),
)('refuses to start %s', async (_, count, settings) => {
  const ensemble = await startEnsemble(count, quick(settings));
  await write(await ensemble.whole(), 0, 20);
  const damaged = ensemble.members[0];
  await until(() => logWith(damaged, 'value 19')); // two of three commit without it
  for (const member of ensemble.members) await member.stop('SIGKILL');
  const { file } = flip(damaged, 'value 7');
  const before = readFileSync(file);
  expect(await failedStart(damaged)).toContain('What to do');
  expect(readFileSync(file)).toEqual(before);
});
