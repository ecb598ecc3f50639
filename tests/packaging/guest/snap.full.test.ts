// An observer with a full tree receives a snapshot, while the kernel enforces the limit of its control group.

import { afterAll, expect, test } from 'vitest';
import { body, op } from '../../harness/wire/wire.ts';
import type { Wire } from '../../harness/wire/wire.ts';
import { executable, removeScratch } from '../one-file/build.ts';
import { Guest } from './guest.ts';

const memoryBytes = 1 << 30;
/** The default for that memory. The leader has more, so it is told. */
const treeBytesMax = 325e6;
const valueBytes = 2 ** 15 + 1;
const cgroup = '/sys/fs/cgroup/system.slice/member2.service';

afterAll(removeScratch);

const startMember = (sid: number, properties: string): string => `mkdir /srv/${sid}; echo ${sid} > /srv/${sid}/myid
  printf '%s\\n' dataDir=/srv/${sid} clientPort=218${sid} tickTime=20000 initLimit=100 syncLimit=5 maxSessionTimeout=3600000 \\
    admin.enableServer=false standaloneEnabled=false treeBytesMax=${treeBytesMax} \\
    server.1=127.0.0.1:2881:3881 server.2=127.0.0.1:2882:3882:observer > /srv/${sid}/zoo.cfg
  systemd-run --unit member${sid} ${properties} /srv/corral server /srv/${sid}/zoo.cfg`;

const awaitLog = (sid: number, text: string, count = 1): string =>
  `until [ "$(journalctl --unit member${sid} | grep -c '${text}')" -ge ${count} ]; do
    systemctl is-active member${sid}; sleep 5; done`;

/** Creates nodes until that is refused, and returns their number. */
async function fill(wire: Wire, prefix: string, bytes: number): Promise<number> {
  const data = Buffer.alloc(bytes, 1);
  for (let count = 0; ; count += 20) {
    const creates = Array.from({ length: 20 }, (_, n) =>
      wire.request(op.create, body.create(prefix + (count + n), data)),
    );
    if ((await Promise.all(creates)).some(({ err }) => err !== 0)) return count;
  }
}

test('a member with a full tree and unused memory rejoins by SNAP within MemoryMax', async () => {
  const volume = { fileSystem: 'ext4', sectorBytes: 512 } as const;
  const guest = await Guest.start(volume, { corral: await executable() }, { options: ['-m 3G'] });
  await guest.shell(`chmod +x /srv/corral
    ${startMember(1, '')}
    ${startMember(2, `-p MemoryMax=${memoryBytes} -p MemorySwapMax=0`)}
    ${awaitLog(2, 'observing: established')}`);
  const wire = await guest.connect();
  const ballast = Buffer.alloc(500_000);
  await wire.call(op.create, body.create('/ballast', ballast));
  const count = await fill(wire, '/first', valueBytes);
  expect(count * valueBytes).toBeGreaterThan(0.98 * treeBytesMax);
  for (let n = 0; n < count; n += 5) await wire.call(op.delete, body.pathVersion(`/first${n}`));
  await fill(wire, '/second', 2 * valueBytes);

  await guest.shell(`systemctl kill --signal STOP member2; ${awaitLog(1, 'lost the connection to learner 2')}`);
  for (let n = 0; n < 80; n++) await wire.call(op.setData, body.setData('/ballast', ballast));
  await guest.shell(`systemctl kill --signal CONT member2; ${awaitLog(2, 'observing: established', 2)}`);

  expect(await guest.shell('journalctl --unit member2')).toContain('drops its values');
  expect(await guest.shell(`cat ${cgroup}/memory.max ${cgroup}/memory.events`)).toMatch(/^1073741824\n[^]*oom_kill 0/);
  const status = await guest.shell('grep VmHWM /proc/$(systemctl show --value -p MainPID member2)/status');
  console.log(status);
  expect(1024 * parseInt(status.split(':')[1])).toBeLessThan(0.85 * memoryBytes);
});
