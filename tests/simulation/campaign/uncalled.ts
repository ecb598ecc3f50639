// Lists the functions of the core that a campaign has not called. It parses the build, because V8's own list omits the
// methods of some classes.

import { readFileSync, readdirSync } from 'node:fs';
import { SourceMap } from 'node:module';
import type { SourceMapPayload } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import ts from 'typescript';
import { root } from '../../harness/places.ts';
import type { Call } from './calls.ts';

const folders = ['zab', 'log', 'engine', 'hosting'];
const build = join(root, 'packages/core/dist');

/** One line for each function, except for those inside a listed one, and then their number by folder. */
export function listUncalled(calls: readonly Call[]): string {
  const rows = folders.map((folder) => filesIn(folder).flatMap((file) => uncalledIn(file, calls)));
  const counts = folders.map((folder, at) => `${rows[at].length} in ${folder}`);
  return [...rows.flat(), `functions never called: ${counts.join(', ')}`].join('\n');
}

const filesIn = (folder: string): string[] =>
  readdirSync(join(build, folder), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.js') && !/testing|\.test\./.test(name))
    .sort()
    .map((name) => join(folder, name));

function uncalledIn(file: string, calls: readonly Call[]): string[] {
  const path = join(build, file);
  const { href } = pathToFileURL(path);
  const own = calls.filter(({ url }) => url === href);
  const source = ts.createSourceFile(path, readFileSync(path, 'utf8'), ts.ScriptTarget.Latest, true);
  const map = new SourceMap(JSON.parse(readFileSync(`${path}.map`, 'utf8')) as SourceMapPayload);
  const rows: string[] = [];
  const visit = (node: ts.Node): void => {
    if (!ts.isFunctionLike(node) || isCalled(node, own)) return ts.forEachChild(node, visit);
    const { line, character } = source.getLineAndCharacterOfPosition(node.getStart());
    const entry = map.findEntry(line, character);
    const place = 'originalLine' in entry ? entry.originalLine + 1 : '?';
    rows.push(`${file.replace(/js$/, 'ts')}:${place} ${nameOf(node)}`);
  };
  visit(source);
  return rows;
}

/** For V8, a function begins after `export` or `static`. */
const isCalled = (node: ts.SignatureDeclaration, calls: readonly Call[]): boolean =>
  calls.some(({ start, end }) => end === node.end && start >= node.getStart() && start <= node.parameters.pos);

function nameOf(node: ts.SignatureDeclaration): string {
  if (ts.isConstructorDeclaration(node)) return 'constructor';
  return ts.getNameOfDeclaration(node)?.getText() ?? '(anonymous)';
}
