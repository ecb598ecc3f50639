// The table of AdminServer commands, served by admin-server.ts.

import { environment, systemProperties, versionDirectory } from '@corral/member';
import type { ConnectionStatus, ServerStatus } from '@corral/member';
import { zxidHex } from '@corral/protocol';
import type { AdminAnswers, AdminCommandName, AdminConnection } from '@corral/protocol';
import * as ensemble from './ensemble-commands.ts';
import type { Caller } from './command-callers.ts';
import type { Answer, Call } from './json.ts';
import { dump, monitor, signed, watches, watchesByPath } from './naming-commands.ts';
import * as session from './session-commands.ts';
import * as settings from './settings-commands.ts';
import type { PrivilegedName } from './snapshot-commands.ts';
import { voteCommands } from './vote-commands.ts';

/** The names of the admin commands, except the privileged ones of snapshot-commands.ts. */
type CommandName = Exclude<AdminCommandName, PrivilegedName>;

export interface Command<Name extends CommandName = CommandName> {
  readonly name: Name;
  /** The command's description in the generated documentation. */
  readonly meaning: string;
  readonly aliases: readonly string[];
  /** If true, the command also works while the server is not serving clients. */
  readonly always?: boolean;
  /** `changes` requires POST and an identity. `showsClients` requires an identity from remote callers. */
  readonly guard?: 'changes' | 'showsClients';
  /** Lets a state-changing command work with GET too, as in Apache. A local caller then needs no identity. */
  readonly allowsGet?: true;
  /** Returns the fields that precede `command` and `error` in the response. A returned `error` is printed first. */
  readonly run: (
    facts: ServerStatus,
    query: Call['query'],
    describe: Call['describe'],
    caller: Caller,
  ) => Answer<Name> | Promise<Answer<Name>>;
}

const nothing = (): Answer<'ruok'> => ({});

