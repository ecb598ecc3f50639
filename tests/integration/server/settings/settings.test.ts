// Every row of the table of settings does what it says: it is proved to act, refused with a reason, or named at the start as
// without effect. A new row fails here until it has a proof.

import { describe, expect, it } from 'vitest';
import { loadSettings, rows } from '@corral/config';
import type { IgnoredSetting } from '../../../../packages/config/src/draft.ts';
import { auditProofs } from './audit.ts';
import { clusterProofs } from './cluster.ts';
import { consoleProofs } from './console.ts';
import { coreProofs } from './core.ts';
import { kerberosProofs } from './kerberos.ts';
import { metricsTlsProofs } from './metrics-tls.ts';
import { processProofs } from './process.ts';
import { changedLater } from './proof.ts';
import type { Proof, Proofs } from './proof.ts';
import { saslProofs } from './sasl.ts';
import { telemetryProofs } from './telemetry.ts';
import { throttleProofs } from './throttle.ts';
import { tlsProofs } from './tls.ts';

const proofs: Proofs = {
  ...coreProofs,
  ...clusterProofs,
  ...processProofs,
  ...metricsTlsProofs,
  ...tlsProofs,
  ...saslProofs,
  ...kerberosProofs,
  ...throttleProofs,
  ...auditProofs,
  ...telemetryProofs,
  ...consoleProofs,
};

const intMax = 2 ** 31 - 1;
const isActive = (status: string): boolean => status === 'honored' || status === 'ensemble';

it('exactly the supported settings have a proof', () => {
  const active = rows.filter(([, row]) => isActive(row.status)).map(([name]) => name);
  expect(Object.keys(proofs).sort()).toEqual(active.sort());
});

describe('the behavior of the server depends on', () => {
  for (const [name, row] of rows) {
    const proof: Proof | undefined = proofs[name];
    if (proof === undefined) continue;
    it(row.key, async () => {
      const { seen, besides, look } = proof;
      expect(new Set(Object.values(seen).map((what) => JSON.stringify(what))).size).toBeGreaterThan(1);
      for (const [value, what] of Object.entries(seen))
        expect(await look({ ...besides, [row.key]: value }, value), `${row.key}=${value}`).toEqual(what);
    });
  }
});

/** Their proofs look at what a start does; hot-settings.test.ts and retention.test.ts change them later. */
const provedElsewhere: readonly string[] = [
  'logLevel',
  'purgeIntervalHours',
  'snapRetainCount',
  'historyRetainHours',
  'historyMaxSizeMb',
];

describe('a server that started with another value shows the same after a change of', () => {
  for (const [name, row] of rows.filter(([name, { isHot }]) => isHot === true && !provedElsewhere.includes(name)))
    it(row.key, async () => {
      const { seen, besides, look } = proofs[name]!;
      const values = Object.keys(seen);
      for (const value of values) {
        const before = values.find((other) => JSON.stringify(seen[other]) !== JSON.stringify(seen[value]))!;
        const settings = changedLater({ ...besides, [row.key]: before }, { [row.key]: value });
        expect(await look(settings, value), `${row.key}: ${before} -> ${value}`).toEqual(seen[value]);
      }
    });
});

describe('unsupported settings', () => {
  const samples = ['true', 'false', 'yes', '2', '3000', '0.5', 'x'];
  for (const [, row] of rows.filter(([, { status }]) => !isActive(status)))
    it(`${row.key} is ${row.status === 'refused' ? 'refused with a reason' : 'named at the start with a reason'}`, () => {
      const value = samples.find((text) => {
        const parsed = row.kind.parse(text);
        return parsed !== undefined && String(parsed.value) !== String(row.fallback);
      })!;
      const stores = {
        'ssl.keyStore.location': 'k',
        'ssl.quorum.keyStore.location': 'k',
        'ssl.trustStore.location': 't',
      };
      const tls = { ...stores, secureClientPort: 2, 'admin.forceHttps': true };
      const start = (): readonly IgnoredSetting[] =>
        loadSettings({ dataDir: '/d', clientPort: 1, ...tls, [row.key]: value }, () => undefined).ignored;
      if (row.status === 'refused') expect(start).toThrow(/: not supported by this version, and starting without it/);
      else expect(start()).toEqual([{ key: row.key, reason: expect.stringMatching(/.{20}/) as string }]);
    });
});

/**
 * The range of each numeric setting, and whether a smaller value is rejected or raised. Apache accepts at least these
 * ranges; other values make it fail later or have no meaning.
 */
