// Implements ServerStatus for a running server.

import { readdirSync, statSync } from 'node:fs';
import * as path from 'node:path';
import { modeOf } from '@corral/config';
import type { Config, LiveSettings, LoadedConfig, ServerMode } from '@corral/config';
import type { Connection, Engine, EngineView, RecoveryResult, RestoredState } from '@corral/core';
import { compatibleVersion } from '@corral/platform';
import type { Logger } from '@corral/platform';
import { digestVersion, zxidOf } from '@corral/protocol';
import { LoginThrottle } from '@corral/security';
import type { AuditLog, Security } from '@corral/security';
import { dataDirs } from '@corral/storage';
import type { Autopurge } from '@corral/storage';
import type { VoteRecovery } from './vote-recovery.ts';
import { authorizationOf } from './authorization.ts';
import type {
  Authorization,
  ConnectionBucket,
  ConnectionStatus,
  Credential,
  TreeDigest,
  EnsembleStatus,
  ServerStatus,
  Serving,
  SessionBucket,
  TakenSnapshot,
  WatchCounts,
} from './server-status.ts';
import type { GaugeName, RoleGaugeName } from '../metrics/table.ts';
import { copyQuotaRefusals, quotaUsage } from '../metrics/quota-metrics.ts';
import type { Metrics } from '../metrics/registry.ts';
import { readCommittedLog } from './committed-log.ts';
import type { EngineHost } from '../host/host.ts';
import { endpointOf } from '../net/client.ts';
import type { ClientListener } from '../net/client-listener.ts';
import { TxnLogMetrics } from '../metrics/txn-log-metrics.ts';
import { copyMemberCounters } from '../metrics/member-metrics.ts';
import type { QuotaUsage } from '../metrics/source.ts';
import { memberStatus, memberGauges } from './member-status.ts';
import { copyRequestCounters, requestLatency, treeGauges } from '../metrics/replica-metrics.ts';
import { processGauges } from '../metrics/process-gauges.ts';
import { progressGauges } from '../metrics/progress-gauges.ts';
import type { SessionHistory } from '../sessions/history.ts';
import { SessionReports } from '../sessions/reports.ts';
import { handOver } from './hand-over.ts';
import { SelfChecks } from './self-check.ts';
import { servingOf } from './serving.ts';
import { namesOf } from './shown-names.ts';
import { shedConnections } from './shed.ts';
import { takeSnapshotFile } from './snapshot-on-demand.ts';
import { connectionStatus } from './connection-status.ts';
import { SequenceUsage } from './sequence-usage.ts';
import { TreeWarning } from '../load/tree-warning.ts';

interface StatusSources {
  readonly history: SessionHistory;
  readonly labels: ServerStatus['labels'];
  readonly load: ServerStatus['load'];
  readonly settings: LiveSettings;
  readonly metrics: Metrics;
  readonly host: EngineHost;
  readonly listener: ClientListener;
  readonly security: Security;
  readonly logger: Logger;
  readonly audit: AuditLog | undefined;
  readonly disk: Pick<Autopurge, 'gauges' | 'usage' | 'backups' | 'backupFetched'>;
}

