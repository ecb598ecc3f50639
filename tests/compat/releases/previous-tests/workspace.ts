// Takes a release from git, and replaces its product with this build. Its tests and their helpers stay.

import { existsSync, readFileSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { asset, root } from '../../../harness/places.ts';
import { run } from '../../../harness/process.ts';
import { records } from '../gate.ts';
import { patches } from './patches.ts';
import { prune } from './prune.ts';
import type { Pruned } from './prune.ts';

/** The libraries, the CLI, the HTTP API and configuration files. */
const areas = [
  /^packages\/(client|recipes|testing|cli|server\/src\/(config|http))\//,
  /^tests\/integration\/(client|recipes|testing|tracing|cli|server\/(api|admin|settings|embedded))\b/,
];

/** Tests speak to the product with these, so they stay as the release had them: its wire records and its API's schemas. */
export const keptPackages = ['protocol', 'api'];
/** The client's fake server reads requests with it. */
const keptModule = 'packages/client/src/transport/frames.ts';
/** Private one-liners for which a helper would otherwise be left out, here the fault matrix of the recipes. */
const standIns = new Map([['toError', '(error) => (error instanceof Error ? error : new Error(String(error)))']]);

const packageOf = (path: string): string => path.split('/')[1];

const isProduct = (file: string): boolean =>
  /^packages\/\w+\/src\/(?!(.*\/)?testing\/).*(?<!\.test)\.ts$/.test(file) &&
  !keptPackages.includes(packageOf(file)) &&
  file !== keptModule;

export class Workspace {
  readonly #dir: string;
  readonly #release: string;
  /** The published names of the release, from its record. */
  readonly #exports: { entry: string; name: string }[];
  readonly #pruned = new Map<string, Pruned | undefined>();

  constructor(dir: string, release: string) {
    this.#dir = dir;
    this.#release = release;
    const surface = readFileSync(join(records, release, 'surface.txt'), 'utf8');
    this.#exports = [...surface.matchAll(/^export (\S+) (\w+):/gm)].map(([, entry, name]) => ({ entry, name }));
  }

  /** Returns the test files that have a test of public interfaces, among those that `isWanted` accepts. */
  async prepare(isWanted: (file: string) => boolean): Promise<string[]> {
    await this.#extract();
    const files = readdirSync(this.#dir, { recursive: true, encoding: 'utf8' });
    for (const file of files.filter(isProduct)) this.#forward(file);
    for (const [file, patch] of Object.entries(patches)) {
      const path = join(this.#dir, file);
      writeFileSync(path, patch(readFileSync(path, 'utf8')));
    }
    this.#linkBuild();
    return files
      .filter((file) => /(?<!\.full)\.test\.ts$/.test(file) && areas.some((area) => area.test(file)))
      .filter((file) => isWanted(file) && this.#prune(file)?.hasTests);
  }

  async #extract(): Promise<void> {
    const archive = join(this.#dir, 'source.tar');
    const paths = ['packages', 'tests', 'docs', 'tsconfig*.json'];
    await run('git', ['archive', '-o', archive, this.#release, ...paths], { cwd: root }).catch((cause: unknown) => {
      throw new Error(`git cannot read release ${this.#release}; a shallow clone needs git fetch --unshallow`, {
        cause,
      });
    });
    await run('tar', ['-xf', archive, '-C', this.#dir, '--exclude=packages/cli/bin']);
  }

  #linkBuild(): void {
    const builds = readdirSync(join(this.#dir, 'packages')).map((name) => `packages/${name}/dist`);
    for (const path of [...builds, 'packages/cli/bin', 'node_modules', 'package.json', 'tools', 'deploy', '.interop'])
      if (existsSync(asset(path))) symlinkSync(asset(path), join(this.#dir, path));
  }

  /** The entry point that publishes a name of the package which `path` is in. The main one comes first. */
  #entryOf(path: string, name: string): string | undefined {
    return this.#exports.find((one) => one.name === name && packageOf(one.entry) === packageOf(path))?.entry;
  }

  /** Tests import public names from inner modules too. Each such module now takes them from this build. */
  #forward(file: string): void {
    const path = join(this.#dir, file);
    const text = readFileSync(path, 'utf8');
    const words = new Set(text.match(/\w+/g));
    const names = this.#exports
      .filter(({ entry, name }) =>
        text.includes('export *') ? entry === `@corral/${packageOf(file)}` : words.has(name),
      )
      .filter(({ entry, name }) => this.#entryOf(file, name) === entry);
    const lines = names.map(({ entry, name }) => `export { ${name} } from '${entry}';`);
    for (const [name, code] of standIns) if (words.has(name)) lines.push(`export const ${name} = ${code};`);
    writeFileSync(path, lines.join('\n'));
  }

  /** Undefined within a cycle of imports. */
  #prune(file: string): Pruned | undefined {
    if (this.#pruned.has(file)) return this.#pruned.get(file);
    this.#pruned.set(file, undefined);
    const path = join(this.#dir, file);
    const pruned = prune(readFileSync(path, 'utf8'), (module, name) => this.#isPrivate(file, module, name));
    writeFileSync(path, pruned.text);
    this.#pruned.set(file, pruned);
    return pruned;
  }

  #isPrivate(importer: string, module: string, name: string): boolean {
    if (module.startsWith('@corral/'))
      return !keptPackages.includes(packageOf(module)) && !this.#exports.some(({ entry }) => entry === module);
    if (!module.startsWith('.') || standIns.has(name)) return false;
    const file = join(dirname(importer), module);
    // Anything else may be behind a link into this checkout, which must not be rewritten.
    if (!/^(tests|packages\/\w+\/(src|test))\//.test(file)) return true;
    if (isProduct(file)) return name === '*' ? !file.endsWith('/src/index.ts') : !this.#entryOf(file, name);
    const removed = this.#prune(file)?.removed ?? new Set();
    return name === '*' ? removed.size > 0 : removed.has(name);
  }
}
