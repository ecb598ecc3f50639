// The files on which the result of a part depends: all of the repository, except docs and the tests of other parts.

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { partOf, parts } from '../../tests/tiers.mjs';

const doc = /^(docs|changes|bench\/results)\/|\.md$/;
const test = /\.test\.(ts|mjs)$/;
/** Code and data of tests, apart from the harness. */
const support =
  /^(tests\/(?!harness\/).*\/|bench\/|packages\/[\w-]+\/(test\/|mutants\/|corpus\.json|src\/(.*\/)?testing\/))|\.transcript$/;
/** An import, or the path of a child program or an asset. */
const reference = /(?<=['`])(\.\.?|tests|bench|packages)\/[\w./-]+/g;
/** An environment variable that sizes or selects tests. */
const variable = /(?<=sized\('|\benv\.)(?!PATH\b)[A-Z_]+/g;

/** The content of each file that git tracks or would add. Empty outside a repository. */
export function readCheckout() {
  let list = '';
  try {
    list = execFileSync('git', ['ls-files', '-zco', '--exclude-standard'], { encoding: 'utf8', stdio: 'pipe' });
  } catch {
    // Only --resume needs git.
  }
  const paths = list.split('\0').filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());
  return new Map(paths.sort().map((path) => [path, readFileSync(path, 'latin1')]));
}

/** @param {string} part @param {ReadonlyMap<string, string>} files */
export function inputsOf(part, files) {
  const all = [...files.keys()];
  /** @param {string} path */
  const isRead = (path) => parts[part].reads?.some((prefix) => path.startsWith(prefix)) ?? false;
  const used = new Set(all.filter((path) => test.test(path) && (partOf(path) === part || isRead(path))));
  // The loop also visits what it adds.
  for (const path of used)
    for (const [name] of files.get(path)?.matchAll(reference) ?? [])
      used.add(posix.join(name.startsWith('.') ? posix.dirname(path) : '', name));
  // The name of a data file may be computed, so all of them count below the directory of a used file.
  const dirs = [...used]
    .map((path) => posix.join(files.has(path) ? posix.dirname(path) : path, '/'))
    .filter((dir) => support.test(dir) || dir.endsWith('/scenarios/'));
  return all.filter((path) => {
    if (isRead(path)) return true;
    if (doc.test(path) || path === 'tests/tiers.mjs') return false;
    if (test.test(path) || (support.test(path) && path.endsWith('.ts'))) return used.has(path);
    return !support.test(path) || used.has(path) || dirs.some((dir) => path.startsWith(dir));
  });
}

/** Includes the part's row and its variables. @param {string} part @param {ReadonlyMap<string, string>} files */
export function hashOfInputs(part, files) {
  const hash = createHash('sha1').update(JSON.stringify(parts[part]));
  for (const path of inputsOf(part, files)) {
    const text = files.get(path) ?? '';
    const values = path.startsWith('tests/') ? text.match(variable)?.map((name) => process.env[name]) : [];
    hash.update([path, text, values, ''].join('\0'), 'latin1');
  }
  return hash.digest('hex');
}
