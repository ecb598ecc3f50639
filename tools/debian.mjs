// Builds the Debian package around the single executable. Its other files are in deploy/debian, and its unit is that of
// deploy/systemd. The build is reproducible.

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, lutimesSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ownPlatform, platformOf } from './executable/platform.mjs';
import { program } from './executable/program.mjs';
import { readNames } from './release/names.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const architectures = new Map([
  ['linux-x64', 'amd64'],
  ['linux-arm64', 'arm64'],
]);
const scripts = ['postinst', 'prerm', 'postrm'];

/** @param {string} path */
const read = (path) => readFileSync(join(root, path), 'utf8');

const help = `npm run build:deb -- [--executable FILE] [--out FOLDER] [--revision N]

  --executable FILE   the product of npm run build:executable; default dist/corral
  --out DIR           the output directory; default dist
  --revision N        the Debian revision; default 1

SOURCE_DATE_EPOCH sets the time of the files in the package; the default is the time of the last commit.
DPKG_DEB_COMPRESSOR_LEVEL sets the level of zstd; the default is 6.`;

const defaults = { executable: join(root, 'dist', 'corral'), out: join(root, 'dist'), revision: '1' };

await program(help, defaults, ({ executable, out, revision }) => {
  if (!/^[1-9]\d*$/.test(revision)) throw new Error(`--revision ${revision}: expected a number from 1.`);
  if (!existsSync(executable)) throw new Error(`There is no ${executable}. Run npm run build:executable first.`);
  const bytes = readFileSync(executable);
  const platform = platformOf(bytes) ?? '';
  const architecture = architectures.get(platform);
  if (architecture === undefined || !bytes.includes('"name": "corral"'))
    throw new Error(`${executable} is not Corral's executable for Linux.`);
  const { version } = JSON.parse(read('package.json'));
  if (!bytes.includes(`pkg:generic/corral@${version}"`))
    throw new Error(`${executable} is not of version ${version}. Run npm run build:executable again.`);
  // To Debian, 1.0.0~rc.1 comes before 1.0.0.
  const release = `${version.replace('-', '~')}-${revision}`;
  const files = contents(bytes, platform === ownPlatform ? executable : undefined);
  const file = join(out, `corral_${release}_${architecture}.deb`);
  mkdirSync(out, { recursive: true });
  pack(new Map([...files, ...controlFiles(files, release, architecture)]), file);
  console.log(`${file}: ${(readFileSync(file).length / 1e6).toFixed(1)} MB`);
});

/** @typedef {Map<string, string | Buffer>} Files */

/** @param {Buffer} executable @param {string | undefined} runnable Its path, if it runs here. @returns {Files} */
function contents(executable, runnable) {
  const unit = read('deploy/systemd/corral.service').replace(
    /^ExecStart=.* server /m,
    'ExecStart=/usr/bin/corral server ',
  );
  // Completion scripts are platform independent, so a cross build generates them from the sources.
  const [command, ...first] = runnable ? [runnable] : [process.execPath, join(root, 'packages/cli/bin/corral.js')];
  /** @param {string} shell */
  const completion = (shell) => execFileSync(command, [...first, 'completion', shell]);
  return new Map(
    Object.entries({
      'usr/bin/corral': executable,
      'etc/corral/zoo.cfg': read('deploy/debian/zoo.cfg'),
      'etc/logrotate.d/corral': read('deploy/logrotate/corral'),
      'lib/systemd/system/corral.service': unit,
      'usr/share/bash-completion/completions/corral': completion('bash'),
      'usr/share/zsh/vendor-completions/_corral': completion('zsh'),
      'usr/share/fish/vendor_completions.d/corral.fish': completion('fish'),
      'usr/share/doc/corral/copyright': read('deploy/debian/copyright'),
    }),
  );
}

/** @param {Files} files @param {string} release @param {string} architecture @returns {Files} */
function controlFiles(files, release, architecture) {
  const kibibytes = [...files.values()].reduce((sum, content) => sum + Math.ceil(content.length / 1024), 0);
  const { maintainer = 'Local build <root@localhost>' } = readNames();
  const fields = `Version: ${release}\nArchitecture: ${architecture}\nInstalled-Size: ${kibibytes}\nMaintainer: ${maintainer}\n`;
  const sums = [...files]
    .filter(([name]) => !name.startsWith('etc/'))
    .map(([name, content]) => `${createHash('md5').update(content).digest('hex')}  ${name}\n`);
  return new Map(
    Object.entries({
      'DEBIAN/control': read('deploy/debian/control').replace('\n', () => `\n${fields}`),
      'DEBIAN/conffiles': '/etc/corral/zoo.cfg\n/etc/logrotate.d/corral\n',
      'DEBIAN/md5sums': sums.join(''),
      ...Object.fromEntries(scripts.map((name) => [`DEBIAN/${name}`, read(`deploy/debian/${name}`)])),
    }),
  );
}

/** @param {Files} files @param {string} file */
function pack(files, file) {
  const seconds = process.env['SOURCE_DATE_EPOCH'] ?? lastCommit();
  if (!/^\d+$/.test(seconds)) throw new Error(`SOURCE_DATE_EPOCH=${seconds}: expected seconds since 1970.`);
  process.umask(0o022);
  const folder = mkdtempSync(join(tmpdir(), 'corral-deb-'));
  const tree = join(folder, 'tree');
  try {
    for (const [name, content] of files) {
      const isProgram = name === 'usr/bin/corral' || scripts.includes(name.replace('DEBIAN/', ''));
      mkdirSync(dirname(join(tree, name)), { recursive: true });
      writeFileSync(join(tree, name), content, { mode: isProgram ? 0o755 : 0o644 });
    }
    for (const name of ['', ...readdirSync(tree, { recursive: true, encoding: 'utf8' })])
      lutimesSync(join(tree, name), Number(seconds), Number(seconds));
    const env = { DPKG_DEB_COMPRESSOR_LEVEL: '6', ...process.env, SOURCE_DATE_EPOCH: seconds };
    execFileSync('dpkg-deb', ['--root-owner-group', '-Zzstd', '--build', tree, file], { env, stdio: 'pipe' });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function lastCommit() {
  try {
    return execFileSync('git', ['log', '-1', '--format=%ct'], { cwd: root, encoding: 'utf8', stdio: 'pipe' }).trim();
  } catch {
    throw new Error('There is no git commit to take the timestamp from. Set SOURCE_DATE_EPOCH.');
  }
}