export const commands: readonly { [Name in CommandName]: Command<Name> }[CommandName][] = [
  {
    name: 'configuration',
    meaning: 'The current ports, directories, limits and timeouts.',
    aliases: ['conf', 'config'],
    run: configuration,
  },
  {
    name: 'connection_stat_reset',
    meaning: 'Resets the statistics of all connections.',
    aliases: ['crst'],
    allowsGet: true,
    guard: 'changes',
    run: resetConnections,
  },
  {
    name: 'connections',
    meaning: 'Every client connection, with its session and statistics.',
    aliases: ['cons'],
    guard: 'showsClients',
    run: (facts) => connectionLists(facts, connectionFields),
  },
  {
    name: 'decision',
    meaning: 'The proposal, ACK and commit times of a write. Takes `zxid=0x...`. Not in Apache.',
    aliases: [],
    always: true,
    run: ensemble.decision,
  },
  {
    name: 'delete_watchers',
    meaning: 'Live sessions that saw a delete. Takes `path=/...` and `after=0x...`. Not in Apache.',
    aliases: [],
    guard: 'showsClients',
    run: session.deleteWatchers,
  },
  { name: 'dirs', meaning: 'Sizes of dataDir and dataLogDir in bytes.', aliases: [], run: directories },
  {
    name: 'dump',
    meaning: 'Sessions by the time at which they expire, and their ephemeral nodes.',
    aliases: [],
    guard: 'showsClients',
    run: dump,
  },
  {
    name: 'end_session',
    meaning: 'Ends the session `id=0x...`, wherever its client is connected. Not in Apache.',
    aliases: [],
    always: true,
    guard: 'changes',
    run: session.end,
  },
  {
    name: 'environment',
    meaning: 'Versions, user, directories and machine of the process.',
    aliases: ['env', 'envi'],
    always: true,
    run: (facts) => Object.fromEntries(environment(facts)),
  },
  {
    name: 'get_trace_mask',
    meaning: 'The mask that `set_trace_mask` has set.',
    aliases: ['gtmk'],
    always: true,
    run: (facts) => ({ tracemask: facts.traceMask() }),
  },
  { name: 'hash', meaning: 'Digests of the tree after recent transactions.', aliases: [], run: hash },
  {
    name: 'initial_configuration',
    meaning: 'The configuration file as it was read at the start, without secrets.',
    aliases: ['icfg'],
    run: (facts) => ({ initial_configuration: facts.initialConfiguration }),
  },
  {
    name: 'is_read_only',
    meaning: 'Whether the server is in read-only mode.',
    aliases: ['isro'],
    run: (facts) => ({ read_only: facts.mode() === 'read-only' }),
  },
  { name: 'last_snapshot', meaning: 'Zxid and time of the last snapshot.', aliases: ['lsnp'], run: lastSnapshot },
  { name: 'leader', meaning: 'The id and address of the leader.', aliases: ['lead'], run: ensemble.leader },
  {
    name: 'learners',
    meaning: 'On a leader: the sync type and last zxid of each follower and observer. Not in Apache.',
    aliases: [],
    run: ensemble.learners,
  },
  { name: 'monitor', meaning: 'All metrics, as `mntr` shows them.', aliases: ['mntr'], run: monitor },
  {
    name: 'observer_connection_stat_reset',
    meaning: 'Does nothing: Corral keeps no statistics of observer connections.',
    aliases: ['orst'],
    allowsGet: true,
    guard: 'changes',
    run: nothing,
  },
  { name: 'observers', meaning: 'On a leader: the observers.', aliases: ['obsr'], run: ensemble.observers },
  { name: 'ruok', meaning: 'Returns no error if the server is serving.', aliases: [], run: nothing },
  {
    name: 'server_stats',
    meaning: 'Role, load, latencies and last transaction of the server.',
    aliases: ['srvr'],
    run: serverStats,
  },
  {
    name: 'session',
    meaning: "This server's record of the live or ended session `id=0x...`. Not in Apache.",
    aliases: [],
    always: true,
    guard: 'showsClients',
    run: session.view,
  },
  {
    name: 'set_budgets',
    meaning:
      'Deprecated: use `set_settings`. Sets `perAddress=N` and `perIdentity=N`, the settings `budget.*`, until this server restarts. Not in Apache.',
    aliases: [],
    always: true,
    guard: 'changes',
    run: settings.setBudgets,
  },
  {
    name: 'set_settings',
    meaning:
      'Changes hot settings, given as `key=value`, until this server restarts: all of them or none. Not in Apache.',
    aliases: [],
    always: true,
    guard: 'changes',
    run: settings.change,
  },
  {
    name: 'set_trace_mask',
    meaning: 'Stores `traceMask=N`, which has no effect.',
    aliases: ['stmk'],
    allowsGet: true,
    always: true,
    guard: 'changes',
    run: setTraceMask,
  },
  {
    name: 'settings',
    meaning: 'Every setting: its value now and at the start, and whether it is hot. Without secrets. Not in Apache.',
    aliases: [],
    always: true,
    guard: 'showsClients',
    run: settings.list,
  },
  {
    name: 'stat_reset',
    meaning: 'Resets the counters, summaries and latencies of `monitor`, but not the totals of /metrics.',
    aliases: ['srst'],
    allowsGet: true,
    guard: 'changes',
    run: resetStatistics,
  },
  {
    name: 'stats',
    meaning: '`server_stats`, and the connections in brief.',
    aliases: ['stat'],
    guard: 'showsClients',
    run: (facts) => ({ ...serverStats(facts), ...connectionLists(facts, briefFields) }),
  },
  {
    name: 'system_properties',
    meaning: 'Settings under the names of the system properties of the Java server.',
    aliases: ['sysp'],
    always: true,
    run: (facts) => Object.fromEntries(systemProperties(facts)),
  },
  ...voteCommands,
  { name: 'voting_view', meaning: 'The members that vote.', aliases: [], run: ensemble.votingView },
  {
    name: 'watch_summary',
    meaning: 'Numbers of watches, of watched paths and of connections that watch.',
    aliases: ['wchs'],
    run: watchSummary,
  },
  { name: 'watches', meaning: 'Watched paths by session.', aliases: ['wchc'], guard: 'showsClients', run: watches },
  {
    name: 'watches_by_path',
    meaning: 'Sessions by watched path.',
    aliases: ['wchp'],
    guard: 'showsClients',
    run: watchesByPath,
  },
  {
    name: 'zabstate',
    meaning: 'The Zab phase, epochs and addresses of this member.',
    aliases: [],
    always: true,
    run: ensemble.zabState,
  },
];

function configuration(facts: ServerStatus): Answer<'configuration'> & { secure_client_port?: number } {
  const config = { ...facts.config, ...facts.assignedPorts };
  return {
    client_port: config.clientPort ?? -1,
    // secure_client_port is a Corral addition. The CLI uses it to distinguish servers on the same host.
    ...(config.secureClientPort !== undefined && { secure_client_port: config.secureClientPort }),
    data_dir: versionDirectory(config.dataDir),
    data_log_dir: versionDirectory(config.dataLogDir),
    tick_time: config.tickTimeMs,
    max_client_cnxns: config.maxClientCnxns,
    min_session_timeout: config.minSessionTimeoutMs,
    max_session_timeout: config.maxSessionTimeoutMs,
    server_id: config.serverId,
    client_port_listen_backlog: config.clientPortListenBacklog,
  };
}

