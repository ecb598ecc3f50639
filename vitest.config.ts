import { availableParallelism } from 'node:os';
import { configDefaults, defineConfig } from 'vitest/config';
import { BaseSequencer } from 'vitest/node';
import type { TestSpecification } from 'vitest/node';
import { isFull } from './tests/harness/tier.ts';
import { laneOf, parts, prefixes } from './tests/tiers.mjs';
import { compiledPackages } from './tools/test/compiled.mjs';

// `npm test` has built the packages. Without a build, the private "corral-source" condition leads to their sources.
const isBuilt = process.env.TEST_BUILT === '1';
const resolve = isBuilt ? {} : { conditions: ['corral-source'] };

const cores = availableParallelism();
/**
 * Files at a time in each lane. One vitest process runs the lanes in this order; `.ci/run` lets some overlap. At full size,
 * `computes` lasts long enough to fill every gap, so a fourth file that waits would only slow the servers of the others.
 */
const workers = { quick: Math.min(4, cores), waits: isFull ? 3 : 4, computes: cores, guest: cores, alone: 1 };

const globOf = (prefix: string): string => `${prefix}${prefix.endsWith('/') ? '**/*.' : '{,*.}'}test.{ts,mjs}`;

const projects = Object.entries(parts).flatMap(([name, { paths, shared, mocked = [] }]) => {
  if (paths === undefined) return [];
  const include = paths.map(globOf);
  const exclude = prefixes
    .filter(({ prefix, part }) => part !== name && paths.some((own) => prefix.startsWith(own)))
    .map(({ prefix }) => globOf(prefix));
  const lane = laneOf(name);
  const order = { maxWorkers: workers[lane], sequence: { groupOrder: 1 + Object.keys(workers).indexOf(lane) } };
  const plugins = isBuilt ? [compiledPackages(mocked)] : [];
  return [{ extends: true as const, plugins, test: { name, include, exclude, isolate: !shared, ...order } }];
});

class InTableOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ project }: TestSpecification): number => Object.keys(parts).indexOf(project.name);
    return (await super.sort(files)).sort((a, b) => rank(a) - rank(b));
  }
}

// A hang must end some time, but a busy machine must not fail a test. No test sets a timeout of its own.
const timeoutMs = isFull ? 2_400_000 : 600_000;

export default defineConfig({
  resolve,
  ssr: { resolve },
  test: {
    projects,
    sequence: { sequencer: InTableOrder },
    // Under `.ci/run`, a forgotten `only` would skip the other tests of its file.
    allowOnly: !process.env.TEST_RESULTS && !process.env.CI,
    setupFiles: ['tests/harness/setup.ts'],
    coverage: {
      include: ['packages/*/src/**/*.ts'],
      exclude: ['packages/*/src/**/testing/**'],
      reporter: ['text-summary', 'html', 'lcovonly'],
    },
    exclude: [...configDefaults.exclude, '**/{dist,test-data}/**', ...(isFull ? [] : ['**/*.full.test.ts'])],
    server: { deps: isBuilt ? { external: [/\/packages\/[\w-]+\/dist\//] } : { inline: [/@corral\//] } },
    testTimeout: timeoutMs,
    hookTimeout: timeoutMs,
    slowTestThreshold: 10_000,
  },
});
