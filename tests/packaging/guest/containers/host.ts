// A guest that runs containers. This machine can connect to chosen ports of its loopback, but nothing can leave it.

import { join } from 'node:path';
import { condaInstall } from '../../../harness/install.ts';
import { asset } from '../../../harness/places.ts';
import { freePort } from '../../../harness/ports.ts';
import { scratch } from '../../one-file/build.ts';
import { guestImage } from '../image.ts';
import { Machine, copyRootDisk } from '../machine.ts';
import type { Files } from '../machine.ts';

/** The address to which QEMU forwards. */
const address = '10.0.2.15';

export class ContainerHost extends Machine {
  readonly #ports: ReadonlyMap<number, number>;

  private constructor(dir: string, kernel: string, ports: ReadonlyMap<number, number>) {
    const forwards = [...ports].map(([inside, outside]) => `hostfwd=tcp:127.0.0.1:${outside}-${address}:${inside}`);
    const options = [
      `-netdev user,id=net,restrict=on,ipv6=off,${forwards.join()} -device virtio-net,netdev=net,romfile=`,
      // The guest's clock follows its instructions, so the shipped timeouts hold on a slow or busy machine.
      '-icount shift=0',
    ];
    super(dir, { kernel, options, parameters: ['fstab=no net.ifnames=0 apparmor=0'] });
    this.#ports = ports;
  }

  /** Boots a new machine, on which no engine runs yet. */
  static async start(files: Files, ports: readonly number[]): Promise<ContainerHost> {
    const { kernel, rootDisk } = await guestImage('guest-containers', [
      asset('tests/packaging/guest/containers/prepare-engine.sh'),
      join(await condaInstall('compose', ['docker-compose=2']), 'docker-compose'),
    ]);
    const dir = scratch();
    await copyRootDisk(rootDisk, dir, files);
    const forwarded = new Map<number, number>();
    for (const port of ports) forwarded.set(port, await freePort());
    const host = new ContainerHost(dir, kernel, forwarded);
    await host.boot();
    // Without a name server, Docker would choose a public one. This one knows no name.
    await host.shell(`modprobe virtio_net; ip address add ${address}/24 dev eth0; ip link set eth0 up
      dnsmasq --no-resolv --no-hosts --address=/#/ --bind-interfaces --listen-address=${address}
      echo nameserver ${address} > /etc/resolv.conf
      for port in ${ports.join(' ')}; do
        socat -b 65536 TCP-LISTEN:$port,bind=${address},fork,nodelay TCP:127.0.0.1:$port,nodelay > /dev/null 2>&1 &
      done`);
    return host;
  }

  /** The port of this machine that leads to a port on the guest's 127.0.0.1. */
  outside(port: number): number {
    const outside = this.#ports.get(port);
    if (outside === undefined) throw new Error(`port ${port} of the guest is not forwarded`);
    return outside;
  }
}
