// Running servers that form no quorum by design. Each test runs the command that `corral doctor` prints.

import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fetchAsOwner } from '../../../harness/admin-socket.ts';
import type { Ensemble } from '../../../harness/ensemble.ts';
import { prepareEnsemble, startEnsemble, tempDir } from '../../../harness/fixtures.ts';
import type { Server } from '../../../harness/server.ts';
import { until } from '../../../harness/wait.ts';
import { runLine } from '../corral.ts';
import type { Ran } from '../corral.ts';

const corral = (servers: readonly Server[], ...args: string[]): Promise<Ran> =>
  runLine(
    args,
    {},
    {
      CORRAL_SERVER: servers.map(({ connectString }) => connectString).join(),
      CORRAL_CONFIG: join(tempDir(), 'contexts.json'),
    },
  );

const logs = (server: Server, text: string): Promise<unknown> =>
  until(() => server.logText().includes(text), { what: `"${text}" in ${server.logFile}` });

/** The repair command that the logs suggest, with the arguments that `corral doctor` adds. */
async function advised(servers: readonly Server[], name: string): Promise<string[]> {
  for (const server of servers) await logs(server, name);
  const ask = async (): Promise<string | undefined> => {
    const { out } = await corral(servers, 'doctor', '--timeout', '1s');
    return [...out.matchAll(/`corral ([^`]+)`/g)].map(([, words]) => words).find((words) => words.includes(name));
  };
  return (await until(ask)).split(' ');
}

async function recover(servers: readonly Server[]): Promise<void> {
  const command = await advised(servers, 'cluster recover');
  expect((await corral(servers, 'doctor', '--timeout', '3s')).out.match(/cluster recover/g)).toHaveLength(1);
  expect(await corral(servers, ...command, '-y')).toMatchObject({ code: 0, err: '' });
}

async function restoreVote(server: Server): Promise<void> {
  const command = ['doctor', '--data-dir', server.dataDir, '--data-log-dir', server.dataDir, '--restore-vote'];
  expect((await corral([server], ...command)).code, 'while it runs').not.toBe(0);
  await server.stop();
  const config = join(server.dir, 'zoo.cfg');
  for (const args of [
    ['--data-dir', server.dataDir],
    ['--config', config],
  ])
    expect((await corral([server], 'doctor', ...args)).out).toContain('--restore-vote');
  expect((await corral([server], ...command)).code).toBe(0);
  await server.launch(config);
}

async function servesNode(ensemble: Ensemble): Promise<void> {
  await ensemble.whole();
  for (const server of ensemble.running) expect((await corral([server], 'get', '/a')).out).toContain('kept');
}

function remove(server: Server, prefix: string): void {
  const dir = join(server.dataDir, 'version-2');
  for (const name of readdirSync(dir)) if (name.startsWith(prefix)) rmSync(join(dir, name));
}

const reconfigurable = {
  settings: { reconfigEnabled: true, standaloneEnabled: false, skipACL: 'yes' },
  portInLine: true,
};

test('two of three empty servers start a new ensemble, but not beside a member with data', async () => {
  const ensemble = await prepareEnsemble(3);
  const two = ensemble.members.slice(0, 2);
  for (const server of two) await server.launch();
  const command = await advised(two, 'cluster initialize');
  expect((await corral(two, ...command, '--auth', 'digest:any:body', '--dry-run')).code).toBe(0);
  expect((await corral(two, ...command, '--dry-run')).code).toBe(0);
  expect((await corral(two, 'cluster', 'recover', '--without', '3', '-y')).err).toContain('cluster initialize');
  const refused = await fetchAsOwner(two[0].dataDir, '/commands/restore_vote?zxid=0x0', { method: 'POST' });
  expect(await refused.text()).toContain('has seen no voter with data');
  expect(await two[0].word('vote')).toContain('"has_vote":false');
  expect((await corral(two, ...command)).code).toBe(0);
  await corral(two, 'create', '/a', 'kept');
  await ensemble.start(3);
  await ensemble.stop('SIGKILL', 1, 2);
  for (const server of two) {
    server.wipe();
    await server.launch();
  }
  for (const server of two) await logs(server, 'the ensemble is not new');
  expect((await corral(two, ...command)).err).toContain('there is data on server 3');
  await restoreVote(two[0]);
  await servesNode(ensemble);
});

test('servers are initialized one by one through their AdminServers', async () => {
  const ensemble = await prepareEnsemble(3, { settings: { '4lw.commands.whitelist': 'srvr' } });
  const two = ensemble.members.slice(0, 2);
  for (const server of two) await server.launch();
  for (const server of two) await logs(server, '(missing: server 3)');
  for (const server of two) {
    const admin = ['--admin', `${server.address}:${server.adminPort}`];
    expect((await corral([server], 'doctor', '--timeout', '3s', ...admin)).out).toContain(
      `initialize ${admin.join(' ')}`,
    );
    expect((await corral([server], 'migrate', 'check', '--timeout', '3s', ...admin)).out).toContain(
      'cluster initialize',
    );
    expect((await corral([server], 'cluster', 'initialize', ...admin)).code).toBe(0);
  }
  await ensemble.whole();
});

test.each(['log.', 'currentEpoch', 'acceptedEpoch'])('all members have lost %s', async (prefix) => {
  const ensemble = await startEnsemble(3);
  await corral(ensemble.members, 'create', '/a', 'kept');
  await servesNode(ensemble);
  for (const { dataDir } of ensemble.members) await fetchAsOwner(dataDir, '/commands/snapshot');
  // A restart begins a log file after the snapshot.
  await ensemble.stop('SIGKILL');
  await ensemble.start();
  await servesNode(ensemble);
  await ensemble.stop('SIGKILL');
  for (const server of ensemble.members) {
    remove(server, prefix);
    await server.launch();
  }
  // Members that lack only an epoch file find that they have the same history.
  if (prefix === 'log.') await recover(ensemble.members);
  await servesNode(ensemble);
});

test('an unfinished reconfiguration needs an empty server', async () => {
  const ensemble = await prepareEnsemble(2, reconfigurable);
  const [old, joiner] = ensemble.members;
  old.lines = old.lines.slice(0, 1);
  await old.start();
  await corral([old], 'create', '/a', 'kept');
  await old.stop();
  // A leader writes these two files when it proposes a second voter.
  writeFileSync(join(old.dataDir, 'version-2/onlyVoter'), '0');
  writeFileSync(join(old.dir, 'zoo.cfg.dynamic.next'), [...joiner.lines, 'version=200000000'].join('\n'));
  await old.launch(join(old.dir, 'zoo.cfg'));
  await joiner.launch();
  await logs(old, 'an unfinished reconfiguration');
  await logs(old, 'connected without a vote: server 2');
  expect((await corral([old], 'doctor', '--timeout', '3s')).out).toContain('an unfinished reconfiguration');
  await recover(ensemble.members);
  await servesNode(ensemble);
});

test('a member has missed the replacement of all servers that it knows', async () => {
  const ensemble = await prepareEnsemble(4, reconfigurable);
  const [first, sleeper, third, fourth] = ensemble.members;
  const { lines } = first;
  const observer = (line: string): string => line.replace('participant', 'observer');
  first.lines = sleeper.lines = [lines[0], observer(lines[1])];
  await ensemble.start(1, 2);
  await corral([first], 'create', '/a', 'kept');
  await servesNode(ensemble);
  await sleeper.stop();
  for (const server of [third, fourth]) server.lines = [...first.lines, lines[server.sid - 1]];
  await ensemble.start(3, 4);
  await corral([first], 'cluster', 'reconfig', '--joining', lines.slice(1).join(), '--leaving', '1', '--yes');
  await until(async () => (await third.word('conf')).includes(lines[1]));
  await ensemble.stop('SIGKILL', 1, 4);
  await sleeper.launch(join(sleeper.dir, 'zoo.cfg'));
  const command = await advised([sleeper], 'cluster accept-config');
  expect((await corral([sleeper], 'cluster', 'accept-config', '0x5')).err).toContain('not waiting to accept');
  expect((await corral([sleeper], ...command)).code).toBe(0);
  await servesNode(ensemble);
  await sleeper.stop();
  await sleeper.launch(join(sleeper.dir, 'zoo.cfg'));
  await servesNode(ensemble);
});
