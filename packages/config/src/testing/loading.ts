// Loads configurations from in-memory files.

import { resolve } from 'node:path';
import { ConfigError, loadConfig } from '../load.ts';
import type { LoadedConfig } from '../load.ts';

type Files = Readonly<Record<string, string>>;

export const load = (argv: readonly string[], files: Files = {}, env: Record<string, string> = {}): LoadedConfig =>
  loadConfig({
    argv,
    env,
    cwd: '/srv',
    readFile: (path) => Object.entries(files).find(([name]) => resolve(name) === resolve(path))?.[1],
  });

export const minimal = 'dataDir=/data\nclientPort=2181\n';
export const loadFile = (lines: string, files: Files = {}): LoadedConfig =>
  load(['zoo.cfg'], { '/srv/zoo.cfg': minimal + lines, ...files });

export function problemsOf(run: () => unknown): readonly string[] {
  try {
    run();
  } catch (error) {
    if (error instanceof ConfigError) return error.problems;
    throw error;
  }
  return [];
}
