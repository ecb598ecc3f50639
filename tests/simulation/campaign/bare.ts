// Loads packages in a context with only browser globals. bare.test.ts starts it with --experimental-vm-modules. Prints
// the value of the given expression, with the package bound to `entry`.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SourceTextModule, createContext } from 'node:vm';
import { root } from '../../harness/places.ts';

const packages = join(root, 'packages');
/** Globals that every browser has. */
const common =
  'TextEncoder TextDecoder AbortController AbortSignal URL crypto performance setTimeout clearTimeout queueMicrotask btoa';
const context = createContext(
  Object.fromEntries(common.split(' ').map((name) => [name, globalThis[name as keyof typeof globalThis]])),
);
const modules = new Map<string, SourceTextModule>();

function load(path: string): SourceTextModule {
  let module = modules.get(path);
  if (module === undefined) {
    module = new SourceTextModule(readFileSync(path, 'utf8'), { context, identifier: path });
    modules.set(path, module);
  }
  return module;
}

function resolve(specifier: string, from: string): string {
  if (specifier.startsWith('.')) return fileURLToPath(new URL(specifier, `file://${from}`));
  const [, name, part = 'index'] = /^@corral\/([a-z]+)(?:\/([a-z]+))?$/.exec(specifier) ?? [];
  if (name === undefined) throw new Error(`${from} needs ${specifier}, which no browser has`);
  return join(packages, name, 'dist', `${part}.js`);
}

const [, , entryName, expression] = process.argv;
const program = new SourceTextModule(
  `import * as entry from '${entryName}';\nexport const result = JSON.stringify(${expression});`,
  { context, identifier: '/program' },
);
await program.link((specifier, { identifier }) => load(resolve(specifier, identifier)));
await program.evaluate();
console.log((program.namespace as { result: string }).result);