function resetConnections(facts: ServerStatus): Answer<'connection_stat_reset'> {
  facts.resetConnectionStats();
  return {};
}

function resetStatistics(facts: ServerStatus): Answer<'stat_reset'> {
  facts.resetServerStats();
  facts.metrics.reset();
  return {};
}

function briefFields(connection: ConnectionStatus): AdminConnection {
  return {
    remote_socket_address: connection.address,
    interest_ops: connection.interestOps,
    outstanding_requests: connection.outstanding,
    packets_received: connection.received,
    packets_sent: connection.sent,
  };
}

function connectionFields(connection: ConnectionStatus): AdminConnection {
  if (connection.sessionId === 0n) return briefFields(connection);
  return {
    ...briefFields(connection),
    session_id: signed(connection.sessionId),
    last_operation: connection.lastOperation,
    established: connection.establishedAt,
    session_timeout: connection.sessionTimeoutMs,
    last_cxid: connection.lastCxid,
    last_zxid: connection.lastZxid,
    last_response_time: connection.lastResponseAt,
    last_latency: connection.lastLatency,
    min_latency: connection.minLatency,
    avg_latency: connection.avgLatency,
    max_latency: connection.maxLatency,
    ...(connection.name !== undefined && { client_name: connection.name }),
  };
}

function connectionLists(
  facts: ServerStatus,
  fieldsOf: (connection: ConnectionStatus) => AdminConnection,
): AdminAnswers['connections'] {
  const plain: AdminConnection[] = [];
  const secure: AdminConnection[] = [];
  for (const connection of facts.connections()) (connection.secure ? secure : plain).push(fieldsOf(connection));
  return { connections: plain, secure_connections: secure };
}

function directories(facts: ServerStatus): Answer<'dirs'> {
  const bytes = facts.directoryBytes();
  return { datadir_size: bytes.dataDir, logdir_size: bytes.dataLogDir };
}

function hash(facts: ServerStatus): Answer<'hash'> {
  return {
    digests: facts.digests().map(({ zxid, digest, version }) => ({ zxid, digest, digest_version: version })),
  };
}

function lastSnapshot(facts: ServerStatus): Answer<'last_snapshot'> {
  const snapshot = facts.lastSnapshot();
  return {
    zxid: zxidHex(snapshot?.zxid ?? -1),
    timestamp: snapshot === undefined ? -1 : Math.floor(snapshot.takenAt / 1000),
  };
}

function serverStats(facts: ServerStatus): AdminAnswers['server_stats'] {
  const gauges = facts.gauges();
  const bytes = facts.directoryBytes();
  const responses = {
    last_buffer_size: gauges.last_client_response_size,
    min_buffer_size: gauges.min_client_response_size,
    max_buffer_size: gauges.max_client_response_size,
  };
  return {
    version: facts.version,
    read_only: facts.mode() === 'read-only',
    server_stats: {
      packets_sent: gauges.packets_sent,
      packets_received: gauges.packets_received,
      fsync_threshold_exceed_count: facts.slowFsyncs(),
      client_response_stats: responses,
      data_dir_size: bytes.dataDir,
      log_dir_size: bytes.dataLogDir,
      provider_null: false,
      last_processed_zxid: facts.lastZxid(),
      server_state: facts.mode(),
      outstanding_requests: gauges.outstanding_requests,
      avg_latency: gauges.avg_latency,
      max_latency: gauges.max_latency,
      min_latency: gauges.min_latency,
      num_alive_client_connections: gauges.num_alive_connections,
      auth_failed_count: gauges.auth_failed_count,
      non_mtlsremote_conn_count: gauges.non_mtls_remote_conn_count,
      non_mtlslocal_conn_count: gauges.non_mtls_local_conn_count,
      uptime: gauges.uptime,
    },
    client_response: responses,
    node_count: gauges.znode_count,
  };
}

function setTraceMask(facts: ServerStatus, query: Readonly<Record<string, string>>): Answer<'set_trace_mask'> {
  const mask = query['traceMask'];
  if (mask === undefined || !/^-?\d{1,19}$/.test(mask)) return { error: 'traceMask: expected a number' };
  facts.setTraceMask(BigInt.asIntN(64, BigInt(mask)));
  return { tracemask: facts.traceMask() };
}

function watchSummary(facts: ServerStatus): Answer<'watch_summary'> {
  const { connections, paths, watches: total } = facts.watchCounts();
  return { num_connections: connections, num_paths: paths, num_total_watches: total };
}
