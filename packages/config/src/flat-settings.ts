// Loads the settings of an in-process server from an object instead of a file.

import { resolve } from 'node:path';
import { trim } from '@corral/protocol';
import { loadConfig, readTextFile } from './load.ts';
import type { LoadedConfig } from './load.ts';
import { meaningOf } from './names.ts';
import { rows } from './sources.ts';

/** Keys of zoo.cfg, and unprefixed system properties such as jute.maxbuffer. */
export type FlatSettings = Readonly<Record<string, string | number | boolean>>;

const plainProperties = new Set(rows.filter(([, row]) => row.from === 'plain').map(([, row]) => row.key));

/** Loads a configuration from key-value pairs, or throws ConfigError. `readFile` supplies the myid file. */
export function loadSettings(settings: FlatSettings, readFile = readTextFile): LoadedConfig {
  const entries = Object.entries(settings).map(([key, value]) => entryOf(key.trim(), String(value)));
  const fileEntries = entries
    .filter(({ key }) => !plainProperties.has(key))
    .map((entry, at) => ({ ...entry, line: at + 1 }));
  const properties = entries.filter(({ key }) => plainProperties.has(key)).map(({ key, value }) => `-D${key}=${value}`);
  // A virtual configuration file. A reconfiguration writes its dynamic files next to this path.
  const configFile = resolve(entries.findLast(({ key }) => key === 'dataDir')?.value ?? '', 'embedded.cfg');
  return loadConfig({ argv: [configFile, ...properties], fileEntries, env: {}, cwd: '.', readFile });
}

/** Blanks around a value count only in paths and secrets. A final line end, as read from a file, never counts. */
function entryOf(key: string, value: string): { readonly key: string; readonly value: string } {
  const meaning = meaningOf({ naming: 'cfg', key, value, where: key });
  const isExact = meaning.kind === 'row' && (meaning.row.kind.secret || meaning.row.kind.name === 'path');
  return { key, value: isExact ? value.replace(/\r?\n$/, '') : trim(value) };
}
