// Bundles the command from its sources, with every library, as chunks of CommonJS.

import { isBuiltin } from 'node:module';
import { rolldown } from 'rolldown';
import { buildIdOf, withBuildId } from '../release/build-id.mjs';

/** The bundler follows `require` only where it is not a variable of the module. @type {import('rolldown').Plugin} */
const followRequire = {
  name: 'follow-require',
  transform: {
    filter: { id: /packages[\\/][^\\/]+[\\/]src[\\/]/, code: 'createRequire(' },
    handler: (code) => code.replace('const require = createRequire(import.meta.url);', ''),
  },
};

/** @param {string} root @returns {import('rolldown').Plugin} */
const buildId = (root) => ({
  name: 'build-id',
  transform: { filter: { id: /[\\/]version\.ts$/ }, handler: (code) => withBuildId(code, buildIdOf(root)) },
});

/**
 * @param {string} root
 * @param {Record<string, string>} input
 * @param {{ codeSplitting: boolean }} output
 */
async function chunksOf(root, input, output) {
  const build = await rolldown({
    cwd: root,
    input,
    platform: 'node',
    resolve: { conditionNames: ['corral-source', 'node', 'default'] },
    transform: { target: 'node26' },
    plugins: [followRequire, buildId(root)],
    checks: { bundlerTimings: false, ineffectiveChunkOptimization: false },
    onLog(level, warning) {
      if (level !== 'warn') return;
      // An unresolved import would otherwise fail only at run time.
      throw new Error(`the bundle would be incomplete: ${warning.message}`);
    },
  });
  const made = await build.generate({
    ...output,
    format: 'cjs',
    strict: true,
    dynamicImportInCjs: false,
    comments: false,
  });
  await build.close();
  return made.output.filter((part) => part.type === 'chunk');
}

/** Returns the code by chunk name, and the input files. Throws if a library stays external. @param {string} root */
export async function bundle(root) {
  const chunks = [
    ...(await chunksOf(root, { main: 'packages/cli/src/main.ts' }, { codeSplitting: true })),
    ...(await chunksOf(root, { worker: 'packages/member/src/threads/worker.ts' }, { codeSplitting: false })),
  ];
  const code = new Map(chunks.map((chunk) => [chunk.fileName, chunk.code]));
  const imports = chunks.flatMap((chunk) => [...chunk.imports, ...chunk.dynamicImports]);
  const outside = imports.filter((id) => !code.has(id) && !isBuiltin(id));
  if (outside.length > 0) throw new Error(`the bundle lacks ${[...new Set(outside)].join(', ')}`);
  return { code, files: chunks.flatMap((chunk) => chunk.moduleIds) };
}
