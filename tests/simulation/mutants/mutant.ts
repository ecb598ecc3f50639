// A mutant: a temporary copy of a compiled program, by default the simulator, with a known defect from a patch.

import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'rolldown';
import type { Plugin } from 'rolldown';
import ts from 'typescript';
import { messageOf } from '../../harness/errors.ts';
import { program, root } from '../../harness/places.ts';

const simulatorPatches = join(root, 'packages/sim/mutants');
const compilerOptions = {
  target: ts.ScriptTarget.ES2023,
  module: ts.ModuleKind.ESNext,
  verbatimModuleSyntax: true,
  rewriteRelativeImportExtensions: true,
};

/** Names of all mutants, as their files are called. */
export const mutantNames = (patches = simulatorPatches): string[] =>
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

export const patchOf = (name: string, patches = simulatorPatches): string => join(patches, `${name}.patch`);

export const describeMutant = (name: string): Mutant => describePatch(patchOf(name));

export function describePatch(file: string): Mutant {
  const text = readFileSync(file, 'utf8');
  const field = (label: string): string => new RegExp(`^${label}: (.*)`, 'm').exec(text)?.[1] ?? '';
  const [area, meaning] = text.split(/: (.*)/);
  return {
    name: basename(file, '.patch'),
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

type Change = readonly [file: string, text: string];

/** Makes mutants from the current build. Each is one file, because loading its modules would take longer than a run. */
export class MutantLab {
  readonly #directory = mkdtempSync(join(tmpdir(), 'corral-mutants-'));
  readonly #entry: string;
  readonly #patches: string;
  readonly #plugins: readonly Plugin[];

  constructor(
    entry = program('tests/simulation/campaign/worker.ts'),
    patches = simulatorPatches,
    plugins: readonly Plugin[] = [],
  ) {
    this.#plugins = plugins;
    this.#entry = entry;
    this.#patches = patches;
  }

  /**
   * Makes a mutant and returns its file.
   *
   * @throws Error when the patch does not apply to the sources any more.
   */
  async make(...names: readonly string[]): Promise<string> {
    const name = names.join('+');
    const directory = join(this.#directory, name);
    const sources = join(directory, 'sources');
    const patches = names.map((one) => patchOf(one, this.#patches));
    const files = patches.flatMap((patch) => describePatch(patch).files);
    for (const file of files) cpSync(join(root, file), join(sources, file));
    try {
      // Inside a repository, git would take the paths of the patch as relative to its root.
      const env = { ...process.env, GIT_CEILING_DIRECTORIES: directory };
      for (const patch of patches) execFileSync('git', ['apply', patch], { cwd: sources, env, stdio: 'pipe' });
    } catch (error) {
      throw new Error(`${name}.patch does not apply to the sources: ${messageOf(error)}`, { cause: error });
    }
    return this.#build(
      directory,
      files.map((file) => [file, readFileSync(join(sources, file), 'utf8')]),
    );
  }

  /** Builds a mutant in which `file` has the content `text`. Replaces a mutant of the same name. */
  makeWith(name: string, file: string, text: string): Promise<string> {
    return this.#build(join(this.#directory, name), [[file, text]]);
  }

  async #build(directory: string, changes: readonly Change[]): Promise<string> {
    const compiled = new Map(
      changes.map(([source, text]) => [
        compiledFileOf(source),
        ts.transpileModule(text, { compilerOptions }).outputText,
      ]),
    );
    const file = join(directory, 'mutant.mjs');
    await build({
      input: this.#entry,
      platform: 'node',
      tsconfig: false,
      treeshake: false,
      // The server's logger would load these, but a mutant never opens one.
      external: ['pino', 'pino-pretty'],
      checks: { bundlerTimings: false },
      plugins: [
        {
          name: 'mutant',
          load: {
            filter: { id: [...compiled.keys()].map((id) => `**/${basename(id)}`) },
            handler: (id) => compiled.get(id),
          },
        },
        ...this.#plugins,
      ],
      output: { file, comments: false },
    });
    return file;
  }

  /** Removes all mutants. */
  close(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }
}

const compiledFileOf = (source: string): string => join(root, source.replace('/src/', '/dist/').replace(/ts$/, 'js'));

/**
 * The module `@corral/sim` with these patches applied.
 * @public `corral sim --defect` imports it by path.
 */
export async function loadMutant(names: readonly string[]): Promise<unknown> {
  const lab = new MutantLab(compiledFileOf('packages/sim/src/index.ts'));
  try {
    return await import(pathToFileURL(await lab.make(...names)).href);
  } finally {
    lab.close();
  }
}
