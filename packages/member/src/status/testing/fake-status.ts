// The status of a fake server with two clients, for testing the output formats.

import { LiveSettings, loadConfig } from '@corral/config';
import { LoginThrottle } from '@corral/security';
import type { ConnectionStatus, ServerStatus } from '../server-status.ts';
import { allNames } from '../shown-names.ts';
import { Growth } from '../../load/growth.ts';
import { gauges } from '../../metrics/table.ts';
import type { GaugeName } from '../../metrics/table.ts';
import { Metrics } from '../../metrics/registry.ts';

export interface FakeStatus extends ServerStatus {
  /** Recorded arguments of functions with side effects. */
  readonly calls: string[];
}

export const fakeSession = 0x100001b484f0003n;

const connection: ConnectionStatus = {
  address: '127.0.0.1:53852',
  secure: false,
  interestOps: 1,
  outstanding: 0,
  received: 2,
  sent: 2,
  sessionId: fakeSession,
  lastOperation: 'EXIS',
  establishedAt: 1795377991062,
  sessionTimeoutMs: 5000,
  lastCxid: 1,
  lastZxid: 0x47,
  lastResponseAt: 1790971,
  lastLatency: 1,
  minLatency: 0,
  avgLatency: 1,
  maxLatency: 1,
};

const unimplemented = (): never => {
  throw new Error('not implemented by the fake status');
};

/** Builds a fake ServerStatus from `corral server` arguments (`argv`). `changes` overrides individual fields. */
export function fakeStatus(argv: readonly string[] = [], changes: Partial<ServerStatus> = {}): FakeStatus {
  const { config, sources, initialText } = loadConfig({ argv, env: {}, cwd: '/srv', readFile: () => undefined });
  const calls: string[] = [];
  const zeros = Object.fromEntries(Object.keys(gauges).map((name) => [name, 0])) as Record<GaugeName, number>;
  let traceMask = 306n;
  return {
    calls,
    config,
    settings: new LiveSettings({ config, sources }),
    sessions: { list: unimplemented, view: unimplemented, end: unimplemented, deleteWatchers: unimplemented },
    initialConfiguration: initialText,
    labels: { labelOf: () => undefined, labelAt: unimplemented, textFrom: unimplemented },
    version: '3.9.5-corral-0.1.0, built on 2026-11-22 12:00 UTC',
    metrics: new Metrics(),
    now: () => 1795377995000,
    mode: () => 'standalone',
    serving: () => ({ serving: true, reason: '' }),
    lastZxid: () => 0x47,
    ensemble: () => undefined,
    handOver: () => Promise.reject(new Error('this server is not the leader')),
    gauges: () => ({ ...zeros, znode_count: 5, num_alive_connections: 2, packets_received: 3, avg_latency: 0.26666 }),
    roleGauges: () => ({}),
    quotas: () => [{ namespace: 'shop', countLimit: 10, bytesLimit: -1, count: 3, bytes: 12 }],
    connections: () => [connection, { ...connection, address: '192.0.2.9:40000', sessionId: 0n, lastCxid: -1 }],
    sessionBuckets: () => [
      { expiresAt: 1795377995000, sessions: [] },
      { expiresAt: 1795377996000, sessions: [fakeSession, -2n] },
    ],
    connectionBuckets: () => [
      { expiresAt: 1795378000000, connections: [{ address: connection.address, sessionId: fakeSession }] },
    ],
    namesOf: () => allNames,
    ephemeralsBySession: () => [[fakeSession, ['/v47/e']]],
    watchCounts: () => ({ connections: 1, paths: 1, watches: 1 }),
    watchesByPath: () => [['/v47', [fakeSession]]],
    watchesBySession: () => [[fakeSession, ['/v47']]],
    digests: () => [{ zxid: 0x80, digest: 5472917460123456789n, version: 2 }],
    directoryBytes: () => ({ dataDir: 67109337, dataLogDir: 67109338 }),
    slowFsyncs: () => 0,
    lastSnapshot: () => ({ zxid: 0x2b, takenAt: 1795377991062 }),
    hasAccessRules: () => false,
    security: { warnings: () => [], daysLeft: () => undefined, adminTls: undefined, servesClientsAs: () => false },
    traceMask: () => traceMask,
    setTraceMask: (mask) => {
      traceMask = mask;
    },
    shedConnections: unimplemented,
    resetConnectionStats: () => calls.push('resetConnectionStats'),
    resetServerStats: () => calls.push('resetServerStats'),
    authorize: ({ scheme, credential, address }) => {
      calls.push(`authorize ${scheme} ${credential} ${address}`);
      if (scheme === 'digest' && credential === 'super:secret')
        return ['inspect', 'change', 'snapshot', 'logs', 'restore'];
      return scheme === 'digest' && credential === 'reader:secret' ? [] : 'unknown';
    },
    load: { recent: () => [], growth: new Growth() },
    guesses: new LoginThrottle(),
    takeSnapshot: () => Promise.resolve({ zxid: 0x2b, bytes: 6, read: twoChunks }),
    decidedLog: () => Promise.resolve(undefined),
    restore: async (snapshot) => {
      let bytes = 0;
      for await (const chunk of snapshot) bytes += chunk.length;
      calls.push(`restore ${bytes}`);
      return { lastZxid: 0x2b };
    },
    ...changes,
  };
}

async function* twoChunks(): AsyncGenerator<Uint8Array> {
  yield new Uint8Array([1, 2, 3]);
  yield new Uint8Array([4, 5, 6]);
}
