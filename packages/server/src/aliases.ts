// Compatibility exports for programs written against earlier Corral releases. The server uses none of them.

import { basename } from 'node:path';
import { loadConfig as loadCurrent } from './config/load.ts';
import type { Config as CurrentConfig, LoadedConfig as CurrentLoadedConfig } from './config/load.ts';
import type { SettingName } from './config/settings.ts';
import { dataDirHolder } from './storage/data-lock.ts';
import { Purger as CurrentPurger } from './storage/purge.ts';

const renamedSettings = {
  cnxTimeoutSeconds: 'cnxTimeoutMs',
  sslQuorumReloadCertFiles: 'quorumCertReload',
  sessionRequireClientSaslAuth: 'requiresSasl',
  quorumAuthEnableSasl: 'quorumSasl',
  quorumAuthServerRequireSasl: 'quorumSaslRequired',
  quorumAuthLearnerRequireSasl: 'quorumSaslDials',
  connectionThrottleTokens: 'connectionTokens',
  connectionThrottleFillTime: 'connectionFillMs',
  connectionThrottleFillCount: 'connectionFillCount',
  connectionThrottleFreezeTime: 'connectionFreezeMs',
  connectionThrottleDropIncrease: 'connectionDropIncrease',
  connectionThrottleDropDecrease: 'connectionDropDecrease',
  connectionThrottleDecreaseRatio: 'connectionDecreaseRatio',
  connectionThrottleWeightEnabled: 'connectionWeighted',
  connectionThrottleGlobalWeight: 'connectionGlobalWeight',
  connectionThrottleRenewWeight: 'connectionRenewWeight',
  connectionThrottleLocalWeight: 'connectionLocalWeight',
} as const satisfies Record<string, SettingName>;

type Renamed<T extends Record<SettingName, unknown>> = {
  readonly [Old in keyof typeof renamedSettings]: T[(typeof renamedSettings)[Old]];
};

export type Config = CurrentConfig & Renamed<CurrentConfig>;

export interface LoadedConfig extends CurrentLoadedConfig {
  readonly config: Config;
  readonly sources: Readonly<Record<SettingName | keyof typeof renamedSettings, string>>;
}

const renamed = <T extends Record<SettingName, unknown>>(values: T): Renamed<T> =>
  Object.fromEntries(Object.entries(renamedSettings).map(([old, name]) => [old, values[name]])) as Renamed<T>;

/** Reads the configuration; throws ConfigError when it cannot be used. */
export function loadConfig(input: Parameters<typeof loadCurrent>[0]): LoadedConfig {
  const { config, sources, ...rest } = loadCurrent(input);
  return {
    ...rest,
    config: Object.freeze({ ...config, ...renamed(config), cnxTimeoutSeconds: config.cnxTimeoutMs / 1000 }),
    sources: { ...sources, ...renamed(sources) },
  };
}

/** True if a server holds the directory's lock; undefined if locking is unsupported. See also `dataDirHolder`. */
export async function dataDirInUse(dir: string): Promise<boolean | undefined> {
  const holder = await dataDirHolder(dir);
  return holder === undefined ? undefined : holder !== null;
}

type PurgePlan = readonly string[] & { readonly snapshots: readonly string[]; readonly logs: readonly string[] };

/** Deletes old snapshots and logs, whether the server runs or not. */
export class Purger extends CurrentPurger {
  /** The paths that `run` would delete, in order. The properties `snapshots` and `logs` list the file names. */
  override async plan(): Promise<PurgePlan> {
    const paths = await super.plan();
    const names = paths.map((path) => basename(path));
    // The extra properties are not enumerable, so that the result still equals a plain array of paths.
    return Object.defineProperties(paths, {
      snapshots: { value: names.filter((name) => name.startsWith('snapshot.')) },
      logs: { value: names.filter((name) => name.startsWith('log.')) },
    }) as PurgePlan;
  }
}
