// A member that has no leader: what its client port answers. The words are checked through the socket.

import { startServer } from '@corral/server';
import type { RunningServer } from '@corral/server';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { prepareEnsemble } from '../../harness/fixtures.ts';
import { until } from '../../harness/wait.ts';
import { fourLetter } from '../../harness/wire/wire.ts';
import { embedded } from './serving-ensemble.ts';
import { WireClient } from './wire.ts';

const settings = { '4lw.commands.whitelist': '*', 'admin.enableServer': true, 'admin.serverPort': 0 };
let member: RunningServer;
let start: (sid: number) => Promise<RunningServer>;

beforeEach(async () => {
  const ensemble = await prepareEnsemble(3, { portInLine: true });
  start = async (sid) => {
    ensemble.member(sid).isNew();
    const server = await startServer({ ...embedded(ensemble.member(sid)), ...settings });
    onTestFinished(() => server.stop());
    return server;
  };
  member = await start(1);
});

const ask = (word: string): Promise<string> => fourLetter(member.port, word);

const notServing = 'This ZooKeeper instance is not currently serving requests';

/** Expects the responses of a ZooKeeper server without a leader. */
async function answersAsWithoutLeader(): Promise<void> {
  const words = 'conf cons crst dirs dump hash mntr srst srvr stat wchc wchp wchs'.split(' ');
  for (const word of words) expect(await ask(word), word).toBe(`${notServing}\n`);
  expect(await ask('ruok')).toBe('imok');
  expect(await ask('isro')).toBe('null');
  expect(await ask('envi')).toMatch(/^Environment:\nzookeeper\.version=/);
  expect(await ask('gtmk')).toMatch(/^\d+$/);
  const [admin] = member.adminUrls;
  const names = [...(await (await fetch(`${admin}/commands`)).text()).matchAll(/commands\/(\w+)/g)].map(
    ([, name]) => name,
  );
  const answering: string[] = [];
  for (const name of names) {
    const { command, error } = (await (await fetch(`${admin}/commands/${name}`)).json()) as Record<string, unknown>;
    expect(command).toBe(name);
    if (error !== notServing) answering.push(name);
  }
  expect(answering.join(' ')).toBe(
    'accept_config admin_socket decision end_session environment get_trace_mask initialize restore_vote session set_budgets set_settings set_trace_mask settings system_properties vote zabstate',
  );
  expect([(await fetch(`${admin}/livez`)).status, (await fetch(`${admin}/readyz`)).status]).toEqual([200, 503]);
}

it('every word and every command is answered while a member looks for a leader', answersAsWithoutLeader);

it('the same holds after the member loses its quorum', async () => {
  const { facts } = member.server;
  const other = await start(2);
  await until(() => facts.serving().serving);
  expect(await ask('srvr')).toMatch(/^Mode: (leader|follower)$/m);
  await other.stop();
  await until(() => !facts.serving().serving);
  await answersAsWithoutLeader();
});

it('a client is disconnected on its first packet', async () => {
  await expect(WireClient.open(member.port)).rejects.toThrow(/closed/);
});
