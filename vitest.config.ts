import { availableParallelism } from 'node:os';
import { configDefaults, defineConfig } from 'vitest/config';
import { BaseSequencer } from 'vitest/node';
import type { TestSpecification } from 'vitest/node';
import { isFull } from './tests/harness/tier.ts';
import { parts, prefixes } from './tests/tiers.mjs';
import { compiledPackages } from './tools/test/compiled.mjs';

// `npm test` has built the packages. Without a build, the private "corral-source" condition leads to their sources.
const isBuilt = process.env.TEST_BUILT === '1';
const resolve = isBuilt ? {} : { conditions: ['corral-source'] };

/** These run one after the other. Unit tests hardly wait, but tests with processes would leave cores idle. */
const groups = {
  quick: { maxWorkers: Math.min(4, availableParallelism()), sequence: { groupOrder: 1 } },
  processes: { maxWorkers: isFull ? 3 : 4, sequence: { groupOrder: 2 } },
  alone: { maxWorkers: 1, sequence: { groupOrder: 3 } },
};

const globOf = (prefix: string): string => `${prefix}${prefix.endsWith('/') ? '**/*.' : '{,*.}'}test.{ts,mjs}`;

const projects = Object.entries(parts).flatMap(([name, { tier, paths, shared, alone, mocked = [] }]) => {
  if (paths === undefined) return [];
  const include = paths.map(globOf);
  const exclude = prefixes
    .filter(({ prefix, part }) => part !== name && paths.some((own) => prefix.startsWith(own)))
    .map(({ prefix }) => globOf(prefix));
  const order = alone ? groups.alone : tier === 'quick' ? groups.quick : groups.processes;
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
    setupFiles: ['tests/harness/setup.ts'],
    coverage: {
      include: ['packages/*/src/**/*.ts'],
      exclude: ['packages/*/src/**/testing/**'],
      reporter: ['text-summary', 'html', 'lcovonly'],
    },
    exclude: [...configDefaults.exclude, '**/{dist,test-data}/**', ...(isFull ? [] : ['**/*.full.test.ts'])],
    server: { deps: isBuilt ? { external: [/\/packages\/\w+\/dist\//] } : { inline: [/@corral\//] } },
    testTimeout: timeoutMs,
    hookTimeout: timeoutMs,
    slowTestThreshold: 10_000,
  },
});
