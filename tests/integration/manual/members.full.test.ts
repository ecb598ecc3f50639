// The pages that restart, renew and replace members, with the one context of the TLS ensemble.

import { expect, it } from 'vitest';
import { members, setUp, soon } from './manual.ts';
import type { Manual } from './manual.ts';
import { snippet } from './pages.ts';

it('a leader transfer and a rolling restart keep a session', async () => {
  const manual = await setUp();
  const { session } = await manual.holder('/locks/job');
  const first = await manual.leader();
  await manual.run('ensemble', 'corral cluster transfer-leader');
  expect(await manual.leader()).not.toBe(first);
  await manual.run('ensemble', 'corral cluster transfer-leader --to 3', { values: { 3: first.slice(2) } });
  const leader = await manual.leader();
  expect(leader).toBe(first);

  for (const host of [...members.filter((other) => other !== leader), leader]) {
    const before = await manual.sh('cat /run/corral.pid', { on: host });
    const printed = await manual.run('upgrade', 'until corral cluster status', { values: { zk1: host } });
    expect(printed).toMatch(/3 voters, 3 up, survives 1 failure\n$/);
    expect(await manual.sh('cat /run/corral.pid', { on: host })).not.toBe(before);
  }
  expect(await manual.sh('corral ephemerals /locks/job')).toContain(session);

  for (const host of members) {
    await manual.run('upgrade', 'corral snapshot save FILE', { values: { FILE: `${host}.snapshot`, HOST: host } });
    expect(await manual.sh(`corral snapshot inspect ${host}.snapshot --nodes`)).toContain('/hello');
  }
});

it('renewed certificates come into use without a restart, and a revoked one is refused', async () => {
  const manual = await setUp();
  await manual.addApplication();
  const { session } = await manual.holder('/locks/job', '--context app');
  const serialOf = (file: string): string => `openssl x509 -noout -serial -in ${file}`;
  const shown = (port: number): Promise<string> =>
    manual.sh(`{ openssl s_client -connect zk2:${port} 2> /dev/null || true; } | ${serialOf('/dev/stdin')}`);
  const old = await shown(8080);

  await manual.run('runbook', 'corral certs renew --dir ensemble/certs/members');
  await manual.run('ensemble', 'scp ensemble/server-$id/tls/*');
  const renewed = await manual.sh(serialOf('ensemble/certs/clients/server-2.pem'));
  expect(renewed).not.toBe(old);
  await soon(async () => expect([await shown(2181), await shown(8080)]).toEqual([renewed, renewed]));
  const amongMembers = await manual.sh(serialOf('ensemble/certs/members/server-2.pem'));
  expect(await manual.sh(serialOf('/etc/corral/tls/members.pem'), { on: 'zk2' })).toBe(amongMembers);
  expect(await manual.sh('corral --context app ephemerals /locks/job')).toContain(session);

  await manual.sh('cp ensemble/certs/clients/app.pem stolen.pem');
  await manual.run('ensemble', 'corral certs revoke app', { answer: 'y' });
  await manual.sh('cp stolen.pem ensemble/certs/clients/app.pem');
  await manual.run('ensemble', 'scp ensemble/server-$id/tls/*');
  await soon(() => manual.sh('corral --context app get /hello', { exit: 3 }));
  await manual.sh('ssh zk2 systemctl restart corral');
  await manual.leader();
});

/** Makes the files of new servers, and starts them. */
async function startNew(manual: Manual, ids: readonly number[], beforeStart = ''): Promise<void> {
  await manual.run('reconfiguration', 'cp -r ensemble/server-1', { values: { '4 5 6': ids.join(' ') } });
  for (const id of ids) await manual.install(`zk${id}`, { beforeStart });
}

const synchronized = (manual: Manual, hosts: string[]): Promise<void> =>
  soon(async () => expect(await manual.valuesOf('/hello', hosts)).toEqual(hosts.map(() => 'world')));

const newHosts = ['zk4', 'zk5', 'zk6'];

/** Revokes a certificate, changes a setting, and runs `move` under writes. The new hosts must have all three. */
async function expectMove(manual: Manual, move: () => Promise<void>): Promise<void> {
  await manual.addApplication();
  await manual.sh('cp ensemble/certs/clients/app.pem stolen.pem; corral create /writes');
  await manual.run('ensemble', 'corral certs revoke app', { answer: 'y' });
  await manual.run('ensemble', 'scp ensemble/server-$id/tls/*');
  for (const on of members) await manual.sh('echo maxClientCnxns=77 >> /etc/corral/zoo.cfg', { on });
  const files = '--ca ensemble/certs/clients/ca.pem --cert ensemble/certs/clients/admin.pem';
  await manual.sh(`corral context add all ${[...members, ...newHosts].join()} ${files}; corral context use admin`);
  const writer = manual.machines.start(
    `for n in $(seq 1000); do corral --context all create /writes/$n x > /dev/null 2>&1 && echo $n; sleep 1; done`,
  );
  await writer.printed(/^1$/m);
  await move();
  await writer.stop();

  const acknowledged = writer.output.match(/^\d+$/gm)!;
  expect(acknowledged.length).toBeGreaterThan(3);
  expect(await manual.run('reconfiguration', 'corral doctor')).toMatch(/zk4[^]*zk5[^]*zk6[^]*3 voters, 3 up/);
  await manual.sh('cp stolen.pem ensemble/certs/clients/app.pem');
  for (const host of newHosts) {
    const listed = await manual.sh(`corral --context admin -s ${host} ls /writes`);
    expect(listed.match(/\d+/g)).toEqual(expect.arrayContaining(acknowledged));
    expect(await manual.sh(`corral --context admin -s ${host} conf`)).toContain('maxClientCnxns=77');
    await manual.sh(`corral --context app -s ${host} get /hello`, { exit: 3 });
  }
}

