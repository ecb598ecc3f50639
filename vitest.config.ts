import { configDefaults, defineConfig } from 'vitest/config';

const all = [
  'packages/*/{src,test}/**/*.test.ts',
  'bench/src/**/*.test.ts',
  'docs/*.test.ts',
  'examples/**/*.test.ts',
  'e2e/**/*.test.ts',
  'tools/**/*.test.mjs',
];
/** These packages keep no state in their modules, so their tests share a process, and load and compile them only once. */
const pure = ['packages/{protocol,core,sim}/{src,test}/**/*.test.ts'];

// Tests run on the sources: the private "corral-source" condition of every package leads there.
export default defineConfig({
  resolve: { conditions: ['corral-source'] },
  ssr: { resolve: { conditions: ['corral-source'] } },
  test: {
    projects: [
      { extends: true, test: { name: 'pure', include: pure, isolate: false } },
      { extends: true, test: { name: 'node', include: all, exclude: [...configDefaults.exclude, ...pure] } },
    ],
    server: { deps: { inline: [/@corral\//] } },
    // A hang must end some time; how busy the machine is must not decide. No test sets a limit of its own.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    teardownTimeout: 600_000,
    // Many tests wait for processes and timers, so two workers leave two cores idle much of the time.
    maxWorkers: 3,
    // Slower tests get a line of their own in the report.
    slowTestThreshold: 10_000,
  },
});
