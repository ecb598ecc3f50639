// Builds Corral as one file: Node, with the bundle, the console and the bill of materials inside. The same sources and the
// same Node give the same bytes. That rules out V8's code cache and snapshots.

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFileSync, existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { bundle } from './executable/bundle.mjs';
import { materials } from './executable/materials.mjs';
import { ownPlatform, platformOf } from './executable/platform.mjs';
import { program } from './executable/program.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
/** Node looks for a program inside itself when this text is followed by `:1`. */
const fuse = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2';

const help = `npm run build:executable -- [--out FILE] [--node FILE]

  --out FILE    the output file; default dist/corral
  --node FILE   bin/node of another platform: Linux or macOS, on x64 or arm64. It must have the version of the
                Node that runs this build. Default: that Node itself`;

await program(help, { out: join(root, 'dist', 'corral'), node: process.execPath }, async ({ out, node }) => {
  const platform = checkNode(node);
  const folder = mkdtempSync(join(tmpdir(), 'corral-executable-'));
  try {
    console.log('Bundling ...');
    const blob = blobOf(await assets(platform), folder);
    console.log(`Putting the bundle into Node ${process.versions.node} for ${platform} ...`);
    const file = join(folder, 'corral');
    inject(node, platform, blob, file);
    const checked = check(file, platform, readFileSync(blob));
    mkdirSync(dirname(resolve(out)), { recursive: true });
    rmSync(out, { force: true }); // a running executable cannot be overwritten
    copyFileSync(file, out);
    const bytes = readFileSync(out);
    const sum = createHash('sha256').update(bytes).digest('hex');
    console.log(`${out}: ${(bytes.length / 1e6).toFixed(1)} MB, SHA-256 ${sum}\n${checked}`);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});

/** Returns the platform of a Node binary. Throws if this build cannot inject into it. @param {string} node */
function checkNode(node) {
  const bytes = readFileSync(node);
  const platform = platformOf(bytes);
  if (platform === undefined) throw new Error(`${node} is not an executable for Linux or macOS on x64 or arm64.`);
  if (!bytes.includes(`${fuse}:0`))
    throw new Error(`${node} cannot become a single executable. Use a build of Node from nodejs.org.`);
  if (!bytes.includes(`${process.version}\0`))
    throw new Error(`${node} is not Node ${process.version}, which runs this build. Both need the same version.`);
  return platform;
}

/** The file of koffi's addon, which Kerberos needs. npm installs only this machine's. @param {string} platform */
function koffiAddon(platform) {
  const name = `@koromix/koffi-${platform}`;
  const file = join(root, 'node_modules', name, platform.replace('-', '_'), 'koffi.node');
  if (!platform.startsWith('linux')) return undefined;
  if (existsSync(file)) return file;
  console.log(`This executable will lack Kerberos, because ${name} is not installed.`);
  return undefined;
}

/** The embedded assets, by key. @param {string} platform */
async function assets(platform) {
  const ui = join(root, 'packages', 'console', 'dist', 'ui');
  if (!existsSync(join(ui, 'index.html'))) throw new Error('The console is not built. Run npm run build first.');
  const { code, files } = await bundle(root);
  const addon = koffiAddon(platform);
  if (addon !== undefined) files.push(join(root, 'node_modules', 'koffi'));
  /** @type {Map<string, string | Buffer>} */
  const all = new Map([...code, ...materials(root, files)]);
  if (addon !== undefined) all.set('koffi.node', readFileSync(addon));
  for (const name of readdirSync(ui, { recursive: true, encoding: 'utf8' }))
    if (!name.startsWith('.') && statSync(join(ui, name)).isFile()) all.set(`ui/${name}`, readFileSync(join(ui, name)));
  return all;
}

/**
 * Builds the SEA blob and returns its path. For reproducibility, names are relative and sorted, and there is no code cache.
 * @param {Map<string, string | Buffer>} all @param {string} folder
 */
function blobOf(all, folder) {
  for (const [name, content] of all) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  copyFileSync(join(root, 'tools', 'executable', 'start.cjs'), join(folder, 'start.cjs'));
  const names = Object.fromEntries([...all.keys()].sort().map((name) => [name, name]));
  const config = {
    main: 'start.cjs',
    output: 'blob',
    disableExperimentalSEAWarning: true,
    assets: names,
  };
  writeFileSync(join(folder, 'sea.json'), JSON.stringify(config));
  execFileSync(process.execPath, ['--experimental-sea-config', 'sea.json'], { cwd: folder, stdio: 'pipe' });
  return join(folder, 'blob');
}

/** @param {string} node @param {string} platform @param {string} blob @param {string} file */
function inject(node, platform, blob, file) {
  writeFileSync(file, readFileSync(node), { mode: 0o755 });
  // A child process, to hide postject's harmless warnings about sections.
  const postject = join(root, 'node_modules', 'postject', 'dist', 'cli.js');
  const options = ['--sentinel-fuse', fuse, '--macho-segment-name', 'NODE_SEA'];
  execFileSync(process.execPath, [postject, file, 'NODE_SEA_BLOB', blob, ...options], { stdio: 'pipe' });
  if (platform.startsWith('darwin') && process.platform === 'darwin')
    execFileSync('codesign', ['--force', '--sign', '-', file]);
}

/** Verifies the executable and returns a summary. @param {string} file @param {string} platform @param {Buffer} blob */
function check(file, platform, blob) {
  const bytes = readFileSync(file);
  if (platformOf(bytes) !== platform || !bytes.includes(`${fuse}:1`) || !bytes.includes(blob))
    throw new Error('The executable does not hold the bundle.');
  if (platform !== ownPlatform) {
    const signing = platform.startsWith('darwin') && process.platform !== 'darwin';
    return `It holds the bundle, but was not run here.${signing ? ' Sign it on a Mac: codesign --force --sign - FILE' : ''}`;
  }
  // The help loads the module of every command.
  execFileSync(file, ['--help'], { stdio: 'pipe' });
  return `It runs, as version ${execFileSync(file, ['--version'], { encoding: 'utf8' }).trim()}.`;
}
