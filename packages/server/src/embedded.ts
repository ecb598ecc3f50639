// Loads the settings of an in-process server from an object instead of a file. This is also the entry point
// `@corral/server/embedded`, so that tests need not load the whole server.

import { basename, resolve } from 'node:path';
import type { EnsembleOptions, ReplicaOptions } from '@corral/core';
import { trim } from '@corral/protocol';
import { hasClientTls, hasMemberTls } from './config/check-security.ts';
import { ConfigError, loadConfig, readTextFile } from './config/load.ts';
import type { LoadedConfig } from './config/load.ts';
import { meaningOf } from './config/names.ts';
import { rows } from './config/sources.ts';
import { ensembleOptions, replicaOptions } from './host/replica-options.ts';
import { clientAcceptor, loadClientKey, loadClientUsers } from './security/users.ts';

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

/** Builds the options of an in-memory server, which has no sockets or files and is driven by another program. */
export function coreOptions(
  settings: FlatSettings,
  { sid, startedAt }: { readonly sid: number; readonly startedAt: number },
): { readonly replica: ReplicaOptions; readonly ensemble: EnsembleOptions | undefined } {
  const all = { dataDir: '/data', clientPort: 2181, ...settings };
  const { config, ensemble } = loadSettings(all, (path) => (basename(path) === 'myid' ? String(sid) : undefined));
  if (hasClientTls(config) || hasMemberTls(config) || config.quorumSasl || config.auditEnabled)
    throw new ConfigError([
      'settings of TLS, of SASL between members and of the audit log need a server with sockets and files',
    ]);
  if (loadClientKey(config) !== undefined)
    throw new ConfigError(['the JAAS file configures Kerberos, which an in-memory server does not support']);
  const users = loadClientUsers(config);
  const acceptSasl = clientAcceptor(config, () => users);
  return {
    replica: replicaOptions(config, startedAt, ensemble !== undefined, acceptSasl),
    ensemble: ensemble && ensembleOptions(config, ensemble),
  };
}
