// The machine under the pods: a bridge, a name service, and a root file system that has Node and Corral but no shell.
// It needs namespaces of its own, because it mounts over /run and files in /etc.

import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root } from '../../lib/places.ts';
import { run, start } from '../../lib/process.ts';

export interface Container {
  /** From `Machine.newAddress`. */
  readonly address: string;
  /** The arguments of `corral`. */
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly mounts: readonly { readonly from: string; readonly to: string; readonly readOnly: boolean }[];
  readonly user: number;
}

/** A user namespace has no user but root. */
export const hasUsers = readFileSync('/proc/self/uid_map', 'utf8').trim().split(/\s+/)[2] !== '1';

const ip = (...commands: readonly string[]): Promise<string> =>
  run('ip', ['-batch', '-'], { input: `${commands.join('\n')}\n` });

export class Machine {
  readonly folder: string;
  readonly #root: string;
  #addresses = 0;

  constructor(folder: string) {
    this.folder = folder;
    this.#root = join(folder, 'root');
  }

  async up(): Promise<void> {
    await run('mount', ['-t', 'tmpfs', 'tmpfs', '/run']);
    await ip(
      'link set lo up',
      'link add br0 type bridge',
      'link set br0 address 02:00:00:00:00:fe up',
      'addr add 10.77.0.254/24 dev br0',
    );
    mkdirSync(join(this.#root, 'etc'), { recursive: true });
    const names = { hosts: '', 'host.conf': 'multi on\n', 'nsswitch.conf': 'hosts: files\n' };
    for (const [name, text] of Object.entries(names)) {
      writeFileSync(join(this.#root, 'etc', name), text);
      if (existsSync(`/etc/${name}`)) await run('mount', ['--bind', join(this.#root, 'etc', name), `/etc/${name}`]);
    }
    const libraries = ['/lib', '/lib64', '/usr/lib'].filter((path) => existsSync(path));
    const image = { '/opt/corral': root, '/opt/node': dirname(process.execPath) };
    for (const [to, from] of [...Object.entries(image), ...libraries.map((path) => [path, path])])
      await run('mount', ['--bind', '-o', 'ro,X-mount.mkdir', from, join(this.#root, to)]);
    for (const path of ['/dev', '/proc'])
      await run('mount', ['--rbind', '-o', 'X-mount.mkdir', path, join(this.#root, path)]);
  }

  /** Replaces all names. A name may have several addresses. */
  publish(records: readonly (readonly [address: string, name: string])[]): void {
    const lines = [['127.0.0.1', 'localhost'], ...records].map((record) => `${record.join(' ')}\n`);
    writeFileSync(join(this.#root, 'etc', 'hosts'), lines.join(''));
  }

  /** A network namespace with an address that no pod has had before. */
  async newAddress(): Promise<string> {
    const n = ++this.#addresses;
    const address = `10.77.0.${n}`;
    await ip(
      `netns add ${address}`,
      `link add v${n} type veth peer name eth0 netns ${address}`,
      `link set v${n} master br0 up`,
    );
    const inside = `link set lo up\nlink set eth0 up\naddr add ${address}/24 dev eth0\n`;
    await run('ip', ['-n', address, '-batch', '-'], { input: inside });
    return address;
  }

  /** From now on, packets to this address get no answer. */
  async release(address: string): Promise<void> {
    await ip(`link del v${address.split('.')[3]}`, `netns del ${address}`);
  }

  run({ address, args, env, mounts, user }: Container): ChildProcessWithoutNullStreams {
    const script = mounts.map(
      ({ from, to, readOnly }) =>
        `mount --bind -o ${readOnly ? 'ro' : 'rw'},X-mount.mkdir '${from}' '${join(this.#root, to)}'`,
    );
    const chroot = ['chroot', ...(hasUsers ? [`--userspec=${user}:${user}`] : []), this.#root];
    const corral = ['/opt/node/node', '/opt/corral/packages/cli/bin/corral.js', ...args];
    const shell = ['sh', '-ec', [...script, 'exec "$@"'].join('\n'), 'sh', ...chroot, ...corral];
    return start('ip', ['netns', 'exec', address, ...shell], { env: { PATH: process.env.PATH, ...env } });
  }
}
