// The inputs of a guest, each built once: Debian's kernel, a root file system with systemd, and Corral's packages.

import { cpSync, readdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { aptInstall, once } from '../../harness/install.ts';
import { asset, root, store } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { debianRoot, executable, releaseOfNode, scratch } from '../one-file/build.ts';

interface Image {
  readonly kernel: string;
  readonly rootDisk: string;
}

/** `additions` are copied to /opt, and the shell scripts among them run there. */
export async function guestImage(name = 'guest', additions: readonly string[] = []): Promise<Image> {
  if (process.arch !== 'x64') throw new Error(`the guest needs an x64 machine, and this one is ${process.arch}`);
  await aptInstall(['qemu-system-x86', 'e2fsprogs', 'xfsprogs']);
  const inputs = [...['prepare.sh', 'shell.sh'].map((file) => asset('tests/packaging/guest', file)), ...additions];
  const scripts = additions.filter((file) => file.endsWith('.sh')).map((file) => basename(file));
  const kernel = join(store, name, 'vmlinuz');
  const rootDisk = join(store, name, 'root.img');
  await once(name, rootDisk, inputs, async () => {
    const system = await debianRoot();
    await run('cp', [...inputs, join(system, 'opt')]);
    await run('chroot', [system, 'sh', '/opt/prepare.sh', ...scripts]);
    cpSync(join(system, 'vmlinuz'), kernel);
    writeFileSync(rootDisk, '');
    await run('mkfs.ext4', ['-q', '-d', system, rootDisk, '8G']);
  });
  return { kernel, rootDisk };
}

const packageIn = (dir: string): string => join(dir, readdirSync(dir)[0]);

function pack(checkout: string, args: readonly string[]): Promise<string> {
  const env = { SOURCE_DATE_EPOCH: '1700000000', DPKG_DEB_COMPRESSOR_LEVEL: '1' };
  return run(process.execPath, [join(checkout, 'tools/debian.mjs'), ...args], { env });
}

/** Revision 2 is newer than the package of any release, also of one with the same version. */
export async function currentPackage(): Promise<string> {
  const out = scratch();
  await pack(root, ['--executable', await executable(), '--out', out, '--revision', '2']);
  return packageIn(out);
}

/** Builds the package of a commit with that commit's own tools and dependencies. */
export async function packageOfRelease(commit: string): Promise<string> {
  const out = join(store, `deb-${commit}`);
  await once(`deb-${commit}`, out, [], async () => {
    const cwd = scratch();
    await run('git', ['archive', '-o', join(cwd, 'source.tar'), commit], { cwd: root });
    await run('tar', ['-xf', 'source.tar'], { cwd });
    await run(process.execPath, ['tools/setup.mjs', '--server'], { cwd });
    await run(await releaseOfNode(), ['tools/executable.mjs'], { cwd });
    await pack(cwd, ['--out', out]);
  });
  return packageIn(out);
}
