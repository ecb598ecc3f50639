// The one table of settings: every key of zoo.cfg, every system property, and the few settings of our own. Defaults,
// checks, the Config type, --help and docs/reference/settings.md all come from here. Read by load.ts.
//
// A setting's description says where its default differs from Apache's. Each object below is a documentation section.

import { fullLimits } from './memory-limits.ts';
import {
  address,
  boolean,
  hash,
  integer,
  intervalHours,
  list,
  path,
  port,
  portOrOff,
  secret,
  text,
  threadCount,
  word,
  yesNo,
} from './value-types.ts';
import { cfg, ensemble, hot, plain, property, start } from './setting.ts';
import type { Setting } from './setting.ts';
import { consoleSettings } from './settings-console.ts';
import { metricsTlsSettings } from './settings-metrics-tls.ts';
import { ensembleSettings } from './settings-ensemble.ts';
import { auditSettings, saslSettings, tlsSettings } from './settings-security.ts';
import { telemetrySettings } from './settings-telemetry.ts';
import { throttleSettings } from './settings-throttle.ts';

const ms = { unit: 'milliseconds' } as const;
const kibOrOff = integer({ min: -1, max: Number.MAX_SAFE_INTEGER, raisedToMin: true, unit: 'KiB' });
/** Marks a value that is derived from other settings, as in Apache. */
export const derived = -1;
const scalesWithMemory = ' The default is lower where memory is limited; see the sizing guide.';
const asClient = { fallbackText: 'all addresses; clientPortAddress if standalone without a configuration file' };

const network = {
  clientPort: cfg('clientPort', port, undefined, 'Port for clients.', {
    flag: '--client-port',
    fallbackText: '2181 without a configuration file, otherwise none',
  }),
  clientPortAddress: cfg('clientPortAddress', address, undefined, 'Address the client port is bound to.', {
    flag: '--client-address',
    fallbackText: 'all addresses; loopback if standalone without a configuration file',
  }),
  secureClientPort: cfg(
    'secureClientPort',
    port,
    undefined,
    'Port for clients that use TLS. Without clientPort it is the only one. A server.N line may name it.',
  ),
  secureClientPortAddress: cfg('secureClientPortAddress', address, undefined, 'Address of the TLS port.', asClient),
  isIpv4Only: plain(
    'java.net.preferIPv4Stack',
    boolean,
    false,
    'Host names and the default address are bound on IPv4 only.',
  ),
  clientPortUnification: property('client.portUnification', boolean, false, 'clientPort accepts TLS as well.'),
  clientPortListenBacklog: cfg(
    'clientPortListenBacklog',
    integer({ min: -1, max: 65535 }),
    -1,
    "Listen backlog of the client port; -1 uses the system's limit.",
  ),
  clientTcpKeepAlive: property('clientTcpKeepAlive', boolean, false, 'TCP keep-alive on client connections.'),
};