export class HostStatus implements ServerStatus {
  recovery: VoteRecovery | undefined;
  readonly assignedPorts: NonNullable<ServerStatus['assignedPorts']> = {};
  admin: ServerStatus['admin'];
  readonly settings: LiveSettings;
  readonly sessions: SessionReports;
  readonly shedConnections = (percentage: number) => shedConnections(this.#host, this.#listener, percentage);
  readonly whyNotHandOverTo = (sid: number) => this.#host.engine.whyNotHandOverTo(sid);
  readonly initialConfiguration: string;
  readonly labels: ServerStatus['labels'];
  readonly load: ServerStatus['load'];
  readonly treeWarning: TreeWarning;
  readonly version = compatibleVersion;
  readonly metrics: Metrics;
  readonly disk: StatusSources['disk'];
  readonly log: TxnLogMetrics;
  readonly security: Security;
  readonly guesses = new LoginThrottle();
  readonly decidedLog: ServerStatus['decidedLog'] = (...query) => readCommittedLog(this.#host, this, ...query);
  readonly backupFetched = (backup: string, zxid: number): Promise<void> => this.disk.backupFetched(backup, zxid);
  readonly namesOf: ServerStatus['namesOf'] = (identities) => namesOf(this.#host, identities, this.#firstZxid);
  readonly #audit: AuditLog | undefined;
  readonly #host: EngineHost;
  readonly #listener: ClientListener;
  #state: 'starting' | 'serving' | 'stopping' = 'starting';
  readonly #sequences = new SequenceUsage();
  #servingSince = 0;
  #firstZxid = 0;
  #traceMask = 306n;
  #words = 0;
  readonly selfCheck: NonNullable<ServerStatus['selfCheck']>;
  readonly restore: ServerStatus['restore'];
  /** `restore` replaces the tree with a snapshot and resolves to its new zxid. */
  constructor(
    loaded: LoadedConfig,
    { settings, history, labels, metrics, host, listener, security, audit, disk, load, logger }: StatusSources,
    restore: (snapshot: AsyncIterable<Uint8Array>) => Promise<number>,
  ) {
    this.restore = async (snapshot) => ({ lastZxid: await restore(snapshot) });
    this.settings = settings;
    this.sessions = new SessionReports(history, (input) => host.step(input), labels);
    this.initialConfiguration = loaded.initialText;
    this.#host = host;
    this.labels = labels;
    this.#listener = listener;
    this.security = security;
    const checks = new SelfChecks(loaded, security, () => host.ports?.failures);
    this.selfCheck = () => checks.report(this);
    this.#audit = audit;
    this.disk = disk;
    this.load = load;
    this.treeWarning = new TreeWarning(load.growth, () => this.#view, logger);
    this.metrics = metrics;
    this.log = new TxnLogMetrics(metrics, host, () => settings.config.fsyncWarningThresholdMs);
  }

  get config(): Config {
    return this.settings.config;
  }

  get #view(): EngineView {
    return this.#host.engine.inspect();
  }

  /** The Zab state machine; undefined for a standalone server. */
  get #zab(): Engine['zab'] {
    return this.#host.engine.zab;
  }

  startedServing(): void {
    this.#state = 'serving';
    this.#servingSince = performance.now();
    this.#firstZxid = this.#view.tree.lastZxid + 1;
  }

  stoppedServing(): void {
    this.#state = 'stopping';
  }

  wordAnswered(): void {
    this.#words++;
  }

  /** Records the metrics of the recovery at startup. */
  restored({ replayed, target }: RecoveryResult<RestoredState>, ms: number): void {
    const { metrics } = this;
    metrics.summary('dbinittime').record(Math.round(ms));
    metrics.summary('startup_txns_loaded').record(replayed);
    this.#view.stats.digestMismatches += target.digestMismatches;
  }

  tickLate(ms: number): void {
    this.metrics.advanced('jvm_pause_time_ms').record(Math.max(0, Math.round(ms)));
    this.treeWarning.tick(performance.now(), this.mode() === 'standalone' ? 'standalone' : 'member');
  }

  now(): number {
    return Date.now();
  }

  mode(): ServerMode {
    return this.#zab === undefined ? 'standalone' : modeOf(this.#zab);
  }

  serving(): Serving {
    return servingOf(this.#host.engine, this.#state);
  }

  /** The last zxid. A synced member reports at least its epoch's first zxid, since it has all earlier history. */
  lastZxid(): number {
    const { lastZxid } = this.#view.tree;
    return this.#zab?.isServing === true ? Math.max(lastZxid, zxidOf(this.#zab.local.epochs.current, 0)) : lastZxid;
  }

  ensemble(): EnsembleStatus | undefined {
    return this.#zab && memberStatus(this.#zab, (input) => this.#host.step(input));
  }

  async handOver(to?: number): Promise<void> {
    if (this.mode() !== 'leader') throw new Error('this server is not the leader');
    await handOver(this.#host, to);
  }

  gauges(): Readonly<Record<GaugeName, number>> {
    const { passwords, state, tree, sessions, locals, stats, watches, memory } = this.#view;
    const latency = requestLatency(this.metrics);
    this.#copyCounters();
    return {
      ...processGauges(),
      avg_latency: latency?.avg ?? 0,
      max_latency: latency?.max ?? 0,
      min_latency: latency?.min ?? 0,
      packets_received: stats.packetsReceived + this.#words,
      packets_sent: stats.packetsSent + this.#words,
      num_alive_connections: this.#listener.connections.size,
      ...progressGauges(this.#host.engine),
      uptime: Math.round(performance.now() - this.#servingSince),
      znode_count: tree.count + 1, // the root counts twice, as in ZooKeeper
      session_passwords_keyed: Number(passwords.areKeyed),
      access_rules_enabled: Number(state.access.isEnabled),
      watch_count: watches.count,
      watch_memory_bytes: watches.bytes,
      client_input_bytes: memory.inputBytes,
      client_output_bytes: memory.outputBytes,
      ephemerals_count: tree.ephemeralCount,
      approximate_data_size: tree.dataBytes,
      ...treeGauges(this.#view, this.mode()),
      global_sessions: sessions.size,
      local_sessions: locals.size,
      connection_drop_probability: this.#view.throttle.shedShare,
      last_client_response_size: stats.lastReplyBytes,
      max_client_response_size: stats.maxReplyBytes,
      min_client_response_size: stats.minReplyBytes,
      outstanding_tls_handshake: this.#listener.handshakes.size,
      auth_failed_count: stats.authFailures,
      txns_too_long_count: stats.txnsTooLong,
      ...this.disk.gauges(),
      sequence_used_percent: this.#sequences.percent(tree),
      ...withoutCertificate(this.#view.connections.values()),
    };
  }

  /** Copies the core's plain counters into the registry on each scrape. */
  #copyCounters(): void {
    const { metrics } = this;
    copyRequestCounters(this.#view.stats, metrics);
    copyQuotaRefusals(this.#view, metrics);
    const { rejected, handshakes } = this.#listener;
    const { ports } = this.#host;
    metrics.counter('connection_rejected').value = rejected + this.#view.stats.throttled.handshakes;
    metrics.counter('unsuccessful_handshake').value = handshakes.failures + (ports?.network.handshakes.failures ?? 0);
    metrics.counter('tls_handshake_exceeded').value = handshakes.displaced;
    metrics.counter('audit_events_lost').value = this.#audit?.lost ?? 0;
    if (this.#zab !== undefined) copyMemberCounters(this.#zab, metrics);
    if (ports !== undefined) metrics.counter('strangers_refused').value = ports.network.strangersRefused;
  }

  roleGauges(): Readonly<Partial<Record<RoleGaugeName, number>>> {
    return this.#zab === undefined
      ? {}
      : { ...memberGauges(this.#zab), members_unauthenticated: Number(this.security.isOpenEnsemble) };
  }

  quotas(): readonly QuotaUsage[] {
    return quotaUsage(this.#view);
  }

  *connections(): Iterable<ConnectionStatus> {
    const known = this.#view.connections;
    for (const [id, client] of this.#listener.connections) {
      const connection = known.get(id);
      if (connection !== undefined) yield connectionStatus(connection, endpointOf(client));
    }
  }

  sessionBuckets(): readonly SessionBucket[] {
    const { sessions } = this.#view;
    const offset = Date.now() - sessions.clock;
    return sessions.buckets().map(({ at, sessions: ids }) => ({ expiresAt: Math.round(at + offset), sessions: ids }));
  }

  connectionBuckets(): readonly ConnectionBucket[] {
    const { sessions, connections, options } = this.#view;
    const offset = Date.now() - sessions.clock;
    const buckets = new Map<number, { address: string; sessionId: bigint }[]>();
    for (const [id, client] of this.#listener.connections) {
      const connection = connections.get(id);
      if (connection === undefined) continue;
      const { session } = connection;
      const at = session?.deadline ?? sessions.clock + options.sessionlessTimeoutMs;
      const expiresAt = Math.round((at + offset) / 1000) * 1000;
      const entry = { address: endpointOf(client), sessionId: session?.id ?? 0n };
      const bucket = buckets.get(expiresAt);
      if (bucket === undefined) buckets.set(expiresAt, [entry]);
      else bucket.push(entry);
    }
    return [...buckets].sort((a, b) => a[0] - b[0]).map(([expiresAt, list]) => ({ expiresAt, connections: list }));
  }

  *ephemeralsBySession(): Iterable<readonly [bigint, Iterable<string>]> {
    const { tree } = this.#view;
    for (const [session, nodes] of tree.ephemeralOwners()) yield [session, this.#pathsOf(nodes)];
  }

  /** Yields the paths of a live set of nodes. A node deleted during the iteration leaves the set and is skipped. */
  *#pathsOf(nodes: Iterable<number>): Generator<string> {
    for (const node of nodes) yield this.#view.tree.path(node);
  }

  watchCounts(): WatchCounts {
    const { dataConnections: connections, dataPaths: paths, dataCount: watches } = this.#view.watches;
    return { connections, paths, watches };
  }

  *watchesByPath(): Iterable<readonly [string, Iterable<bigint>]> {
    for (const { path: watched, connections } of this.#view.watches.dataWatches())
      yield [watched, connections.map((id) => this.#sessionOf(id))];
  }

  *watchesBySession(): Iterable<readonly [bigint, Iterable<string>]> {
    for (const { connection, paths } of this.#view.watches.dataWatchesByConnection())
      yield [this.#sessionOf(connection), paths];
  }

  #sessionOf(connection: number): bigint {
    return this.#view.connections.get(connection)?.session?.id ?? 0n;
  }

  digests(): readonly TreeDigest[] {
    return this.#host.digests.map(({ zxid, digest }) => ({ zxid, digest, version: digestVersion }));
  }

  directoryBytes(): { readonly dataDir: number; readonly dataLogDir: number } {
    const { snapDir, logDir } = dataDirs(this.config);
    const dataDir = bytesIn(snapDir);
    return { dataDir, dataLogDir: logDir === snapDir ? dataDir : bytesIn(logDir) };
  }

  lastSnapshot(): { readonly zxid: number; readonly takenAt: number } | undefined {
    const { zxid, wall } = this.#host.engine.lastSnapshot;
    return wall === 0 ? undefined : { zxid, takenAt: wall };
  }

  traceMask(): bigint {
    return this.#traceMask;
  }

  setTraceMask(mask: bigint): void {
    this.#traceMask = mask;
  }

  resetConnectionStats(): void {
    for (const connection of this.#view.connections.values()) connection.resetStats();
  }

  resetServerStats(): void {
    this.#view.stats.reset();
    this.#zab?.local.stats.reset();
    this.#words = 0;
  }

  hasAccessRules(): boolean {
    return this.#view.state.access.isEnabled;
  }

  authorize(credential: Credential): Authorization {
    return authorizationOf(this.#view, credential, this.config);
  }

  slowFsyncs(): number {
    return this.log.slowFsyncs;
  }

  takeSnapshot(): Promise<TakenSnapshot> {
    return takeSnapshotFile(this.#host);
  }
}

function withoutCertificate(
  connections: Iterable<Connection>,
): Record<`non_mtls_${'remote' | 'local'}_conn_count`, number> {
  const all = [...connections].filter(({ identities }) => !identities.some(({ scheme }) => scheme === 'x509'));
  const local = all.filter(({ address }) => address.startsWith('127.') || address === '::1').length;
  return { non_mtls_remote_conn_count: all.length - local, non_mtls_local_conn_count: local };
}

function bytesIn(dir: string): number {
  let bytes = 0;
  for (const name of readdirSync(dir)) bytes += statSync(path.join(dir, name), { throwIfNoEntry: false })?.size ?? 0;
  return bytes;
}
