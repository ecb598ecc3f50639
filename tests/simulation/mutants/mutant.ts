// A mutant: a temporary copy of the compiled simulator, with a known defect from a patch in packages/sim/mutants.

import { execFileSync } from 'node:child_process';
import { cpSync, linkSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import ts from 'typescript';
import { messageOf } from '../../harness/errors.ts';
import { program, root } from '../../harness/places.ts';

const patches = join(root, 'packages/sim/mutants');
const packages = ['protocol', 'core', 'sim'];
const compilerOptions = {
  target: ts.ScriptTarget.ES2023,
  module: ts.ModuleKind.ESNext,
  verbatimModuleSyntax: true,
  rewriteRelativeImportExtensions: true,
};

/** Names of all mutants, as their files are called. */
export const mutantNames = (): string[] =>
  readdirSync(patches)
    .filter((file) => file.endsWith('.patch'))
    .map((file) => file.slice(0, -'.patch'.length))
    .sort();

/** The header of a patch. */
export interface Mutant {
  readonly name: string;
  /** Part of the protocol. */
  readonly area: string;
  /** The defect. */
  readonly meaning: string;
  readonly seenIn: string;
  /** A random run that finds it. NaN until `npm run sim:mutants` has recorded one. */
  readonly seed: number;
  /** Number and name of the rule that this run breaks. */
  readonly rule: string;
  /** The rule that the recorded seed must break; empty if any rule will do. */
  readonly mustBreak: string;
  /** The scenario about this defect, if there is one, and a part of the message with which it fails. */
  readonly scenario: string;
  readonly scenarioFailure: string;
  readonly files: readonly string[];
}

export const patchOf = (name: string): string => join(patches, `${name}.patch`);

export function describeMutant(name: string): Mutant {
  const text = readFileSync(patchOf(name), 'utf8');
  const field = (label: string): string => new RegExp(`^${label}: (.*)`, 'm').exec(text)?.[1] ?? '';
  const [area, meaning] = text.split(/: (.*)/);
  return {
    name,
    area,
    meaning,
    seenIn: field('Seen in'),
    seed: parseInt(field('Seed')),
    rule: field('Rule'),
    mustBreak: field('Must break'),
    scenario: field('Scenario'),
    scenarioFailure: field('Scenario fails with'),
    files: filesOf(text),
  };
}

/** Number and name of the rule in `invariant 9 (commit rule): ...`. */
export const ruleOf = (message: string): string =>
  /^invariant (\d+) \(([^)]+)\)/.exec(message)?.slice(1).join(' ') ?? message.split('\n')[0];

const filesOf = (text: string) => [...text.matchAll(/^--- a\/(\S+)/gm)].map(([, file]) => file);

/** Makes mutants from the current build. */
export class MutantLab {
  // On the file system of the build, because unchanged files are hard links.
  readonly #directory = mkdtempSync(join(root, 'dist', 'mutants-'));

  /**
   * Makes a mutant and returns the module with which its workers begin.
   *
   * @throws Error when the patch does not apply to the sources any more.
   */
  make(...names: readonly string[]): string {
    const name = names.join('+');
    const directory = join(this.#directory, name);
    const sources = join(directory, 'sources');
    const files = names.flatMap((one) => describeMutant(one).files);
    for (const file of files) cpSync(join(root, file), join(sources, file));
    try {
      // Inside a repository, git would take the paths of the patch as relative to its root.
      const env = { ...process.env, GIT_CEILING_DIRECTORIES: directory };
      for (const one of names) execFileSync('git', ['apply', patchOf(one)], { cwd: sources, env, stdio: 'pipe' });
    } catch (error) {
      throw new Error(`${name}.patch does not apply to the sources: ${messageOf(error)}`, { cause: error });
    }
    return this.#build(
      directory,
      files.map((file) => [file, readFileSync(join(sources, file), 'utf8')]),
    );
  }

  /** Builds a mutant in which `file` has the content `text`. Replaces a mutant of the same name. */
  makeWith(name: string, file: string, text: string): string {
    return this.#build(join(this.#directory, name), [[file, text]]);
  }

  #build(directory: string, changed: readonly (readonly [file: string, text: string])[]): string {
    rmSync(directory, { recursive: true, force: true });
    for (const name of packages) {
      const dist = join(root, 'packages', name, 'dist');
      for (const file of readdirSync(dist, { recursive: true, encoding: 'utf8' })) {
        if (!file.endsWith('.js')) continue;
        mkdirSync(dirname(this.#target(directory, name, file)), { recursive: true });
        linkSync(join(dist, file), this.#target(directory, name, file));
      }
      writeFileSync(this.#target(directory, name, 'package.json'), '{ "type": "module", "exports": "./index.js" }');
    }
    cpSync(program('tests/simulation/campaign/worker.ts'), join(directory, 'worker.mjs'));
    for (const [file, text] of changed) {
      const [, packageName, , ...path] = file.split('/');
      compile(text, this.#target(directory, packageName, join(...path)));
    }
    return join(directory, 'worker.mjs');
  }

  /** Removes all mutants. */
  close(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #target(directory: string, packageName: string, file: string): string {
    return join(directory, 'node_modules/@corral', packageName, file.replace(/\.ts$/, '.js'));
  }
}

/**
 * The module `@corral/sim` with these patches applied.
 * @public `corral sim --defect` imports it by path.
 */
export async function loadMutant(names: readonly string[]): Promise<unknown> {
  const lab = new MutantLab();
  try {
    return await import(new URL('node_modules/@corral/sim/index.js', pathToFileURL(lab.make(...names))).href);
  } finally {
    lab.close();
  }
}

function compile(source: string, target: string): void {
  // A write through the hard link would change the real build.
  rmSync(target);
  writeFileSync(target, ts.transpileModule(source, { compilerOptions }).outputText);
}
