// The Debian package on a machine with its own kernel: an upgrade, a reboot and a memory limit.

import { afterAll, expect, test } from 'vitest';
import { step } from '../../harness/fixtures.ts';
import { Random } from '../../harness/random.ts';
import { seed } from '../../harness/tier.ts';
import { body, op } from '../../harness/wire/wire.ts';
import { removeScratch } from '../one-file/build.ts';
import { Guest } from './guest.ts';
import { currentPackage, packageOfRelease } from './image.ts';
import { Ledger } from './ledger.ts';

const volume = { fileSystem: 'ext4', sectorBytes: 512 } as const;
const intact = { lost: 0, corrupt: 0 };
const mainPid = '$(systemctl show --value -p MainPID corral)';
const badArguments = -8;

afterAll(removeScratch);

test('a server of release f5b74321 keeps its data through an upgrade and a reboot', async () => {
  const packages = { 'old.deb': await packageOfRelease('f5b74321'), 'new.deb': await currentPackage() };
  const guest = await Guest.start(volume, packages);
  const ledger = new Ledger(new Random(seed));
  expect(await guest.shell('ls /sys/class/net')).toBe('lo\n');
  // That release leaves a mounted volume to root.
  await guest.shell(`dpkg --install /srv/old.deb; chown corral: /var/lib/corral
    echo tickTime=60000 >> /etc/corral/zoo.cfg; systemctl enable --no-reload --now corral`);

  await step('an upgrade under writes starts the new executable', async () => {
    await ledger.writeThrough(await guest.connect(), 50, () => guest.shell('dpkg --install /srv/new.deb'), 5000);
    await guest.serving();
    await guest.shell(`test /proc/${mainPid}/exe -ef /usr/bin/corral`);
    expect(ledger.committed, 'writes went on during the upgrade').toBeGreaterThan(50 + 16);
    expect(await guest.shell('cat /etc/corral/zoo.cfg')).toContain('tickTime=60000');
    expect(await ledger.check(await guest.connect())).toEqual(intact);
  });

  await step('a reboot under writes stops the server cleanly and starts it again', async () => {
    await ledger.writeThrough(await guest.connect(), 50, () => guest.reboot());
    await guest.serving();
    expect(await ledger.check(await guest.connect())).toEqual(intact);
    const journal = await guest.shell('journalctl --unit corral --output cat');
    expect.soft(journal.match(/Deactivated successfully/g)).toHaveLength(2);
    expect.soft(journal).not.toMatch(/EACCES|EPERM|EROFS/);
  });

  await step('the upgraded data survives a power cut', async () => {
    await ledger.writeThrough(await guest.connect(), 200, () => guest.disk.stall().then(() => guest.kill()));
    guest.disk.losePower(new Random(seed), 0.5);
    await guest.boot();
    await guest.serving();
    expect(await ledger.check(await guest.connect())).toEqual(intact);
  });
});

test('a server stays within MemoryMax, and comes back after the kernel has killed it', async () => {
  const guest = await Guest.start(volume, { 'corral.deb': await currentPackage() });
  const ledger = new Ledger(new Random(seed));
  await guest.shell(`dpkg --install /srv/corral.deb; echo tickTime=60000 >> /etc/corral/zoo.cfg
    systemctl set-property corral MemoryMax=256M; systemctl start corral`);

  await step('the limit on watches follows the control group', async () => {
    const wire = await guest.connect();
    const watch = (index: number) => wire.request(op.exists, body.pathWatch(`/${index}`.padEnd(8092, 'x'), true));
    const replies = await Promise.all(Array.from({ length: 2500 }, (_, index) => watch(index)));
    // Each counts 8 KiB, and a connection gets a sixteenth of the memory.
    expect(replies.findIndex(({ err }) => err === badArguments)).toBe(2048);
  });

  await step('clients write more than the limit', async () => {
    const wire = await guest.connect();
    await wire.call(op.create, body.create('/large', null));
    const request = body.setData('/large', Buffer.alloc(1_000_000, 1));
    await Promise.all(Array.from({ length: 300 }, () => wire.call(op.setData, request)));
    await guest.serving();
    console.log(await guest.shell(`grep -E 'VmHWM|Rss' /proc/${mainPid}/status`));
  });

  await step('a limit below its needs kills it, and systemd restarts it', async () => {
    await ledger.writeThrough(await guest.connect(), 200, () =>
      guest.shell(`pid=${mainPid}; echo 8M > /sys/fs/cgroup/system.slice/corral.service/memory.max
        while [ -e /proc/$pid ]; do sleep 1; done; systemctl set-property corral MemoryMax=256M`),
    );
    await guest.shell("timeout 900 sh -c 'until systemctl is-active corral; do sleep 10; done'");
    expect(await guest.shell('journalctl --unit corral')).toContain('oom-kill');
    expect(await ledger.check(await guest.connect())).toEqual(intact);
  });
});
