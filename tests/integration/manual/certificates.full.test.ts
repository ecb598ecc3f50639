// Superusers come and go, and machines are replaced, with the one context of the TLS ensemble.

import { expect, it } from 'vitest';
import { members, setUp, soon } from './manual.ts';
import type { Manual } from './manual.ts';
import { snippet } from './pages.ts';

const clients = 'ensemble/certs/clients';

async function restartAll(manual: Manual, change: string): Promise<void> {
  for (const on of members) {
    await manual.sh(`${change}\nsystemctl restart corral`, { on });
    await manual.leader();
  }
}

/** Removes all that the installation has put on the machine. */
const wipe = (manual: Manual, on: string): Promise<string> =>
  manual.sh('systemctl stop corral; rm -r /etc/corral /var/lib/corral /etc/systemd/system/corral.* server-*', { on });

/** Steps 2 to 4 of the page. */
async function install(manual: Manual, on: string): Promise<void> {
  const directory = on.replace('zk', 'server-');
  const readme = await manual.sh(`scp -r ensemble/${directory} ${on}: && cat ensemble/README.txt`);
  const lines = /^3\. .*\n\n((?: .*\n)+)/m.exec(readme)![1].trim().split('\n').slice(0, -1);
  await manual.sh([`cd ${directory}`, ...lines].join('\n'), { on });
  await manual.run('repair', 'chown corral:', { on });
  await manual.run('repair', 'systemctl daemon-reload', { on });
  await manual.leader();
}

it('a replaced machine has the revocations and settings of the others, by the page and by the README', async () => {
  const manual = await setUp();
  await manual.run('secure', 'for name in ann backup');
  const settings = `${snippet('secure', 'superUser.ann').code}\nreconfigEnabled=true`;
  const override = '/etc/systemd/system/corral.service.d';
  await restartAll(
    manual,
    `echo '${settings}' >> /etc/corral/zoo.cfg; chown corral: /etc/corral; mkdir ${override}
     printf '[Service]\\nReadWritePaths=/etc/corral\\n' > ${override}/override.conf`,
  );
  await manual.sh(`cp ${clients}/{ca,ann,backup}.pem .`);
  for (const name of ['ann', 'backup'])
    await manual.run('secure', '--cert ann.pem', { values: { 'add admin': `add ${name}`, 'ann.pem': `${name}.pem` } });
  await manual.sh('corral context use admin; corral create /vault secret --acl x509:CN=nobody:r');
  const read = (name: string, host: string, exit = 0) =>
    manual.sh(`corral --context ${name} -s ${host} get /vault --timeout 5s`, { exit });
  expect(await manual.sh('corral --context ann history /vault')).toContain('secret');
  await manual.sh('corral --context backup backup run /mnt/backups');

  // An earlier release revoked, and left the copies as they were.
  await manual.sh(`cp -r ${clients} earlier; corral certs revoke ann -y --dir earlier; cp earlier/crl.pem ${clients}
    rm ${clients}/ann.pem
    for host in ${members.join(' ')}; do scp earlier/crl.pem $host:/etc/corral/tls/clients-crl.pem; done`);

  expect(await manual.sh('cat /etc/corral/zoo.cfg', { on: 'zk1' })).toContain('dynamicConfigFile=');
  const readme = await manual.sh('cat ensemble/README.txt');
  const byReadme = /^ +new=server-N[^]*?^ +\)$/m.exec(readme)![0].replace('-N', '-2').replace('MEMBER', 'zk1');
  const ways = {
    zk3: () => manual.run('repair', 'corral certs sync ensemble'),
    zk2: () => manual.sh(`cd ensemble\n${byReadme}`),
  };
  for (const [host, update] of Object.entries(ways)) {
    await wipe(manual, host);
    await update();
    await install(manual, host);
    expect(await read('ann', host, 3)).toContain('revoked');
    expect(await read('backup', host)).toBe('secret');
    expect(await manual.sh('systemctl cat corral', { on: host })).toMatch(/^ReadWritePaths=\/etc\/corral$/m);
  }
  expect(await manual.run('repair', 'corral config diff')).not.toMatch(/reconfigEnabled|superUser/);

  const byReadmeToo = /^ +corral certs sync \. &&[^]*?^ +\}$/m.exec(readme)![0];
  await manual.sh(`cd ensemble; corral certs revoke backup -y --dir certs/clients\n${byReadmeToo}`);
  for (const host of members) expect(await soon(() => read('backup', host, 3))).toContain('revoked');
  expect(await manual.valuesOf('/vault')).toEqual(['secret', 'secret', 'secret']);
});