const storage = {
  dataDir: cfg('dataDir', path, './data', 'Directory of snapshots, and of the file myid.', {
    flag: '--data-dir',
    image: 'ZOO_DATA_DIR',
    fallbackText: './data without a configuration file, otherwise required',
  }),
  dataLogDir: cfg('dataLogDir', path, '', 'Directory of transaction logs; best on a dedicated disk.', {
    flag: '--data-log-dir',
    image: 'ZOO_DATA_LOG_DIR',
    fallbackText: 'dataDir',
  }),
  dataDirAutocreate: property('datadir.autocreate', boolean, true, 'Create the data directories if they are missing.'),
  purgeIntervalHours: hot(
    cfg(
      'autopurge.purgeInterval',
      intervalHours,
      1,
      'Interval between purges of old snapshots and logs, in hours unless it has a unit; 0 disables purging. ' +
        'If it is set at the start, purges include the files from before a takeover. ' +
        'Differs from Apache, where it is off by default, so disks fill up.',
      { image: 'ZOO_AUTOPURGE_PURGEINTERVAL' },
    ),
  ),
  snapRetainCount: hot(
    cfg(
      'autopurge.snapRetainCount',
      integer({ min: 3, raisedToMin: true, unit: 'snapshots' }),
      3,
      'Snapshots that a purge retains, with the logs they need; at least 3. Unless it is set, fewer stay if the ' +
        'volume would otherwise fill.',
      { image: 'ZOO_AUTOPURGE_SNAPRETAINCOUNT' },
    ),
  ),
  historyRetainHours: hot(
    cfg(
      'history.retainHours',
      integer({ unit: 'hours' }),
      undefined,
      'A purge also retains the snapshots and logs of this period, within history.maxSizeInMb.',
      { fallbackText: '24, or 0 if the server starts with an autopurge setting' },
    ),
  ),
  historyMaxSizeMb: hot(
    cfg(
      'history.maxSizeInMb',
      integer({ unit: 'MiB' }),
      undefined,
      'Size limit of snapshots, logs and client labels. Snapshots and purges come early enough to ' +
        'meet it, unless the tree is too large.',
      { fallbackText: '10240, or a tenth of the disk if that is less' },
    ),
  ),
  preAllocSizeKb: property('preAllocSize', integer({ unit: 'KiB' }), 65536, 'Preallocation step of log files.'),
  snapCount: hot(
    property(
      'snapCount',
      integer({ min: 2, raisedToMin: true, unit: 'transactions' }),
      undefined,
      'Transactions between snapshots, randomly reduced by up to half.',
      { fallbackText: '100000, or more for a tree above 50 MB' },
    ),
  ),
  snapSizeLimitKb: hot(
    property(
      'snapSizeLimitInKb',
      kibOrOff,
      4194304,
      'Log size that also triggers a snapshot; 0 or less disables this.',
    ),
  ),
  txnLogSizeLimitKb: hot(
    property('txnLogSizeLimitInKb', kibOrOff, -1, 'Size at which the log rolls to a new file; -1 disables this.'),
  ),
  forceSync: property('forceSync', yesNo, true, 'Sync writes to disk before acknowledging. no risks losing data.'),
  fsyncWarningThresholdMs: hot(
    property('fsync.warningthresholdms', integer(ms), 1000, 'A slower fsync is logged.', {
      alias: 'fsync.warningthresholdms',
    }),
  ),
  snapshotCompression: property(
    'snapshot.compression.method',
    word(['CHECKED', 'GZ', 'SNAPPY'], 'CHECKED'),
    'CHECKED',
    'Compression of new snapshots; all formats are always readable. With SNAPPY, new ones are written as CHECKED.',
  ),
  snapshotTrustEmpty: property('snapshot.trust.empty', boolean, false, 'Start from logs although no snapshot exists.'),
  digestEnabled: property('digest.enabled', boolean, true, 'Keep a digest of the tree with every transaction.'),
  closeSessionTxnEnabled: property(
    'closeSessionTxn.enabled',
    boolean,
    true,
    'Write the paths of removed ephemeral nodes into the transaction that closes a session.',
  ),
  serializeLastProcessedZxid: property(
    'serializeLastProcessedZxid.enabled',
    boolean,
    true,
    'Write the zxid of the last applied transaction at the end of a snapshot; needed for snapshot and restore.',
  ),
};

const sessions = {
  tickTimeMs: cfg('tickTime', integer({ min: 1, ...ms }), 3000, 'Basic unit of time; other times are multiples.', {
    flag: '--tick-time',
    image: 'ZOO_TICK_TIME',
  }),
  minSessionTimeoutMs: hot(
    cfg('minSessionTimeout', integer({ min: -1, ...ms }), derived, 'Shortest session timeout.', {
      fallbackText: '2 x tickTime',
    }),
  ),
  maxSessionTimeoutMs: hot(
    cfg('maxSessionTimeout', integer({ min: -1, ...ms }), derived, 'Longest session timeout.', {
      fallbackText: '20 x tickTime',
      image: 'ZOO_MAX_SESSION_TIMEOUT',
    }),
  ),
  localSessionsEnabled: ensemble(
    cfg('localSessionsEnabled', boolean, false, 'Create sessions as local to one server, without a transaction.'),
  ),
  localSessionsUpgradingEnabled: ensemble(
    cfg('localSessionsUpgradingEnabled', boolean, false, 'A local session becomes global with its first ephemeral.'),
  ),
  readOnlyModeEnabled: ensemble(
    plain(
      'readonlymode.enabled',
      boolean,
      false,
      'Serve read-only clients while there is no quorum. Their sessions are always local, regardless of localSessionsEnabled, and end when the server leaves read-only mode.',
    ),
  ),
};

