// Builds the startup state and options of an ensemble member from its configuration and data.

import { existsSync } from 'node:fs';
import * as path from 'node:path';
import { checkMembers, ensembleOptions } from '@corral/config';
import type { Config, LoadedConfig, Membership } from '@corral/config';
import { QuorumVerifier, RecoveryRefused, bootMember } from '@corral/core';
import type { RefusalFacts, ReplicaOptions, Restored, RestoredState } from '@corral/core';
import type { Logger } from '@corral/platform';
import { EnsembleConfigError, decodeText, formatZxid, parseEnsembleConfig, systemPaths } from '@corral/protocol';
import type { EnsembleConfig } from '@corral/protocol';
import type { Security } from '@corral/security';
import {
  DynamicConfig,
  damagedName,
  dataDirs,
  realMeans,
  recoveryOptions,
  reportRestored,
  whyConfigIsReadOnly,
} from '@corral/storage';
import type { RecoveryMeans } from '@corral/storage';
import type { MemberParts } from './member-ports.ts';
import { PeerAllowlist } from '../net/peer-allowlist.ts';
import type { HeldPorts } from '../net/peer-network.ts';

/** This file in an empty data directory means that the ensemble is new and the server has lost nothing. */
export const initializeFile = (dataLogDir: string): string => `${dataLogDir}/initialize`;

/** Recovers an ensemble member's state from disk. Throws RecoveryRefused if starting on that data is unsafe. */
export function restoreAsMember(
  config: Config,
  membership: Membership,
  options: ReplicaOptions,
  logger: Logger,
  means: RecoveryMeans = realMeans,
): Restored {
  const asideName = damagedName(dataDirs(config));
  const member = bootMember(
    means.files,
    {
      ...recoveryOptions(config, logger),
      initializeFile: initializeFile(config.dataLogDir),
      digestEnabled: options.digestEnabled,
      maySetAside: config.setAsideDamage && othersFormQuorum(membership),
      asideName,
      settingAside: (facts) => reportSettingAside(logger, asideName, facts),
    },
    () => new means.State(options, config.commitLogCount),
  );
  reportRestored(member.result, logger);
  return member;
}

/** The membership stored in /zookeeper/config; undefined if it is empty or invalid. */
export function loggedMembers({ tree }: RestoredState): EnsembleConfig | undefined {
  const node = tree.find(systemPaths.config);
  const data = node < 0 ? null : tree.data(node);
  if (data === null || data.length === 0) return undefined;
  try {
    return parseEnsembleConfig(decodeText(data, 0, data.length));
  } catch (error) {
    if (!(error instanceof EnsembleConfigError)) throw error;
    return undefined; // a super user can write arbitrary data to this znode
  }
}

/** Reconciles the membership in the configuration files with that in the data. Throws RecoveryRefused if they conflict. */
export function reconcileMembership(
  membership: Membership,
  config: Config,
  state: RestoredState,
  logger: Logger,
): Membership {
  const { dynamicFile } = membership;
  const { reconfigEnabled } = config;
  const check = checkMembers(
    {
      sid: membership.sid,
      config: membership.config,
      next: membership.nextConfig,
      reconfigEnabled,
      dynamicFile,
      hasInitializeFile: existsSync(initializeFile(config.dataLogDir)),
    },
    loggedMembers(state),
  );
  if (check.kind === 'refused')
    throw new RecoveryRefused({
      file: dynamicFile ?? 'server.N',
      problem: check.problem,
      advice: check.advice,
    });
  if (check.notice !== undefined) logger.warn({}, check.notice);
  return {
    ...membership,
    nextConfig: check.next,
    overruledVersion: check.overruledVersion,
    isLeftAlone: check.isLeftAlone === true,
  };
}

/** Tests whether a member that may be reconfigured can store the result, and warns if it cannot. */
export function probeConfigFiles(
  membership: Membership,
  { config, configFile }: LoadedConfig,
  logger: Logger,
): Membership {
  if (!config.reconfigEnabled || configFile === undefined) return membership;
  const reason = whyConfigIsReadOnly(path.resolve(configFile));
  if (reason === undefined) return membership;
  logger.warn(
    {},
    `reconfigEnabled=true, but ${reason}. It refuses reconfiguration as leader, and halts if a leader has other ` +
      'members than it lists. To change members, make its configuration writable and restart it',
  );
  return { ...membership, isConfigReadOnly: true };
}

/** True if the other voters form a quorum without this server, which can then resync lost data from them. */
function othersFormQuorum({ sid, config, nextConfig }: Membership): boolean {
  const configs = nextConfig === undefined ? [config] : [config, nextConfig];
  return configs.every((one) => new QuorumVerifier(one).isQuorum((other) => other !== sid));
}

function reportSettingAside(logger: Logger, directory: string, facts: RefusalFacts | undefined): void {
  if (facts === undefined)
    return logger.warn({ directory }, 'finished moving the damaged logs and snapshots aside, after an interruption');
  const { file, offset, problem, lostFrom, lostBefore } = facts;
  logger.error(
    {
      file,
      ...(offset !== undefined && { offset }),
      problem,
      ...(lostFrom !== undefined && { lostFrom: formatZxid(lostFrom) }),
      ...(lostBefore !== undefined && { lostBefore: formatZxid(lostBefore) }),
      directory,
    },
    'THE HISTORY OF THIS SERVER IS DAMAGED. Its logs and snapshots are being moved to the named subdirectory; nothing ' +
      'is deleted. The server cannot vote until it has synchronized with a leader. Check its disks and mounts',
  );
}

export function memberParts(
  { config, configFile }: LoadedConfig,
  membership: Membership,
  held: HeldPorts,
  { memberTls, memberLogins, memberHolders }: Pick<Security, 'memberTls' | 'memberLogins' | 'memberHolders'>,
): Omit<MemberParts, 'moveClients'> {
  const canKeep = config.reconfigEnabled && configFile !== undefined;
  const { tickTimeMs, initLimitTicks, connectToLearnerMasterLimitTicks } = config;
  return {
    ensemble: ensembleOptions(config, membership),
    dynamicConfig: canKeep ? new DynamicConfig(path.resolve(configFile), membership.sid) : undefined,
    listenOnAll: config.quorumListenOnAllIps,
    network: {
      electionTimeoutMs: config.cnxTimeoutMs,
      quorumTimeoutMs: (connectToLearnerMasterLimitTicks || initLimitTicks) * tickTimeMs,
      keepAlive: config.tcpKeepAlive,
      bindTries: config.electionPortBindRetry,
      nameTries: 30,
      held,
      isIpv4Only: config.isIpv4Only,
      tls: memberTls && { ...memberTls, dials: config.sslQuorum, isUnified: config.quorumPortUnification },
      logins: memberLogins,
      holders: memberHolders,
      // With reconfig, a joining server is not in any configuration yet, so its address is unknown.
      known: new PeerAllowlist(config.quorumAllowedAddresses ?? (config.reconfigEnabled ? 'any' : undefined)),
    },
  };
}
