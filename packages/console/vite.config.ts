// Bundles the console into dist/ui. Addresses are relative, so they work behind a proxy with a prefix.
// Nothing is inlined, because the server's content security policy allows only files of its own origin.

import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, gzipSync } from 'node:zlib';
import { defaultClientConditions, defineConfig } from 'vite';
import type { Plugin } from 'vite';
import { workerPlugins } from './vite.worker.ts';

/** `memLevel` sets the size of deflate's blocks. Small ones suit a mix of code and Chinese, and large ones suit code. */
function smallestGzip(content: Buffer): Buffer {
  const tries = [5, 6, 7, 8].map((memLevel) => gzipSync(content, { level: 9, memLevel }));
  return tries.toSorted((a, b) => a.length - b.length)[0];
}

/** Writes .br and .gz copies of each asset, so that the server never compresses while it serves clients. */
const precompress: Plugin = {
  name: 'precompress',
  writeBundle({ dir }) {
    for (const name of readdirSync(dir!, { recursive: true, encoding: 'utf8' })) {
      if (!/\.(js|css|html|svg)$/.test(name)) continue;
      const file = join(dir!, name);
      const content = readFileSync(file);
      writeFileSync(`${file}.br`, brotliCompressSync(content));
      writeFileSync(`${file}.gz`, smallestGzip(content));
    }
  },
};

/** On a busy machine the bundler would warn of its own slowness. */
const quiet = { checks: { bundlerTimings: false } };

/** Modules that share a file load in one round trip, and compress better. */
const groups = [
  { name: 'frame', tags: ['$initial' as const] },
  // The explorer needs this module, and must not load the overview for it.
  { name: 'size', test: /console\/src\/ui\/size/ },
  { name: 'overview', test: /console\/src\/(overview\/|strings\/(overview|alerts))/ },
  // Most pages have only a few kB, and share much with the others.
  { name: 'pages', test: /console\/src\/(?!(explorer|shell|help|settings)\/)\w+\/page/ },
  { name: 'tools', test: /console\/src\/(shell|help|settings)\/page/ },
];

export default defineConfig({
  base: './',
  logLevel: 'warn',
  resolve: {
    conditions: ['corral-source', ...defaultClientConditions],
    // The same functions, on the browser's own decoders.
    alias: { '@exodus/bytes/encoding-lite.js': '@exodus/bytes/encoding-browser.js' },
  },
  worker: { format: 'es', plugins: workerPlugins, rolldownOptions: quiet },
  // Calls of h() are shorter than those of the automatic runtime, which spell out `children`.
  oxc: { jsx: { runtime: 'classic', pragma: '_h', pragmaFrag: '_Fragment' } },
  plugins: [precompress],
  build: {
    outDir: 'dist/ui',
    rolldownOptions: {
      ...quiet,
      transform: { inject: { _h: ['preact', 'h'], _Fragment: ['preact', 'Fragment'] } },
      output: { codeSplitting: { groups } },
    },
    assetsInlineLimit: 0,
    modulePreload: { polyfill: false },
    reportCompressedSize: false,
    // The test of the size budgets follows the imports in the manifest.
    manifest: true,
    license: { fileName: 'licenses.txt' },
  },
});
