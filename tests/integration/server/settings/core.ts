// The effects of the core's settings on clients, on a virtual clock.

import { createHash } from 'node:crypto';
import { LiveSettings, loadSettings, tuningOf } from '@corral/config';
import type { FlatSettings } from '@corral/config';
import { SnapshotReader } from '@corral/core';
import type { RecoveryTarget, ReplicaOptions } from '@corral/core';
import { coreOptions } from '@corral/server/core-options';
import { errorCodes, opcodes } from '@corral/protocol';
import { MemoryReplica } from '../../../../packages/core/src/testing/memory-replica.ts';
import { multiBody } from '../../../../packages/core/src/testing/multi.ts';
import { bytesOf, open } from '../../../../packages/core/src/testing/test-client.ts';
import type { TestClient } from '../../../../packages/core/src/testing/test-client.ts';
import { laterChanges, proof } from './proof.ts';
import type { Proofs } from './proof.ts';

export function replicaOf(settings: FlatSettings, more: Partial<ReplicaOptions> = {}): MemoryReplica {
  const replica = new MemoryReplica({
    ...coreOptions(settings, { sid: 1, startedAt: 1_700_000_000_000 }).replica,
    ...more,
  });
  const later = laterChanges(settings);
  if (later === undefined) return replica;
  const live = new LiveSettings(loadSettings({ dataDir: '/data', clientPort: 2181, ...settings }, () => undefined));
  live.change(later);
  replica.step({ kind: 'tune', tuning: tuningOf(live.config) });
  return replica;
}

const create = (client: TestClient, path: string, data = '', flags = 0): number =>
  client.call('create', { path, data: bytesOf(data), acl: open, flags }).err;
const exists = (client: TestClient, path: string): boolean => client.call('exists', { path, watch: false }).err === 0;
const auth = (client: TestClient, credential: string): number =>
  client.call('auth', { type: 0, scheme: 'digest', auth: bytesOf(credential) }, -4).err;
const own = [{ perms: 31, id: { scheme: 'auth', id: '' } }];
const digestOf = (credential: string): string => createHash('sha1').update(credential).digest('base64');

/** Runs an observation with a connected client. */
const asked =
  (look: (client: TestClient, replica: MemoryReplica) => unknown) =>
  (settings: FlatSettings): unknown => {
    const replica = replicaOf(settings);
    return look(replica.connect(), replica);
  };

const sessionTimeout =
  (wish: number) =>
  (settings: FlatSettings): unknown =>
    replicaOf(settings).connect({ timeoutMs: wish }).welcome?.timeoutMs;

function snapshotEnding(settings: FlatSettings): { hasDigest: boolean; hasLastZxid: boolean } {
  const nothing = (): void => undefined;
  const target: RecoveryTarget = { session: nothing, acl: nothing, node: nothing, snapshotDone: nothing, txn: nothing };
  const reader = new SnapshotReader(target);
  const source = replicaOf(settings).replica.snapshotSource();
  for (let chunk = source.next(); chunk !== null; chunk = source.next()) reader.push(chunk);
  const { digest, lastZxid } = reader.finish();
  return { hasDigest: digest !== undefined, hasLastZxid: lastZxid !== undefined };
}

/** True if the last entry of the log names the ephemerals of the session that it closes. */
function closeNamesPaths(client: TestClient, replica: MemoryReplica): boolean {
  for (let count = 0; count < 30; count++) create(client, `/${'e'.repeat(100)}${count}`, '', 1);
  client.call('closeSession', undefined as never);
  return Buffer.from(replica.log.at(-1)!.bytes).includes(`/${'e'.repeat(100)}0`);
}

/** The containers that are left after ten seconds: of one never used, and two emptied. */
function containersLeft(client: TestClient, replica: MemoryReplica): string {
  for (const path of ['/new', '/a', '/b']) client.call('createContainer', { path, data: null, acl: open, flags: 4 });
  for (const path of ['/a', '/b']) {
    create(client, `${path}/child`);
    client.call('delete', { path: `${path}/child`, version: -1 });
  }
  for (let second = 0; second < 10; second++) {
    replica.pass(1000);
    client.call('ping', undefined as never, -2);
  }
  return ['/new', '/a', '/b'].filter((path) => exists(client, path)).join(' ');
}

