// Every command that a page names exists, and none of them can fetch an unrelated package: the names `corral` and `@corral/*`
// do not belong to this project in any public registry yet, and npx downloads every name that it does not find.

import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { commands } from '../../packages/cli/src/commands/index.ts';
import { root } from '../harness/places.ts';

const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const { scripts, devDependencies, optionalDependencies } = JSON.parse(read('package.json')) as Record<
  string,
  Record<string, string>
>;
const { published } = (await import(new URL('../../tools/release/packages.mjs', import.meta.url).href)) as {
  published: readonly { name: string; sharesClient?: boolean }[];
};

function pagesIn(directory: string): string[] {
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) return /^(\.(?!github)|(node_modules|dist|data)$)/.test(entry.name) ? [] : pagesIn(path);
    return path.endsWith('.md') ? [path] : [];
  });
}

/** The simple commands in the shell blocks and code marks of a page, as words. */
function commandsOf(page: string): string[][] {
  const block = /^ *```(\w*).*\n([^]*?)^ *```/gm;
  const blocks = [...page.matchAll(block)].filter(([, language]) => /^(sh|bash|console|)$/.test(language));
  const marks = [...page.replaceAll(block, '').matchAll(/`([^`]+)`/g)].map(([, code]) => code.replaceAll('\n', ' '));
  return [...blocks.map(([, , code]) => code.replaceAll('\\\n', ' ').replaceAll(/(^| )#.*/gm, '')), ...marks]
    .flatMap((code) => code.split(/[\n&|;()]/))
    .map((command) =>
      command
        .trim()
        .replace(/^(\$ |sudo |\w+=\S* )+/, '')
        .split(/\s+/),
    );
}

function problemOfInstall(words: readonly string[]): string | undefined {
  // The git URL of this repository, or the tarball that `$(npm pack URL)` makes of it.
  if (['URL', '--global URL', '--global "./$'].includes(words.join(' '))) return undefined;
  const names = words.filter(
    (word) => !word.startsWith('-') && !Object.hasOwn({ ...devDependencies, ...optionalDependencies }, word),
  );
  const rows = names.map((word) => published.find(({ name }) => word.endsWith(`dist/npm/corral-${name}-*.tgz`)));
  if (rows.includes(undefined)) return 'install a tarball of dist/npm, not a name';
  if (rows.some((row) => row?.sharesClient) && !rows.some((row) => row?.name === 'client'))
    return 'name the tarball of the client too, or npm asks the registry for it';
  return undefined;
}

function problemOf([program, verb = '', ...rest]: readonly string[]): string | undefined {
  if (verb === '') return undefined;
  if (program === 'corral')
    return /^[a-z][a-z-]*$/.test(verb) && verb !== 'help' && !commands.some(({ name }) => name === verb)
      ? 'corral has no such verb'
      : undefined;
  if (program === 'npx') return verb === '--no-install' || verb === 'URL' ? undefined : 'write npx --no-install';
  if (
    /^(yarn|pnpm)$/.test(program) &&
    verb === 'add' &&
    /^(--allow-build=corral@URL |corral@)?URL$/.test(rest.join(' '))
  )
    return undefined;
  if (/^(yarn|pnpm|pnpx|bunx?)$/.test(program)) return 'use npm, whose commands this test can judge';
  if (program !== 'npm') return undefined;
  if (/^(exec|x|create|init)$/.test(verb)) return 'write npx --no-install';
  if (/^(install|i|add)$/.test(verb)) return problemOfInstall(rest);
  const script = rest.find((word) => !word.startsWith('-'));
  return verb === 'run' && script !== undefined && !Object.hasOwn(scripts, script) ? 'no such script' : undefined;
}

const problemsOf = (page: string): string[] =>
  commandsOf(page).flatMap((words) => {
    const problem = problemOf(words.filter((word) => word !== '--allow-git=all'));
    return problem === undefined ? [] : [`${words.join(' ')}: ${problem}`];
  });

describe('the commands of the pages', () => {
  it('exist, and fetch no unrelated package', () => {
    const pages = pagesIn('');
    expect(pages).toContain(join('docs', 'guide', 'operate', 'install.md'));
    expect(pages.flatMap((page) => problemsOf(read(page)).map((problem) => `${page}: ${problem}`))).toEqual([]);
  });

  it.each([
    'npx @corral/cli dev',
    'npx -y zkCli',
    'npx tsc',
    'npx --allow-git=all corral',
    'npm exec corral',
    'cd app && sudo npm i -g corral',
    'npm install \\\n  @corral/client',
    'npm install ../corral/dist/npm/corral-recipes-*.tgz',
    'pnpm add @corral/client',
    'npm run -s nothing',
    'corral nothing',
  ])('do not include %j', (command) => {
    expect(problemsOf(`\`\`\`sh\n${command}\n\`\`\`\n`)).toHaveLength(1);
    expect(problemsOf(`Run \`${command.replace('\\', '')}\`.`)).toHaveLength(1);
  });
});
