// Finds the data of an embedded server from release f5b74321 or earlier. Those read a backslash in a setting as an
// escape, and resolved a relative path against the root directory.

import { existsSync, realpathSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { ConfigError, namesIn } from './load.ts';
import { PropertySyntaxError, parseProperties } from './properties.ts';

type Warn = (message: string) => void;

/** The settings to override, because only the path that an earlier release read has data. Throws if both have. */
export function earlierPaths(settings: Readonly<Record<string, unknown>>, warn: Warn): Record<string, string> {
  const paths: Record<string, string> = {};
  for (const key of ['dataDir', 'dataLogDir', 'dynamicConfigFile']) {
    const given = settings[key];
    const earlier = typeof given === 'string' && given !== '' ? earlierPath(key, given, warn) : undefined;
    if (earlier !== undefined) paths[key] = earlier;
  }
  return paths;
}

function earlierPath(key: string, given: string, warn: Warn): string | undefined {
  const hasData = (path: string): boolean =>
    key === 'dynamicConfigFile' ? existsSync(path) : namesIn(join(path, 'version-2')).length > 0;
  const [path, earlier] = [resolve(given), misread(given)];
  if (earlier === undefined || earlier === path || !hasData(earlier)) return undefined;
  const [shown, shownEarlier] = [JSON.stringify(path), JSON.stringify(earlier)];
  const subject = `${key}=${JSON.stringify(given)} means ${shown}, but earlier releases read it as ${shownEarlier}`;
  if (hasData(path)) {
    if (realpathSync(path) === realpathSync(earlier)) return undefined;
    throw new ConfigError([
      `${subject}. Both have data: move one away, or set ${key} to the absolute path that you need`,
    ]);
  }
  warn(`${subject}, which has data and is used; move the data, or set ${key} to the absolute path that you need`);
  return earlier;
}

function misread(path: string): string | undefined {
  try {
    return resolve('/', parseProperties(`path=${path}`)[0].value);
  } catch (error) {
    if (error instanceof PropertySyntaxError) return undefined;
    throw error;
  }
}
