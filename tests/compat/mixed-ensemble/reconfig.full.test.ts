// Reconfiguration by zkCli, kazoo and `corral cluster`, while a client keeps its session and its ephemeral node.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { prepareEnsemble, step } from '../../harness/fixtures.ts';
import { corral } from '../../harness/places.ts';
import { run, stop } from '../../harness/process.ts';
import { eventually, until } from '../../harness/wait.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';
import { kazooProgram, withArgs } from '../clients/install.ts';
import { openZkCli, prompt } from '../clients/zkcli.ts';

/** The digest of super:secret. */
const superDigest = 'super:lK75jTNcA+U9vtVEw5vB51mj/w4=';
const sessionMs = 300_000;
const settings = {
  standaloneEnabled: false,
  reconfigEnabled: true,
  'DigestAuthenticationProvider.superDigest': superDigest,
  // The steps may take any time, and the witness sends no pings in between.
  maxSessionTimeout: sessionMs,
};

test('one server grows to five and shrinks to one', async () => {
  const ensemble = await prepareEnsemble(5, { portInLine: true, settings });
  const { lines } = ensemble.member(1);
  const line = (sid: number) => lines[sid - 1];
  const hosts = (...sids: number[]) => sids.map((sid) => ensemble.member(sid).connectString).join();
  const cluster = (sids: number[], ...args: string[]) =>
    run(process.execPath, [corral, '-s', `zk://super:secret@${hosts(...sids)}`, 'cluster', ...args]);
  const kazoo = async ({ joining = '-', members = '-' }) =>
    run(...withArgs(await kazooProgram('mixed-ensemble/reconfig.py'), hosts(1, 2, 3), joining, '-', members));
  /** The new server follows without a vote until it is added. */
  const launch = (sid: number, ...members: number[]) => {
    ensemble.member(sid).lines = [...members, sid].map(line);
    return ensemble.start(sid);
  };
  /** Waits until these are one leader and its followers. */
  const voters = (...sids: number[]) =>
    eventually(async () => {
      const modes = await Promise.all(sids.map((sid) => ensemble.member(sid).mode()));
      expect(modes.filter((mode) => mode !== 'follower')).toEqual(['leader']);
    });

  await launch(1);
  await voters(1);
  let witness = await Wire.open(ensemble.member(1).port, { timeout: sessionMs });
  await witness.call(op.create, body.create('/witness', Buffer.from('here'), 1));
  const moveWitness = async (sid: number) => {
    const { sessionId, password, lastZxid } = witness;
    witness.drop();
    witness = await Wire.open(ensemble.member(sid).port, { timeout: sessionMs, sessionId, password, lastZxid });
    expect(witness.sessionId).toBe(sessionId);
    expect((await witness.call(op.exists, body.pathWatch('/witness'))).stat().ephemeralOwner).toBe(sessionId);
  };

  await step('one grows to three by zkCli', async () => {
    for (const members of [[1], [1, 2]]) {
      const sid = members.length + 1;
      await launch(sid, ...members);
      const cli = await openZkCli(ensemble.member(sid - 1));
      await cli.send('addauth digest super:secret', prompt);
      await cli.send('get -w /zookeeper/config', new RegExp(`server\\.${sid - 1}=`), prompt);
      const committed = new RegExp(`Committed new configuration:.*server\\.${sid}=.*version=`, 's');
      await cli.send(`reconfig -add ${line(sid)}`, committed, prompt);
      await cli.send('config -c', new RegExp(`(127\\.0\\.0\\.1:\\d+,?){${sid}}`));
      await stop(cli.child, 'SIGKILL');
      await voters(...members, sid);
    }
  });
  await step('three grow to five by kazoo, whose watch fires', async () => {
    for (const sid of [4, 5]) await launch(sid, 1, 2, 3);
    const output = await kazoo({ joining: `${line(4)},${line(5)}` });
    for (const text of [line(4), line(5), 'event CHANGED/zookeeper/config']) expect(output).toContain(text);
    await voters(1, 2, 3, 4, 5);
    await moveWitness(4);
  });
  await step('a dry run shows the quorum and changes nothing', async () => {
    expect(await cluster([1, 2], 'status')).toContain('5 voters, 5 up, survives 2 failures');
    expect(await cluster([1, 2], 'remove', '5', '--dry-run')).toMatch(/survives 2 failures.*survives 1 failure/s);
    expect(await cluster([1, 2], 'status')).toContain('5 voters, 5 up');
  });
  await step('a voter becomes an observer and a voter again', async () => {
    await cluster([1, 2], 'add', line(5).replace('participant', 'observer'), '--yes');
    await until(async () => (await ensemble.member(5).mode()) === 'observer');
    await voters(1, 2, 3, 4);
    expect(await cluster([1, 2], 'status')).toContain('4 voters, 4 up, survives 1 failure; 1 observer, 1 up');
    await cluster([1, 2], 'add', line(5));
    await voters(1, 2, 3, 4, 5);
  });
  await step('members restart from the configuration that they wrote', async () => {
    for (const member of [ensemble.member(1), ensemble.member(5)]) {
      await member.stop();
      const file = join(member.dir, 'zoo.cfg');
      const config = readFileSync(file, 'utf8');
      expect(config).not.toMatch(/^server\.\d/m);
      const dynamic = readFileSync(/^dynamicConfigFile=(.*)$/m.exec(config)![1], 'utf8');
      for (const each of lines) expect(dynamic).toContain(each);
      await member.launch(file);
      await voters(1, 2, 3, 4, 5);
    }
  });
  await step('kazoo replaces the whole list with three members', async () => {
    expect(await kazoo({ members: [1, 2, 3].map(line).join() })).not.toMatch(/^server\.[45]=/m);
    await ensemble.stop('SIGTERM', 4, 5);
    await voters(1, 2, 3);
  });
  await step('the leader is removed, and then one of the last two', async () => {
    const leader = await ensemble.leader();
    const [stays, goes] = [1, 2, 3].filter((sid) => sid !== leader.sid);
    await cluster([stays, goes], 'remove', `${leader.sid}`, '--yes');
    await voters(stays, goes);
    await leader.stop();
    await cluster([stays], 'remove', `${goes}`, '--yes');
    await ensemble.stop('SIGTERM', goes);
    await voters(stays);
    await moveWitness(stays);
  });
});
