// Bundles the explorer into one classic script for other sites, dist/explorer/explorer.js; see src/explorer/embed.tsx.

import { defaultClientConditions, defineConfig } from 'vite';

export default defineConfig({
  logLevel: 'warn',
  resolve: { conditions: ['corral-source', ...defaultClientConditions] },
  worker: { format: 'iife' },
  build: {
    outDir: 'dist/explorer',
    rolldownOptions: { checks: { bundlerTimings: false } },
    reportCompressedSize: false,
    lib: { entry: 'src/explorer/embed.tsx', name: 'CorralExplorer', formats: ['iife'], fileName: () => 'explorer.js' },
  },
});
