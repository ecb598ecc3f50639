// Prepares the data directories and restores the state from them at startup.

import { randomInt } from 'node:crypto';
import { accessSync } from 'node:fs';
import * as path from 'node:path';
import { memberConfigFile } from '@corral/config';
import type { Config, LoadedConfig } from '@corral/config';
import { RestoredState, bootStandalone, rosterFile } from '@corral/core';
import type { Files, RecoveryOptions, RecoveryResult, ReplicaOptions, Restored } from '@corral/core';
import { protectSecret } from '@corral/platform';
import type { Logger } from '@corral/platform';
import { encodeText, formatZxid } from '@corral/protocol';
import { shellQuote } from '@corral/text';
import { NodeFiles } from './node-files.ts';
import { recordTakeover } from './takeover.ts';

export interface DataDirs {
  readonly snapDir: string;
  readonly logDir: string;
}

/** The files that a recovery works on, and the state that it builds. A rehearsal of the start replaces both. */
export interface RecoveryMeans {
  readonly files: Files;
  readonly State: new (...args: ConstructorParameters<typeof RestoredState>) => RestoredState;
}

export const realMeans: RecoveryMeans = { files: new NodeFiles(), State: RestoredState };

const versionDir = 'version-2';
const progressEvery = 250_000;

export const dataDirs = (config: Pick<Config, 'dataDir' | 'dataLogDir'>): DataDirs => ({
  snapDir: path.join(config.dataDir, versionDir),
  logDir: path.join(config.dataLogDir, versionDir),
});

/** The data directories as the arguments of a suggested command. */
export const dirArguments = ({ dataDir, dataLogDir }: Pick<Config, 'dataDir' | 'dataLogDir'>): string =>
  shellQuote(dataDir) + (dataLogDir === dataDir ? '' : ` --data-log-dir ${shellQuote(dataLogDir)}`);

/** Creates missing directories, or throws ENOENT if datadir.autocreate is false. */
export function provideDirs(config: Config, files: Pick<Files, 'makeDir'>): void {
  for (const dir of Object.values(dataDirs(config)) as string[]) {
    if (!config.dataDirAutocreate) accessSync(dir);
    else files.makeDir(dir);
  }
}

export function ensureDirs(config: Config): void {
  provideDirs(config, new NodeFiles());
  // Embedded servers of earlier releases left the session password key readable.
  protectSecret(path.join(dataDirs(config).snapDir, rosterFile));
}

/** Writes `myid`. The id must not change with the environment, because epochs and votes were acknowledged under it. */
export function writeMyId({ dataDir, myId }: Config): void {
  new NodeFiles().writeDurably(path.join(dataDir, 'myid'), encodeText(`${myId}\n`));
}

/** Records the path of the configuration file, so that a later startup can detect a lost member list. */
export function writeMemberConfig({ config, configFile }: LoadedConfig): void {
  if (configFile === undefined) return;
  new NodeFiles().writeDurably(memberConfigFile(config.dataDir), encodeText(`${path.resolve(configFile)}\n`));
}

export function recoveryOptions(config: Config, logger: Logger): RecoveryOptions {
  let shown = 0;
  return {
    ...dataDirs(config),
    forceSync: config.forceSync,
    trustEmptySnapshot: config.snapshotTrustEmpty,
    beforeRepairs: (files) => recordTakeover(files, dataDirs(config)),
    progress: ({ file, replayed }) => {
      if (replayed - shown < progressEvery) return;
      shown = replayed;
      logger.info({ file, replayed }, 'replaying the transaction log');
    },
  };
}

/** Restores the state of a standalone server. Throws RecoveryRefused if the data is corrupt. */
export function restore(
  config: Config,
  options: ReplicaOptions,
  logger: Logger,
  means: RecoveryMeans = realMeans,
): Restored {
  const leftEnsemble = (): number => {
    logger.warn(
      { directory: dataDirs(config).snapDir },
      'THIS DATA BELONGS TO AN ENSEMBLE MEMBER, but the server is now standalone, so its history diverges. ' +
        'The ensemble will reject this data; to rejoin, move the directory away first',
    );
    return randomInt(1, 2 ** 40);
  };
  const boot = { ...recoveryOptions(config, logger), leftEnsemble, newKey: options.passwords?.newKey };
  const restored = bootStandalone(means.files, boot, () => new means.State(options));
  reportRestored(restored.result, logger);
  return restored;
}

export function reportRestored(result: RecoveryResult<RestoredState>, logger: Logger): void {
  const { target: state } = result;
  for (const note of result.notes) logger.warn({}, note);
  const { tree, sessions } = state;
  if (state.digestMismatches > 0)
    logger.error({ mismatches: state.digestMismatches }, 'tree digests in the log do not match the replayed tree');
  if (tree.acls.missing > 0)
    logger.warn(
      { znodes: tree.acls.missing },
      'znodes refer to ACLs that are in neither the snapshot nor the log: only the super user can read them or set their ACL',
    );
  if (state.keptTtlNodes > 0)
    logger.warn(
      { znodes: state.keptTtlNodes },
      'TTL nodes are kept but never expire: set extendedTypesEnabled=true, and emulate353TTLNodes=true if ZooKeeper 3.5.3 wrote them',
    );
  logger.info(
    {
      snapshot: result.snapshotFile ?? 'none',
      replayed: result.replayed,
      zxid: formatZxid(tree.lastZxid),
      znodes: tree.count,
      sessions: sessions.size,
    },
    'state restored',
  );
}
