// Builds deploy/Dockerfile without an engine. A minimal Debian with Node and npm stands in for the image of its first stage.

import {
  appendFileSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { aptInstall } from '../../harness/install.ts';
import { asset, root } from '../../harness/places.ts';
import { run } from '../../harness/process.ts';
import { npmSettings } from '../npm-settings.ts';
import { debianRoot, releaseOfNode, scratch } from '../one-file/build.ts';
import { Engine } from './container.ts';
import type { ImageConfig } from './container.ts';

type Buildah = (...args: readonly string[]) => Promise<string>;

export async function engineOfImage(): Promise<Engine> {
  const buildah = await newBuildah();
  await makeImageOfNode(buildah);
  await buildImage(buildah);
  return engineOf(buildah, 'corral');
}

/** Runs buildah with an empty storage of its own. */
export async function newBuildah(): Promise<Buildah> {
  await aptInstall(['buildah', 'iproute2']);
  const storage = scratch();
  const options = ['--root', join(storage, 'root'), '--runroot', join(storage, 'run'), '--storage-driver', 'vfs'];
  return async (...args) =>
    (await run('buildah', [...options, ...args], { cwd: root, env: { TMPDIR: storage } })).trim();
}

export async function engineOf(buildah: Buildah, image: string): Promise<Engine> {
  const { Docker } = JSON.parse(await buildah('inspect', '--type', 'image', image)) as {
    Docker: { config: ImageConfig };
  };
  return new Engine(await buildah('mount', await buildah('from', '--pull-never', image)), Docker.config);
}

/** Builds the image around an existing executable, with this machine's libraries. */
export async function buildLastStage(buildah: Buildah, executable: string, image: string): Promise<void> {
  const context = scratch();
  await aptInstall(['libatomic1']);
  await run('sh', [asset('deploy/image-root.sh'), executable, join(context, 'image')]);
  const working = await buildah('from', 'scratch');
  await run('mv', [join(context, 'image'), await buildah('mount', working)]);
  await buildah('commit', '--quiet', '--rm', '--disable-compression', working, 'localhost/built');
  const [stage] = /^FROM scratch[^]*/m.exec(readFileSync(asset('deploy/Dockerfile'), 'utf8'))!;
  writeFileSync(join(context, 'Dockerfile'), `FROM localhost/built AS build\n${stage}`);
  await buildah('build', '--isolation', 'chroot', '--format', 'docker', '--pull-never', '--tag', image, context);
}

/** The image `node`. Its npm uses the registry and trusts the authorities that this machine's does. */
async function makeImageOfNode(buildah: Buildah): Promise<void> {
  const [system, node] = [await debianRoot(), await releaseOfNode()];
  const local = join(system, 'usr', 'local');
  const npm = join(realpathSync((await run('sh', ['-c', 'command -v npm'])).trim()), '..', '..');
  copyFileSync(node, join(local, 'bin', 'node'));
  copyFileSync(join(node, '..', '..', 'LICENSE'), join(local, 'LICENSE'));
  await run('cp', ['-a', npm, join(local, 'lib', 'npm')]);
  symlinkSync('../lib/npm/bin/npm-cli.js', join(local, 'bin', 'npm'));
  mkdirSync(join(local, 'etc'), { recursive: true });
  const npmrc = join(local, 'etc', 'npmrc');
  const { registry, cafile } = await npmSettings();
  appendFileSync(npmrc, `registry=${registry}\ncache=/mnt\nprefer-offline=true\n`);
  if (cafile !== undefined && existsSync(cafile)) {
    copyFileSync(cafile, join(local, 'etc', 'authorities.pem'));
    appendFileSync(npmrc, 'cafile=/usr/local/etc/authorities.pem\n');
  }
  const working = await buildah('from', 'scratch');
  await run('mv', ['--no-target-directory', system, await buildah('mount', working)]);
  await buildah('config', '--env', 'PATH=/usr/local/bin:/usr/sbin:/usr/bin', working);
  await buildah('commit', '--quiet', '--rm', '--disable-compression', working, 'localhost/node');
}

async function buildImage(buildah: Buildah): Promise<void> {
  const { cache } = await npmSettings();
  await buildah(
    ...['build', '--isolation', 'chroot', '--format', 'docker', '--pull-never', '--volume', `${cache}:/mnt`],
    ...['--build-arg', 'NODE_IMAGE=localhost/node', '--ignorefile', 'deploy/Dockerfile.dockerignore'],
    ...['--tag', 'corral', '--file', 'deploy/Dockerfile', '.'],
  );
}
