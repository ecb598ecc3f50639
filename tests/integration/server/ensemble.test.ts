// Members of an ensemble as processes: writes through each of them, the loss of a leader, servers without a leader,
// observers, local sessions, a restart one by one.

import { expect, it } from 'vitest';
import { errorCodes } from '@corral/protocol';
import { WireClient } from './wire.ts';
import { startEnsemble } from '../../harness/fixtures.ts';
import type { Server } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';
import { clientAt, quick, textAt } from './members.ts';
import { isFull } from '../../harness/tier.ts';

const ephemeral = 1;

const zxidOf = async (member: Server): Promise<string | undefined> =>
  /^Zxid: (\S+)/m.exec(await member.word('srvr'))?.[1];

it('writes through any member are readable on all, and survive a leader crash and a full restart', async () => {
  const three = await startEnsemble(3, quick());
  for (const member of three.members) {
    const client = await clientAt(member);
    expect(await client.create(`/by-${member.sid}`, `value ${member.sid}`)).toMatchObject({ err: 0 });
    client.socket.destroy();
  }
  const leader = await three.whole();
  const [one, other] = three.others(leader);
  const client = await clientAt(one);
  expect(await client.create('/mine', '', ephemeral)).toMatchObject({ err: 0 });
  await leader.stop('SIGKILL');
  const next = await three.whole();
  expect(next).not.toBe(leader);
  for (const member of [one, other])
    for (const sid of [1, 2, 3]) expect(await textAt(member, `/by-${sid}`)).toBe(`value ${sid}`);
  // The session continues at another member, and the lost server learns of the writes that it missed.
  client.socket.destroy();
  const again = await WireClient.open(other.port, client);
  expect(again.sessionId).toBe(client.sessionId);
  expect(await again.create('/later', 'x')).toMatchObject({ err: 0 });
  await leader.launch();
  await three.whole();
  expect(await textAt(leader, '/later')).toBe('x');
  expect(await textAt(leader, '/mine')).toBe('');
  again.socket.destroy();
  await Promise.all(three.members.map((member) => member.stop('SIGKILL')));
  for (const member of three.members) await member.launch();
  await three.whole();
  for (const member of three.members) expect(await textAt(member, '/later')).toBe('x');
});

it('a member that has lost its leader serves read-only clients and no others', async () => {
  const three = await startEnsemble(3, quick({}, { properties: ['readonlymode.enabled=true'] }));
  await three.whole(); // during a slow first election, a member serves read-only
  const writer = await clientAt(three.members[0]);
  expect(await writer.create('/kept', 'value')).toMatchObject({ err: 0 });
  expect(await writer.sync()).toMatchObject({ err: 0 });
  writer.socket.destroy();
  const [left, ...gone] = three.members;
  await Promise.all(gone.map((member) => member.stop('SIGKILL')));
  await until(async () => (await left.mode()) === 'read-only');
  expect(await left.word('isro')).toBe('ro');
  await expect(clientAt(left)).rejects.toThrow(/closed/);
  const reader = await clientAt(left, { readOnly: true });
  expect(reader.wire.isReadOnly).toBe(true);
  expect(await reader.text('/kept')).toBe('value');
  expect(await reader.set('/kept', 'other')).toMatchObject({ err: errorCodes.NotReadOnly });
  for (const member of gone) await member.launch();
  await three.whole();
  expect(await left.word('isro')).toBe('rw');
  reader.socket.destroy();
  expect(await textAt(left, '/kept')).toBe('value');
});

it('an observer serves reads, writes and watches, and its failure affects no other member', async () => {
  const three = await startEnsemble(3, quick({}, { observersFrom: 3 }));
  const observer = three.members[2];
  expect(await observer.mode()).toBe('observer');
  const client = await clientAt(observer);
  expect(await client.create('/seen', 'a')).toMatchObject({ err: 0 });
  expect(await client.call('getData', { path: '/seen', watch: true })).toMatchObject({ err: 0 });
  const fired = until(() => client.wire.events.at(0));
  const writer = await clientAt(three.members[0]);
  expect(await writer.set('/seen', 'b')).toMatchObject({ err: 0 });
  expect((await fired).path).toBe('/seen');
  expect(await client.text('/seen')).toBe('b');
  await observer.stop('SIGKILL');
  expect(await writer.set('/seen', 'c')).toMatchObject({ err: 0 });
  await observer.launch();
  await until(async () => (await observer.mode()) === 'observer');
  expect(await textAt(observer, '/seen')).toBe('c');
  // One voter of two is not a majority, regardless of observers.
  const follower = three.others(await three.whole()).find((member) => member !== observer)!;
  await follower.stop('SIGKILL');
  await until(async () => (await observer.mode()) === null);
  writer.socket.destroy();
});

it('a local session costs no transaction, and becomes global with its first ephemeral', async () => {
  const three = await startEnsemble(3, quick({ localSessionsEnabled: true, localSessionsUpgradingEnabled: true }));
  const leader = await three.whole();
  const [one, other] = three.others(leader);
  const before = await zxidOf(leader);
  const client = await clientAt(one);
  expect(await client.text('/zookeeper')).toBe('');
  expect(await zxidOf(leader)).toBe(before);
  expect(await client.create('/owned', '', ephemeral)).toMatchObject({ err: 0 });
  // Only a global session is known elsewhere.
  client.socket.destroy();
  const again = await WireClient.open(other.port, client);
  expect(again.sessionId).toBe(client.sessionId);
  await again.sync(); // this server may not have applied the create yet
  const { response } = await again.call('exists', { path: '/owned', watch: false });
  expect(response?.stat.ephemeralOwner).toBe(client.sessionId);
  again.socket.destroy();
});

it.runIf(isFull)('a rolling restart loses no data and keeps the service available', async () => {
  const three = await startEnsemble(3, quick());
  const first = await clientAt(three.members[0]);
  expect(await first.create('/n', '')).toMatchObject({ err: 0 });
  first.socket.destroy();
  let written = 0;
  for (const member of three.members) {
    await member.stop('SIGTERM');
    expect(member.child?.exitCode).toBe(0);
    await three.whole();
    for (const running of three.running) {
      const client = await clientAt(running);
      expect(await client.create(`/n/${written}`, String(written))).toMatchObject({ err: 0 });
      written++;
      client.socket.destroy();
    }
    await member.launch();
    await three.whole();
  }
  for (const member of three.members)
    for (let at = 0; at < written; at++) expect(await textAt(member, `/n/${at}`)).toBe(String(at));
});