/** Parser option for limits: a negative value is read as 0 (no limit), as in Apache. */
const none = { raisedToMin: true } as const;

const limits = {
  maxClientCnxns: hot(
    cfg('maxClientCnxns', integer(none), 60, 'Maximum connections per address; 0 is no limit.', {
      image: 'ZOO_MAX_CLIENT_CNXNS',
    }),
  ),
  maxCnxns: hot(property('maxCnxns', integer(none), 0, 'Maximum connections in total; 0 is no limit.')),
  threads: property(
    'threads',
    threadCount,
    0,
    'Worker threads that serve client sockets and cached reads. `auto` is the number of cores minus one, at most 8. ' +
      '0 uses only the main thread, which is fastest until it is saturated. Not in Apache.',
  ),
  nodeInternals: property(
    'nodeInternals',
    word(['auto', 'true', 'false']),
    'auto',
    'Whether the server uses undocumented parts of Node, for faster sockets, `threads` and garbage collection. ' +
      '`auto` uses them on the tested major versions: 20, 22, 24 and 26. Not in Apache.',
  ),
  clientInputBytesMax: hot(
    property(
      'clientInputBytesMax',
      integer({ min: 0, unit: 'bytes' }),
      fullLimits.clientInputBytesMax,
      'Memory for partially received requests of all clients. Above it, the slowest sender of the address that ' +
        'uses the most is disconnected. 0 is no limit. Not in Apache.' +
        scalesWithMemory,
    ),
  ),
  clientOutputBytesMax: hot(
    property(
      'clientOutputBytesMax',
      integer({ min: 0, unit: 'bytes' }),
      fullLimits.clientOutputBytesMax,
      'Memory for unread replies and events of all clients. Above it, the client with the most is disconnected. ' +
        '0 is no limit. Not in Apache.' +
        scalesWithMemory,
    ),
  ),
  multiReadBytesMax: hot(
    property(
      'multiRead.maxResponseBytes',
      integer({ ...none, max: Number.MAX_SAFE_INTEGER, unit: 'bytes' }),
      64 << 20,
      'Data and child names that one multiRead may return; above it, the request fails with BadArguments. ' +
        '0 is no limit. The default is at least four times jute.maxbuffer.',
    ),
  ),
  watchBytesMax: hot(
    property(
      'watchBytesMax',
      integer({ min: 0, unit: 'bytes' }),
      fullLimits.watchBytesMax,
      'Memory for the watches of one connection: 100 bytes and the path for each. Further ones are refused with ' +
        'BadArguments. 0 is no limit. Not in Apache.' +
        scalesWithMemory,
    ),
  ),
  watchTotalBytesMax: hot(
    property(
      'watchTotalBytesMax',
      integer({ min: 0, unit: 'bytes' }),
      fullLimits.watchTotalBytesMax,
      'Memory for the watches of all connections, counted as for watchBytesMax. Connections with few watches may ' +
        'use an eighth more.' +
        scalesWithMemory,
    ),
  ),
  sessionlessCnxnTimeoutMs: property(
    'nio.sessionlessCnxnTimeout',
    integer({ min: 1, ...ms }),
    10000,
    'Time a new connection has to establish a session.',
  ),
  globalOutstandingLimit: hot(
    property(
      'globalOutstandingLimit',
      integer({ min: 1, unit: 'requests' }),
      1000,
      'Above this many outstanding requests, the server stops reading from connections that have any.',
    ),
  ),
  juteMaxBuffer: plain(
    'jute.maxbuffer',
    integer({ min: 64, unit: 'bytes' }),
    0xfffff,
    'Maximum size of a request, and therefore of znode data. Clients apply the same limit to replies. ' +
      'Capped at 64 MiB.',
  ),
  juteMaxBufferExtra: property(
    'jute.maxbuffer.extrasize',
    integer({ min: 1024, raisedToMin: true, unit: 'bytes' }),
    derived,
    'Bytes by which a record in the log or between servers may exceed a request.',
    { fallbackText: 'jute.maxbuffer' },
  ),
  ...throttleSettings,
};

