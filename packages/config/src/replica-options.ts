// Translates the configuration into the options of the core.

import { createHash, createHmac, randomBytes } from 'node:crypto';
import { limits } from '@corral/protocol';
import type { SaslAcceptor } from '@corral/protocol';
import type { EnsembleOptions, HandshakeLimits, ReplicaOptions, Tuning } from '@corral/core';
import { freeMemory, useFastChecksums } from '@corral/platform';
import { hasClientTls, requiredSchemes } from './check-security.ts';
import type { Config } from './load.ts';
import type { Membership } from './members.ts';
import { learnerMemory, memoryLimits, twoTreesCapacity } from './memory-limits.ts';

/** Apache gives a standalone server the number 1 in its session ids. */
const standaloneSessionServerId = 1;
/** A standalone server accepts syncLimit=0, and is often run with a tiny tickTime in tests. */
const standaloneStallMsMin = 2000;
const outputBytesMax = 1 << 20;
/** Time to wait for a better vote after reaching a quorum (ZooKeeper's finalizeWait). */
const finalizeMs = 200;

/** Additional options for a member of an ensemble. */
export function ensembleOptions(
  config: Config,
  { sid, config: members, nextConfig, overruledVersion, isConfigReadOnly = false }: Membership,
): EnsembleOptions {
  return {
    sid,
    config: members,
    ...(nextConfig === undefined ? {} : { nextConfig }),
    overruledVersion,
    peerType: config.peerType === 'observer' ? 'observer' : 'participant',
    tickMs: config.tickTimeMs,
    initLimitMs: config.initLimitTicks * config.tickTimeMs,
    syncLimitMs: config.syncLimitTicks * config.tickTimeMs,
    leaderSilenceMs: config.leaderSilenceMs === 0 ? Infinity : config.leaderSilenceMs,
    electionMinMs: config.notificationIntervalMinMs,
    electionMaxMs: config.notificationIntervalMaxMs,
    electionFinalizeMs: finalizeMs,
    commitLogCount: config.commitLogCount,
    commitLogBytes: memoryLimits(config.juteMaxBuffer).commitLogBytes,
    learnerMemory: learnerMemory(),
    forceSnapshotSync: config.forceSnapshotSync,
    counterMax: config.epochTxnsMax,
    leaderServes: config.leaderServes,
    readOnlyEnabled: config.readOnlyModeEnabled,
    reconfigEnabled: config.reconfigEnabled,
    isConfigReadOnly,
    standaloneEnabled: config.standaloneEnabled,
  };
}

/** Builds the replica's options. A standalone server disables local sessions: all its sessions are global. */
export function replicaOptions(
  config: Config,
  startedAt: number,
  isMember: boolean,
  acceptSasl?: () => SaslAcceptor,
): ReplicaOptions {
  return {
    ...schemeOptions(config, acceptSasl),
    ...tuningOf(config),
    serverId: isMember ? config.serverId : standaloneSessionServerId,
    tickMs: config.tickTimeMs,
    syncLimitMs: Math.max(standaloneStallMsMin, config.syncLimitTicks * config.tickTimeMs),
    frameBytesMax: Math.min(config.juteMaxBuffer, limits.frameBytesCeiling),
    fieldBytesMax: Math.min(config.juteMaxBuffer + config.juteMaxBufferExtra, limits.leaderFieldBytesMax),
    extendedTypes: config.extendedTypesEnabled,
    emulate353: config.emulate353TtlNodes,
    enforceQuota: config.enforceQuota,
    keeperExtensions: config.keeperExtensions,
    skipAcl: config.skipAcl,
    reconfigEnabled: config.reconfigEnabled,
    digestSchemeEnabled: config.digestAuthEnabled,
    digest: (bytes) => createHash(config.digestAlgorithm).update(bytes).digest(),
    superDigest: config.superDigest?.reveal(),
    passwords: {
      mode: config.sessionPasswords,
      newKey: randomBytes(32).toString('hex'),
      mac: (key, id) => createHmac('sha256', key).update(id.toString()).digest(),
    },
    localSessionsEnabled: isMember && config.localSessionsEnabled,
    localSessionsUpgradingEnabled: config.localSessionsUpgradingEnabled,
    requiredSchemes: requiredSchemes(config),
    outputBytesMax,
    inFlightBytesMax: memoryLimits(config.juteMaxBuffer).inFlightBytesMax,
    twoTrees: { bytesMax: twoTreesCapacity(), freeMemory },
    sessionlessTimeoutMs: config.sessionlessCnxnTimeoutMs,
    containerCheckMs: config.containerCheckIntervalMs,
    containersPerMinuteMax: config.containerMaxPerMinute,
    containerNeverUsedMs: config.containerMaxNeverUsedMs,
    serializeLastZxid: config.serializeLastProcessedZxid,
    digestEnabled: config.digestEnabled,
    crc32: useFastChecksums(),
    closeSessionPaths: config.closeSessionTxnEnabled,
    seed: randomBytes(4).readInt32BE(),
    startedAt,
  };
}

