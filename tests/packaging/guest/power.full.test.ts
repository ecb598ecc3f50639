// Cuts the power of a guest while clients write. systemd must bring the server back, with every acknowledged write.

import { constants } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Random } from '../../harness/random.ts';
import { seed, sized } from '../../harness/tier.ts';
import { removeScratch } from '../one-file/build.ts';
import { Guest } from './guest.ts';
import type { Volume } from './guest.ts';
import { currentPackage } from './image.ts';
import { Ledger } from './ledger.ts';

const cuts = sized('POWER_CUTS', { ci: 2, full: 2 });
const volumes: Volume[] = [
  { fileSystem: 'ext4', sectorBytes: 512 },
  { fileSystem: 'xfs', sectorBytes: 4096 },
  { fileSystem: 'ext4', sectorBytes: 4096 },
  { fileSystem: 'xfs', sectorBytes: 512 },
];

let deb: string;
beforeAll(async () => void (deb = await currentPackage()));
afterAll(removeScratch);

test.each(volumes)('$fileSystem with sectors of $sectorBytes bytes keeps every acknowledged write', async (volume) => {
  // Some cuts then fall into a snapshot or the start of a new log.
  const guest = await installed(volume, 'snapCount=300');
  const random = new Random(seed + volumes.indexOf(volume));
  const ledger = new Ledger(random);
  expect(await guest.shell('findmnt -no FSTYPE /var/lib/corral; blockdev --getss /dev/vda')).toBe(
    `${volume.fileSystem}\n${volume.sectorBytes}\n`,
  );
  await guest.connect();
  expect(await usesDirectIo(guest)).toBe(true);
  for (let cut = 1; cut <= cuts; cut++) {
    await ledger.writeThrough(await guest.connect(), 300 + random.below(600), async () => {
      await guest.disk.stall();
      await guest.kill();
    });
    guest.disk.losePower(random, cut % 2 === 0 ? 0 : 0.5);
    await guest.boot();
    await guest.serving();
    expect(await ledger.check(await guest.connect()), `cut ${cut}`).toEqual({ lost: 0, corrupt: 0 });
  }
  console.log(`${ledger.committed} writes kept through ${cuts} power cuts`);
});

// These show that a cut empties the guest's page cache and the disk's cache.
test.each([
  { fault: 'forceSync=no', setting: 'forceSync=no', cache: 'write back' },
  { fault: 'a kernel that sends no flush', setting: '', cache: 'write through' },
])('the check finds lost writes with $fault', async ({ setting, cache }) => {
  const guest = await installed(volumes[0], setting);
  const random = new Random(seed);
  const ledger = new Ledger(random);
  const wire = await guest.connect();
  await guest.shell(`sync; echo 0 > /proc/sys/vm/dirty_writeback_centisecs
    echo ${cache} > /sys/block/vda/queue/write_cache`);
  await ledger.writeThrough(wire, 100, () => guest.kill());
  guest.disk.losePower(random, 0);
  await guest.boot();
  await guest.serving();
  const { lost } = await ledger.check(await guest.connect());
  console.log(`${lost} of ${ledger.committed} writes lost`);
  expect(lost).toBeGreaterThan(0);
});

async function installed(volume: Volume, setting: string): Promise<Guest> {
  const guest = await Guest.start(volume, { 'corral.deb': deb });
  await guest.shell(`dpkg --install /srv/corral.deb
    printf '%s\\n' tickTime=60000 ${setting} >> /etc/corral/zoo.cfg
    systemctl enable --no-reload corral; sync; systemctl start corral`);
  return guest;
}

async function usesDirectIo(guest: Guest): Promise<boolean> {
  // A reader may close its descriptor meanwhile.
  const flags = await guest.shell(`cd /proc/$(systemctl show --value -p MainPID corral)
    for fd in $(find fd -lname '*/log.*' -printf '%f '); do sed -n 's/^flags://p' fdinfo/$fd || true; done`);
  return flags.split('\n').some((octal) => (parseInt(octal, 8) & constants.O_DIRECT) !== 0);
}