const nodes = {
  extendedTypesEnabled: property('extendedTypesEnabled', boolean, false, 'Enable TTL nodes.'),
  emulate353TtlNodes: property('emulate353TTLNodes', boolean, false, 'Read TTL nodes as release 3.5.3 wrote them.'),
  enforceQuota: property('enforceQuota', boolean, false, 'Refuse writes beyond a hard quota.'),
  treeBytesMax: hot(
    property(
      'treeBytesMax',
      integer({ min: 0, max: Number.MAX_SAFE_INTEGER, unit: 'bytes' }),
      0,
      "Size of the tree above which writes that grow it fail with BadArguments; 0 means no limit. The leader's " +
        'value applies. See the sizing guide. Not in Apache.',
      { fallbackText: 'under half of the memory' },
    ),
  ),
  keeperExtensions: property(
    'keeper.extensions',
    boolean,
    false,
    "Serve ClickHouse Keeper's extensions of the client protocol. Writes need it on the leader too. Not in Apache.",
  ),
  containerCheckIntervalMs: plain(
    'znode.container.checkIntervalMs',
    integer({ min: 1, ...ms }),
    60000,
    'Interval between checks for empty containers and expired TTL nodes; at least 20 is used.',
  ),
  containerMaxPerMinute: plain(
    'znode.container.maxPerMinute',
    integer({ min: 1 }),
    10000,
    'Maximum container and TTL node deletions per minute.',
  ),
  containerMaxNeverUsedMs: plain(
    'znode.container.maxNeverUsedIntervalMs',
    integer({ max: Number.MAX_SAFE_INTEGER, ...ms }),
    0,
    'A container that never had a child is removed after this time; 0 is never. ZooKeeper 3.10 defaults to 300000.',
  ),
};

const security = {
  skipAcl: property('skipACL', yesNo, false, 'Do not check access control lists.'),
  digestAuthEnabled: property('DigestAuthenticationProvider.enabled', boolean, true, 'Enable the digest scheme.'),
  superDigest: property(
    'DigestAuthenticationProvider.superDigest',
    secret,
    undefined,
    'user:<digest> of the super user, who bypasses all ACLs. Any user name is allowed.',
  ),
  digestAlgorithm: property(
    'DigestAuthenticationProvider.digestAlg',
    hash,
    'sha1',
    'Hash algorithm of the digest scheme, by its Java name. Must match wherever digests are generated.',
  ),
  useForwardedFor: property(
    'IPAuthenticationProvider.usexforwardedfor',
    boolean,
    false,
    'Take the address of AdminServer callers from the last entry of X-Forwarded-For. Only behind a proxy that sets it.',
  ),
  enforceAuthEnabled: property(
    'enforce.auth.enabled',
    boolean,
    false,
    'Clients must authenticate by one of enforce.auth.schemes.',
  ),
  enforceAuthSchemes: property(
    'enforce.auth.schemes',
    list,
    [],
    'Schemes that enforce.auth.enabled accepts: digest, ip, sasl, x509.',
  ),
};