function schemeOptions(
  config: Config,
  accept: (() => SaslAcceptor) | undefined,
): Pick<ReplicaOptions, 'x509' | 'sasl'> {
  const { saslSuperUsers: superUsers, saslAnyUser: anyUser, allowSaslFailedClients: allowsFailed } = config;
  const hasSasl = accept !== undefined || config.authProviders.includes('sasl');
  return {
    x509: hasClientTls(config) || config.adminNeedClientAuth || config.authProviders.includes('x509'),
    sasl: hasSasl ? { accept, superUsers, anyUser, allowsFailed } : undefined,
  };
}

/** The replica options that come from settings that can change without a restart. */
export function tuningOf(config: Config): Tuning {
  const { largeRequestThreshold: thresholdBytes, largeRequestMaxBytes: bytesMax } = config;
  return {
    minSessionTimeoutMs: config.minSessionTimeoutMs,
    maxSessionTimeoutMs: config.maxSessionTimeoutMs,
    outstandingMax: config.globalOutstandingLimit,
    inputTotalBytesMax: config.clientInputBytesMax,
    outputTotalBytesMax: config.clientOutputBytesMax,
    multiReadBytesMax: config.multiReadBytesMax,
    watchBytesMax: config.watchBytesMax,
    watchTotalBytesMax: config.watchTotalBytesMax,
    treeBytesMax: config.treeBytesMax,
    snapCount: config.snapCount,
    snapBytes: Math.max(0, config.snapSizeLimitKb) * 1024,
    logBytesMax: Math.max(0, config.txnLogSizeLimitKb) * 1024,
    throttle: {
      budgets: {
        perAddress: config.budgetPerAddress,
        perIdentity: config.budgetPerIdentity,
        bytesPerAddress: config.budgetBytesPerAddress,
        bytesPerIdentity: config.budgetBytesPerIdentity,
        mode: config.budgetMode,
      },
      handshakes: config.connectionTokens > 0 ? handshakeLimits(config) : undefined,
      failuresPerMinute: config.authFailuresPerMinute,
    },
    inFlightMax: config.requestThrottleMaxRequests,
    waitMaxMs: config.throttledOpWaitTimeMs,
    largeRequests: thresholdBytes < 0 ? undefined : { thresholdBytes, bytesMax },
  };
}

function handshakeLimits(config: Config): HandshakeLimits {
  const costs = config.connectionWeighted
    ? {
        global: config.connectionGlobalWeight,
        local: config.connectionLocalWeight,
        renewal: config.connectionRenewWeight,
      }
    : { global: 1, local: 1, renewal: 1 };
  return {
    costs,
    tokens: config.connectionTokens * costs.global,
    tokensPerMs: (config.connectionFillCount * costs.global) / config.connectionFillMs,
    adjustMs: config.connectionFreezeMs < 0 ? Infinity : config.connectionFreezeMs,
    shareUp: config.connectionDropIncrease,
    shareDown: config.connectionDropDecrease,
    calmDeficit: config.connectionDecreaseRatio,
  };
}