const bounds: Readonly<Record<string, readonly [least: number, largest: number, below: 'refused' | 'raised']>> = {
  clientPort: [0, 65_535, 'refused'],
  secureClientPort: [0, 65_535, 'refused'],
  'budget.perAddress': [0, intMax, 'refused'],
  'budget.perIdentity': [0, intMax, 'refused'],
  'budget.bytesPerAddress': [0, intMax, 'refused'],
  'budget.bytesPerIdentity': [0, intMax, 'refused'],
  'auth.failuresPerMinute': [0, intMax, 'refused'],
  request_throttle_max_requests: [0, intMax, 'refused'],
  throttled_op_wait_time: [0, intMax, 'refused'],
  connection_throttle_tokens: [0, intMax, 'refused'],
  largeRequestThreshold: [-1, intMax, 'refused'],
  connection_throttle_freeze_time: [-1, intMax, 'refused'],
  'netty.server.outstandingHandshake.limit': [-1, intMax, 'refused'],
  largeRequestMaxBytes: [1, intMax, 'refused'],
  connection_throttle_fill_time: [1, intMax, 'refused'],
  connection_throttle_fill_count: [1, intMax, 'refused'],
  connection_throttle_global_session_weight: [1, intMax, 'refused'],
  connection_throttle_renew_session_weight: [1, intMax, 'refused'],
  connection_throttle_local_session_weight: [1, intMax, 'refused'],
  'ssl.handshakeDetectionTimeoutMillis': [1, intMax, 'refused'],
  'ssl.quorum.handshakeDetectionTimeoutMillis': [1, intMax, 'refused'],
  'audit.fileBytesMax': [1024, intMax, 'refused'],
  'slow.thresholdMs': [0, intMax, 'refused'],
  'leader.silenceMs': [0, intMax, 'refused'],
  'otel.tracesPerSecond': [1, intMax, 'refused'],
  'audit.filesKept': [1, 1000, 'refused'],
  clientPortListenBacklog: [-1, 65_535, 'refused'],
  'autopurge.snapRetainCount': [3, intMax, 'raised'],
  'history.retainHours': [0, intMax, 'refused'],
  'history.maxSizeInMb': [0, intMax, 'refused'],
  preAllocSize: [0, intMax, 'refused'],
  snapCount: [2, intMax, 'raised'],
  snapSizeLimitInKb: [-1, Number.MAX_SAFE_INTEGER, 'raised'],
  txnLogSizeLimitInKb: [-1, Number.MAX_SAFE_INTEGER, 'raised'],
  'fsync.warningthresholdms': [0, intMax, 'refused'],
  tickTime: [1, intMax, 'refused'],
  minSessionTimeout: [-1, intMax, 'refused'],
  maxSessionTimeout: [-1, intMax, 'refused'],
  maxClientCnxns: [0, intMax, 'raised'],
  maxCnxns: [0, intMax, 'raised'],
  clientInputBytesMax: [0, intMax, 'refused'],
  clientOutputBytesMax: [0, intMax, 'refused'],
  'multiRead.maxResponseBytes': [0, Number.MAX_SAFE_INTEGER, 'raised'],
  treeBytesMax: [0, Number.MAX_SAFE_INTEGER, 'refused'],
  watchBytesMax: [0, intMax, 'refused'],
  watchTotalBytesMax: [0, intMax, 'refused'],
  'nio.sessionlessCnxnTimeout': [1, intMax, 'refused'],
  globalOutstandingLimit: [1, intMax, 'refused'],
  'jute.maxbuffer': [64, intMax, 'refused'],
  'jute.maxbuffer.extrasize': [1024, intMax, 'raised'],
  'znode.container.checkIntervalMs': [1, intMax, 'refused'],
  'znode.container.maxPerMinute': [1, intMax, 'refused'],
  'znode.container.maxNeverUsedIntervalMs': [0, Number.MAX_SAFE_INTEGER, 'refused'],
  'admin.serverPort': [0, 65_535, 'refused'],
  'admin.rateLimiterIntervalInMS': [0, intMax, 'refused'],
  'metricsProvider.httpPort': [-1, 65_535, 'refused'],
  'metricsProvider.httpsPort': [0, 65_535, 'refused'],
  'console.linkPort': [1, 65_535, 'refused'],
  initLimit: [0, intMax, 'refused'],
  syncLimit: [0, intMax, 'refused'],
  connectToLearnerMasterLimit: [0, intMax, 'raised'],
  commitLogCount: [500, intMax, 'raised'],
  'leader.epochTxnsMax': [100, 0xffefffff, 'refused'],
  cnxTimeout: [1, intMax, 'refused'],
  electionPortBindRetry: [0, intMax, 'refused'],
  'fastleader.minNotificationInterval': [1, intMax, 'refused'],
  'fastleader.maxNotificationInterval': [1, intMax, 'refused'],
};

it('numbers are taken up to their bounds and not beyond', () => {
  const isNumber = (name: string): boolean => name === 'integer' || name === 'port';
  const numbers = rows.filter(([, { status, kind }]) => isActive(status) && isNumber(kind.name));
  expect(Object.keys(bounds).sort()).toEqual(numbers.map(([, { key }]) => key).sort());
  for (const [, { key, kind }] of numbers) {
    const [least, largest, below] = bounds[key];
    const taken = (value: number): unknown => kind.parse(String(value))?.value;
    expect([key, taken(least), taken(largest), taken(largest + 1)]).toEqual([key, least, largest, undefined]);
    expect([key, taken(least - 1)]).toEqual([key, below === 'raised' ? least : undefined]);
    for (const text of ['', ' ', '1.5', '1e3', '5s', '10MB', 'null', '--1', '0x', '1_000'])
      expect(kind.parse(text)).toBeUndefined();
  }
});
