// The machine under the pods: a bridge in a private network namespace, a hosts file, and the root file system of the image.

import type { ChildProcess, ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { tempDir } from '../../harness/fixtures.ts';
import { aptInstall } from '../../harness/install.ts';
import { asset, program } from '../../harness/places.ts';
import { run, start, stop } from '../../harness/process.ts';
import { executable } from '../one-file/build.ts';

interface Container {
  readonly image: string;
  readonly address: string;
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly mounts: readonly { readonly from: string; readonly to: string }[];
  readonly user: number;
}

const lastStage = readFileSync(asset('deploy/Dockerfile'), 'utf8')
  .split(/^FROM /m)
  .at(-1)!;
const imageVariables = lastStage.match(/(?<=^ENV |^ +)\w+=\S+/gm)!;
const [, workDir] = /^WORKDIR (\S+)/m.exec(lastStage)!;

const numberOf = (address: string): string => /\d+$/.exec(address)![0];

export class Machine {
  readonly dir = tempDir();
  readonly #root = join(this.dir, 'root');
  readonly #busyboxRoot = join(this.dir, 'busybox');
  readonly #hosts = join(this.#root, 'etc/hosts');
  readonly #forwards = new Map<string, number>();
  /** The namespaces last as long as this process. */
  #gateway: ChildProcess | undefined;
  #ipv6 = false;
  #addresses = 0;

  async start(ipv6: boolean): Promise<void> {
    this.#ipv6 = ipv6;
    await aptInstall(['iproute2', 'util-linux', 'busybox-static']);
    await run('sh', [asset('deploy/image-root.sh'), await executable(), this.#root]);
    for (const name of ['sh', 'cat', 'cp', 'mkdir'])
      cpSync('/bin/busybox', join(this.#busyboxRoot, 'usr/local/bin', name));
    writeFileSync(join(this.#root, 'etc/host.conf'), 'multi on\n');
    // An unknown name is then NXDOMAIN, as in a cluster, and not a DNS outage.
    writeFileSync(join(this.#root, 'etc/nsswitch.conf'), 'hosts: files\n');
    this.publish([]);
    const gateway = [process.execPath, program('tests/packaging/chart/gateway.ts'), this.#hosts];
    this.#gateway = start('unshare', ['--net', '--mount', ...gateway], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    await Promise.race([once(this.#gateway, 'message'), once(this.#gateway, 'exit')]);
    await run('nsenter', this.#inside('mount', '-t', 'tmpfs', 'tmpfs', '/run'));
    await this.#ip([
      'link set lo up',
      'link add br0 type bridge',
      'link set br0 address 02:00:00:00:00:fe up',
      ipv6 ? 'addr add fd77::fe/64 dev br0 nodad' : 'addr add 10.77.0.254/24 dev br0',
    ]);
  }

  /** The data outlives the claim, as on a retained volume. */
  claimDir(name: string): string {
    return join(this.dir, 'claims', name);
  }

  /** Replaces the lines of the hosts file. */
  publish(records: readonly string[]): void {
    writeFileSync(this.#hosts, ['127.0.0.1 localhost', ...records, ''].join('\n'));
  }

  /** A loopback port that leads to this port of a pod. A name is resolved at each connection. */
  async forward(host: string, port: number): Promise<number> {
    const key = `${host} ${port}`;
    if (!this.#forwards.has(key)) {
      const listener = createServer().listen(0, '127.0.0.1');
      await once(listener, 'listening');
      await new Promise((sent) => this.#gateway!.send({ host, port }, listener, sent));
      this.#forwards.set(key, (listener.address() as AddressInfo).port);
      listener.close();
    }
    return this.#forwards.get(key)!;
  }

  /** Creates a network namespace with an address that no pod has had before. */
  async newAddress(): Promise<string> {
    const n = ++this.#addresses;
    const [address, subnet] = this.#ipv6 ? [`fd77::${n}`, '64 nodad'] : [`10.77.0.${n}`, '24'];
    await this.#ip([
      `netns add n${n}`,
      `link add v${n} type veth peer name eth0 netns n${n}`,
      `link set v${n} master br0 up`,
    ]);
    await this.#ip(['link set lo up', 'link set eth0 up', `addr add ${address}/${subnet} dev eth0`], '-n', `n${n}`);
    return address;
  }

  /** From now on, packets to this address get no answer. */
  async unplug(address: string): Promise<void> {
    await this.#ip([`link set v${numberOf(address)} down`]);
  }

  /** The command is process 1, and the root is read-only. */
  run({ image, address, command, env, mounts, user }: Container): ChildProcessWithoutNullStreams {
    const root = image.includes('/busybox:') ? this.#busyboxRoot : this.#root;
    for (const dir of ['dev', 'proc', ...mounts.map(({ to }) => to)]) mkdirSync(join(root, dir), { recursive: true });
    return start('nsenter', [
      ...this.#inside('nsenter', `--net=/run/netns/n${numberOf(address)}`),
      ...['unshare', '--mount', '--pid', '--fork', '--kill-child'],
      ...['sh', asset('tests/packaging/one-file/container.sh'), root, String(user), String(user), workDir],
      ...mounts.map(({ from, to }) => `${from}:${to}`),
      ...['--', ...imageVariables, ...Object.entries(env).map(([name, value]) => `${name}=${value}`)],
      ...['--', ...command],
    ]);
  }

  async close(): Promise<void> {
    if (this.#gateway) await stop(this.#gateway);
  }

  #inside(...command: string[]): string[] {
    if (!this.#gateway?.connected) throw new Error('the network namespace of the pods is gone; creating it needs root');
    return [`--target=${this.#gateway.pid}`, '--net', '--mount', ...command];
  }

  #ip(commands: readonly string[], ...flags: string[]): Promise<string> {
    return run('nsenter', this.#inside('ip', ...flags, '-batch', '-'), { input: `${commands.join('\n')}\n` });
  }
}