const operations = {
  fourLetterWhitelist: property(
    '4lw.commands.whitelist',
    list,
    undefined,
    'Enabled four-letter words, * for all. Differs from Apache: by default, read-only words that reveal no ' +
      'clients are open to all callers, and the rest to local callers.',
    { image: 'ZOO_4LW_COMMANDS_WHITELIST', fallbackText: 'see below' },
  ),
  adminEnabled: property('admin.enableServer', boolean, true, 'AdminServer, metrics and probes over HTTP.', {
    flag: '--admin',
    image: 'ZOO_ADMINSERVER_ENABLED',
  }),
  adminAddress: property(
    'admin.serverAddress',
    address,
    '127.0.0.1',
    'Address of the AdminServer. Differs from Apache, which listens on all addresses.',
    { flag: '--admin-address' },
  ),
  adminPort: property('admin.serverPort', port, 8080, 'Port of the AdminServer.', { flag: '--admin-port' }),
  adminAllowedHosts: property(
    'admin.allowedHosts',
    list,
    [] as readonly string[],
    'Host header values that the AdminServer accepts in addition to IP addresses, localhost, and the names of this ' +
      'machine and the members; * is any. Protects against DNS rebinding.',
  ),
  adminCommandUrl: property('admin.commandURL', path, '/commands', 'URL path of the admin commands.'),
  adminRateLimitMs: property(
    'admin.rateLimiterIntervalInMS',
    integer(ms),
    300000,
    'Minimum interval between two snapshot commands, and between two restore commands.',
  ),
  adminSnapshotEnabled: property('admin.snapshot.enabled', boolean, true, 'Enable the snapshot command.'),
  adminRestoreEnabled: property('admin.restore.enabled', boolean, true, 'Enable the restore command.'),
  adminPortUnification: property('admin.portUnification', boolean, false, 'HTTP and HTTPS on one port.'),
  adminForceHttps: property(
    'admin.forceHttps',
    boolean,
    false,
    'HTTPS only. As in Apache, it uses the files of ssl.quorum.*, unless admin.certificates=clients.',
  ),
  adminCertificates: property(
    'admin.certificates',
    word(['members', 'clients']),
    'members',
    'With clients, the AdminServer offers HTTPS with the files of ssl.*, and listens on all addresses unless ' +
      'admin.serverAddress is set. Other machines get only probes and metrics without an identity, and the ACL of / ' +
      'makes none of them an administrator. Not in Apache.',
  ),
  adminNeedClientAuth: property('admin.needClientAuth', boolean, false, 'Require a client certificate.'),
  metricsProvider: cfg(
    'metricsProvider.className',
    text,
    '',
    'A name that ends in PrometheusMetricsProvider opens the port metricsProvider.httpPort and changes the form of ' +
      'mntr as in Apache. The AdminServer has /metrics in any case.',
    { fallbackText: 'DefaultMetricsProvider' },
  ),
  metricsAddress: cfg('metricsProvider.httpHost', address, '0.0.0.0', 'Address of the metrics port.', asClient),
  metricsPort: cfg('metricsProvider.httpPort', portOrOff, 7000, 'HTTP port for Prometheus metrics.'),
  metricsExportProcess: cfg('metricsProvider.exportJvmInfo', boolean, true, 'Also export process metrics.'),
  logLevel: hot(
    start('logLevel', word(['trace', 'debug', 'info', 'warn', 'error', 'fatal']), 'info', 'Minimum log level.', {
      flag: '--log-level',
      env: 'LOG_LEVEL',
      image: 'ZOO_LOG_LEVEL',
    }),
  ),
  logFormat: start('logFormat', word(['auto', 'json', 'pretty']), 'auto', 'auto is pretty on a terminal, else JSON.', {
    flag: '--log-format',
    env: 'LOG_FORMAT',
  }),
};

/** The settings grouped by section, in the order of docs/reference/settings.md. */
export const chapters = {
  'Client port': network,
  'Data on disk': storage,
  Sessions: sessions,
  'Limits and throttling': limits,
  'Kinds of nodes': nodes,
  'Access control': security,
  TLS: tlsSettings,
  'TLS on the metrics port': metricsTlsSettings,
  SASL: saslSettings,
  'Audit log': auditSettings,
  'Operations and logging': operations,
  'Console and HTTP API': consoleSettings,
  'Traces and slow requests': telemetrySettings,
  Ensembles: ensembleSettings,
};

export const settings = {
  ...network,
  ...storage,
  ...sessions,
  ...limits,
  ...nodes,
  ...security,
  ...tlsSettings,
  ...saslSettings,
  ...auditSettings,
  ...operations,
  ...metricsTlsSettings,
  ...consoleSettings,
  ...telemetrySettings,
  ...ensembleSettings,
};

export type SettingName = keyof typeof settings;

type ValueOf<S> = S extends Setting<infer T> ? T : never;

/** The parsed value of every setting, keyed by its name in `settings`. */
export type SettingValues = { readonly [N in SettingName]: ValueOf<(typeof settings)[N]> };