it('the ensemble moves to three new hosts, after reconfiguration is turned on', async () => {
  const manual = await setUp();
  await expectMove(manual, async () => {
    await manual.run('reconfiguration', 'reconfig.conf');
    await startNew(manual, [4, 5, 6], snippet('reconfiguration', 'chown corral: /etc/corral').code);
    await synchronized(manual, newHosts);
    await manual.sh('corral certs issue late --dir ensemble/certs/clients; cp ensemble/certs/clients/late.pem .');
    await manual.sh('corral context add late zk4 --ca ensemble/certs/clients/ca.pem --cert late.pem');
    await manual.sh('corral context use admin');
    const asLate = 'corral --context late get /hello';
    await manual.sh(asLate);
    await manual.sh('corral certs revoke late --dir ensemble/certs/clients -y');
    await manual.run('ensemble', 'scp ensemble/server-$id/tls/*');
    await soon(() => manual.sh(asLate, { exit: 3 }));
    await manual.run('reconfiguration', 'corral cluster add');
    await manual.run('reconfiguration', 'corral context add admin');
    await manual.leader(6);
    await manual.run('reconfiguration', 'corral cluster remove 1 2 3', { answer: 'y' });
    await manual.leader();
  });
});

it('the ensemble moves to three new hosts by edits of zoo.cfg', async () => {
  const manual = await setUp();
  const round = async (voters: number, order: (leaderLast: string[]) => string[]): Promise<void> => {
    const status = await soon(() => manual.sh('corral cluster status'));
    expect(status).toContain(`${voters} voters, ${voters} up`);
    const idsOf = (role: string): string[] =>
      [...status.matchAll(RegExp(`^(\\d) .* ${role} `, 'gm'))].map(([, id]) => id);
    const ids = order([...idsOf('follower'), ...idsOf('LEADER')]);
    const restart = (some: string[]): Promise<string> =>
      manual.run('reconfiguration', '< members', { values: { '1 4 5 6 2 3': some.join(' ') } });
    await manual.run('reconfiguration', 'done > members', { values: { '1 2 3 4 5 6': ids.toSorted().join(' ') } });
    await restart(ids.slice(0, -1));
    for (const id of idsOf('yes').filter((one) => !ids.includes(one)))
      await manual.sh(`ssh zk${id} systemctl stop corral`);
    await restart(ids.slice(-1));
  };
  await expectMove(manual, async () => {
    await startNew(manual, [4, 5, 6]);
    await round(3, ([first, ...others]) => [first, '4', '5', '6', ...others]);
    await manual.run('reconfiguration', 'corral context add admin');
    for (const id of [1, 2, 3]) {
      if ((await manual.leader(7 - id)) === `zk${id}`)
        await manual.run('reconfiguration', 'transfer-leader --admin', { values: { zk1: `zk${id}` } });
      await round(7 - id, (ids) => ids.filter((one) => one !== `${id}`));
    }
    await manual.leader();
  });
});

it('one command replaces a member', async () => {
  const manual = await setUp('--reconfig');
  await startNew(manual, [4]);
  await synchronized(manual, ['zk4']);
  await manual.run('reconfiguration', 'corral cluster reconfig');
  await manual.sh('ssh zk3 systemctl stop corral; corral set /hello again');
  expect(await manual.sh('corral get /zookeeper/config')).toMatch(/^server\.1=.*\nserver\.2=.*\nserver\.4=.*\nversion/);
});

it('a member that was down while its peers were replaced accepts the new ones', async () => {
  const manual = await setUp('--reconfig');
  await startNew(manual, [4, 5]);
  await manual.sh('systemctl stop corral', { on: 'zk1' });
  await synchronized(manual, ['zk4', 'zk5']);
  const joining = [4, 5].map((id) => `server.${id}=zk${id}:2888:3888:participant;0.0.0.0:2181`).join();
  await manual.sh(`corral cluster reconfig -y --joining '${joining}' --leaving 2,3`);
  await manual.sh(
    'corral context add admin zk1,zk4,zk5 --ca ensemble/certs/clients/ca.pem --cert ensemble/certs/clients/admin.pem',
  );
  await soon(async () => expect(await manual.sh('corral --context admin -s zk4 conf')).not.toContain('server.2='));
  for (const on of ['zk2', 'zk3', 'zk5']) await manual.sh('systemctl stop corral', { on });

  await manual.sh('systemctl start corral', { on: 'zk1' });
  const VERSION = await soon(
    async () => /accept-config (\w+)/.exec(await manual.sh('journalctl -u corral', { on: 'zk1' }))![1],
  );
  await manual.run('repair', 'corral cluster accept-config', { values: { VERSION } });
  await soon(async () => expect(await manual.valuesOf('/hello', ['zk1'])).toEqual(['world']));
});