const written =
  (count: number, size: number, look: (replica: MemoryReplica) => unknown) =>
  (client: TestClient, replica: MemoryReplica): unknown => {
    for (let at = 0; at < count; at++) create(client, `/n${at}`, 'x'.repeat(size));
    return look(replica);
  };

const watchesRefused = asked((client) => {
  const answers = Array.from({ length: 20 }, (_, at) => client.call('exists', { path: `/w${at}`, watch: true }).err);
  return answers.includes(errorCodes.BadArguments);
});

const oftenContainers = { 'znode.container.checkIntervalMs': 1000 };

export const coreProofs: Proofs = {
  tickTimeMs: proof({ 100: 200, 500: 1000 }, sessionTimeout(1)),
  minSessionTimeoutMs: proof({ 50: 50, 3000: 3000, '-1': 6000 }, sessionTimeout(1)),
  maxSessionTimeoutMs: proof({ 9000: 9000, 700000: 700_000, '-1': 60_000 }, sessionTimeout(1e9)),
  sessionlessCnxnTimeoutMs: proof({ 2000: true, 60000: false }, (settings) => {
    const replica = replicaOf(settings);
    const client = replica.open();
    replica.pass(9000);
    return client.isClosed;
  }),
  globalOutstandingLimit: proof(
    { 1: true, 1000: false },
    asked((client, replica) => {
      replica.isLogHeld = true;
      for (let at = 0; at < 5; at++) client.submit('create', { path: `/${at}`, data: null, acl: open, flags: 0 });
      replica.settle();
      return client.link.isPaused;
    }),
  ),
  juteMaxBuffer: proof(
    { 4000: true, '0x2000': false },
    asked((client, replica) => {
      client.submit('create', { path: '/a', data: new Uint8Array(5000), acl: open, flags: 0 });
      replica.settle();
      return client.isClosed;
    }),
  ),
  juteMaxBufferExtra: proof({ 1024: false, 100000: true }, asked(closeNamesPaths), { 'jute.maxbuffer': 1000 }),
  clientInputBytesMax: proof(
    { 1000: true, 0: false, 100000: false },
    asked((client, replica) => {
      const half = new Uint8Array(5000);
      new DataView(half.buffer).setInt32(0, 10_000);
      client.send(half);
      replica.settle();
      replica.pass(5000);
      return client.isClosed;
    }),
  ),
  clientOutputBytesMax: proof(
    { 10000: true, 0: false, 10000000: false },
    asked((client, replica) => {
      create(client, '/a', 'x'.repeat(9000));
      client.link.isStuck = true;
      for (let at = 0; at < 20; at++) client.submit('getData', { path: '/a', watch: false });
      replica.settle();
      replica.pass(1000);
      return client.isClosed;
    }),
  ),
  multiReadBytesMax: proof(
    { 99: errorCodes.BadArguments, 100: 0, 0: 0 },
    asked((client) => {
      create(client, '/a', 'x'.repeat(100));
      return client.callRaw(opcodes.multiRead, multiBody([['getData', { path: '/a', watch: false }]])).err;
    }),
  ),
  watchBytesMax: proof({ 500: true, 0: false, 100000: false }, watchesRefused),
  watchTotalBytesMax: proof({ 500: true, 0: false, 100000: false }, watchesRefused),
  keeperExtensions: proof(
    { true: 0, false: errorCodes.NoNode },
    asked((client) => client.call('getData', { path: '/keeper/feature_flags', watch: false }).err),
  ),
  extendedTypesEnabled: proof(
    { true: 0, false: errorCodes.Unimplemented },
    asked((client) => client.call('createTTL', { path: '/t', data: null, acl: open, flags: 5, ttl: 1000 }).err),
  ),
  // The session ids of this server have the same prefix as a TTL of release 3.5.3.
  emulate353TtlNodes: proof(
    { true: 0, false: 1 },
    (settings) => {
      const replica = replicaOf(settings, { serverId: 200 });
      create(replica.connect(), '/e', '', 1);
      return replica.tree.ephemeralCount;
    },
    { extendedTypesEnabled: true },
  ),
  enforceQuota: proof(
    { true: errorCodes.QuotaExceeded, false: 0 },
    asked((client) => {
      for (const path of ['/q', '/zookeeper/quota/q']) create(client, path);
      create(client, '/zookeeper/quota/q/zookeeper_stats', 'count=1,bytes=0');
      create(client, '/zookeeper/quota/q/zookeeper_limits', 'count=-1,bytes=-1;byteHardLimit=-1;countHardLimit=1');
      return create(client, '/q/more');
    }),
  ),
  treeBytesMax: proof(
    { 1000: errorCodes.BadArguments, 0: 0, 100000: 0 },
    asked((client) => create(client, '/a')),
  ),
  containerCheckIntervalMs: proof({ 1000: '/new', 60000: '/new /a /b' }, asked(containersLeft)),
  containerMaxPerMinute: proof({ 1: '/new /a /b', 10000: '/new' }, asked(containersLeft), oftenContainers),
  containerMaxNeverUsedMs: proof({ 0: '/new', 2000: '' }, asked(containersLeft), oftenContainers),
  skipAcl: proof(
    { yes: 0, no: errorCodes.NoAuth },
    asked((client) => {
      client.call('create', {
        path: '/a',
        data: null,
        acl: [{ perms: 1, id: { scheme: 'ip', id: '9.9.9.9' } }],
        flags: 0,
      });
      return client.call('getData', { path: '/a', watch: false }).err;
    }),
  ),
  digestAuthEnabled: proof(
    { true: 0, false: errorCodes.AuthFailed },
    asked((client) => auth(client, 'joe:x')),
  ),
  superDigest: proof(
    { [`root:${digestOf('root:x')}`]: 0, [`root:${digestOf('root:y')}`]: errorCodes.NoAuth },
    asked((client, replica) => {
      const other = replica.connect();
      auth(other, 'joe:x');
      other.call('create', { path: '/a', data: null, acl: own, flags: 0 });
      auth(client, 'root:x');
      return client.call('getData', { path: '/a', watch: false }).err;
    }),
  ),
  digestAlgorithm: proof(
    { SHA1: 28, 'SHA-256': 44 },
    asked((client) => {
      auth(client, 'joe:x');
      client.call('create', { path: '/a', data: null, acl: own, flags: 0 });
      return client.call('getACL', { path: '/a' }).result.acl?.[0].id.id?.slice('joe:'.length).length;
    }),
  ),
  enforceAuthEnabled: proof({ true: false, false: true }, asked(isServed), {
    'enforce.auth.schemes': 'digest',
  }),
  enforceAuthSchemes: proof({ digest: false, ip: true }, asked(isServed), {
    'enforce.auth.enabled': true,
  }),
  snapCount: proof({ 10: true, 100000: false }, asked(written(30, 1, ({ snapshots }) => snapshots.length > 0))),
  snapSizeLimitKb: proof({ 5: true, '-1': false }, asked(written(30, 1000, ({ snapshots }) => snapshots.length > 0))),
  txnLogSizeLimitKb: proof({ 5: true, '-1': false }, asked(written(30, 1000, ({ rolls }) => rolls > 0))),
  digestEnabled: proof({ true: true, false: false }, (settings) => snapshotEnding(settings).hasDigest),
  serializeLastProcessedZxid: proof({ true: true, false: false }, (settings) => snapshotEnding(settings).hasLastZxid),
  closeSessionTxnEnabled: proof({ true: true, false: false }, asked(closeNamesPaths)),
};

function isServed(client: TestClient, replica: MemoryReplica): boolean {
  client.submit('exists', { path: '/', watch: false });
  replica.settle();
  return !client.isClosed;
}
