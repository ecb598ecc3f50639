// The JSON response of each AdminServer command, shared by the server and the tools. Names and fields are those of
// ZooKeeper 3.9, and extensions are marked. They are types, not interfaces, so that each is assignable to a Record.

import type { SelfCheck } from './self-check.ts';

/** A 64-bit integer, written to JSON with all its digits. */
type Long = number | bigint;

type ResponseSizes = {
  readonly last_buffer_size: number;
  readonly min_buffer_size: number;
  readonly max_buffer_size: number;
};

export type AdminConnection = {
  readonly remote_socket_address: string;
  readonly interest_ops: number;
  readonly outstanding_requests: number;
  readonly packets_received: number;
  readonly packets_sent: number;
  /** This field and those below are absent until the connection has a session, and always in `stats`. */
  readonly session_id?: Long;
  readonly last_operation?: string;
  readonly established?: number;
  readonly session_timeout?: number;
  readonly last_cxid?: number;
  readonly last_zxid?: number;
  readonly last_response_time?: number;
  readonly last_latency?: number;
  readonly min_latency?: number;
  readonly avg_latency?: number;
  readonly max_latency?: number;
  /** Not in Apache; absent unless the client gave itself a name. */
  readonly client_name?: string;
};

type Connections = {
  readonly connections: readonly AdminConnection[];
  readonly secure_connections: readonly AdminConnection[];
};

type ServerStats = {
  readonly version: string;
  readonly read_only: boolean;
  readonly server_stats: {
    readonly packets_sent: number;
    readonly packets_received: number;
    readonly fsync_threshold_exceed_count: number;
    readonly client_response_stats: ResponseSizes;
    readonly data_dir_size: number;
    readonly log_dir_size: number;
    readonly provider_null: boolean;
    readonly last_processed_zxid: number;
    readonly server_state: string;
    readonly outstanding_requests: number;
    readonly avg_latency: number;
    readonly max_latency: number;
    readonly min_latency: number;
    readonly num_alive_client_connections: number;
    readonly auth_failed_count: number;
    readonly non_mtlsremote_conn_count: number;
    readonly non_mtlslocal_conn_count: number;
    readonly uptime: number;
  };
  readonly client_response: ResponseSizes;
  readonly node_count: number;
};

/** The addresses of one port of a member; an empty object at a standalone server. */
type AddressSet = {
  readonly empty?: boolean;
  readonly all_addresses?: readonly string[];
  readonly wildcard_addresses?: readonly string[];
  readonly all_ports?: readonly number[];
  readonly all_host_strings?: readonly string[];
  readonly all_reachable_addresses_or_all?: readonly string[];
  readonly reachable_or_one?: string | null;
  readonly one?: string | null;
};

/** `at` is Unix time in ms. `after_ms` counts from the proposal, and is null if that was not recorded. */
type DecisionStep = { readonly at: number; readonly after_ms: number | null };

/** One row of the table of settings at one server. Values are written as in a file; null is unset; secrets are masked. */
export type AdminSetting = {
  readonly key: string;
  /** The current value. */
  readonly value: string | null;
  /** The value at startup. */
  readonly started: string | null;
  /** Where the value at startup came from, such as `zoo.cfg:7`, `--client-port` or `default`. */
  readonly source: string;
  readonly default: string;
  /** True if the setting can be changed without a restart. */
  readonly hot: boolean;
  readonly chapter: string;
  readonly expects: string;
  readonly meaning: string;
};

export type AdminSettingChange = {
  readonly key: string;
  readonly before: string | null;
  readonly value: string | null;
  /** Instructions for keeping the value across a restart. */
  readonly keep: string;
};

type Nothing = Readonly<Record<string, never>>;

/** Responses by command name. Each also has `command` and `error`, and only those if `error` is not null. */
export type AdminAnswers = {
  /** Corral-only command: accepts a configuration version that an unknown server announces. */
  readonly accept_config: { readonly server_id: number };
  /** Not in Apache. */
  readonly admin_socket: { readonly directory: string; readonly instance: string };
  readonly configuration: {
    readonly client_port: number;
    readonly data_dir: string;
    readonly data_log_dir: string;
    readonly tick_time: number;
    readonly max_client_cnxns: number;
    readonly min_session_timeout: number;
    readonly max_session_timeout: number;
    readonly server_id: number;
    readonly client_port_listen_backlog: number;
  };
  readonly connection_stat_reset: Nothing;
  readonly connections: Connections;
  /**
   * Corral-only command: how a transaction was committed. `prepare` and `decide` are null if not seen by this server.
   */
  readonly decision: {
    readonly zxid: string;
    readonly asked_server: number;
    readonly prepare: { readonly proposed_by: number; readonly at: number } | null;
    readonly accept: readonly (DecisionStep & { readonly accepted_by: number })[];
    readonly decide: DecisionStep | null;
  };
  /** Not in Apache: the live sessions whose watches on this server saw a delete since `recording_since`. */
  readonly delete_watchers: {
    readonly server_id: number;
    readonly members: number;
    readonly recording_since: number;
    readonly sessions: readonly { readonly id: string; readonly client: string | null }[];
  };
  readonly dirs: { readonly datadir_size: number; readonly logdir_size: number };
  readonly dump: {
    readonly expiry_time_to_session_ids: Readonly<Record<string, readonly Long[]>>;
    readonly session_id_to_ephemeral_paths: Readonly<Record<string, readonly string[]>>;
  };
  /** Not in Apache: the closed session, and the number of ephemeral nodes deleted with it. */
  readonly end_session: { readonly session: string; readonly ephemerals: number };
  readonly environment: Readonly<Record<string, string>>;
  readonly get_trace_mask: { readonly tracemask: Long };
  /** Corral-only command: returns the id of the leader that handed over its leadership. */
  readonly hand_over: { readonly handed_over_by: number };
  /** Corral-only command: like `hand_over`, with a chosen successor. `leader` then tells who has taken over. */
  readonly hand_over_to: { readonly handed_over_by: number };
  readonly hash: {
    readonly digests: readonly { readonly zxid: number; readonly digest: Long; readonly digest_version: number }[];
  };
  readonly initial_configuration: { readonly initial_configuration: string };
  /** Corral-only command: lets a server without data vote in a new ensemble. */
  readonly initialize: { readonly server_id: number };
  readonly is_read_only: { readonly read_only: boolean };
  /** Time in seconds since 1970; -1 before the first snapshot. */
  readonly last_snapshot: { readonly zxid: string; readonly timestamp: number };
  readonly leader: { readonly is_leader: boolean; readonly leader_id: number; readonly leader_ip: string };
  /** Corral-only command: lists the leader's learners. */
  readonly learners: {
    readonly learners: readonly {
      readonly sid: number;
      readonly type: 'observer' | 'follower';
      readonly remote_socket_address: string;
      readonly established: number;
      readonly synced: boolean;
      readonly synchronised_by: string;
      readonly last_zxid: string;
      readonly queued_bytes: number;
    }[];
  };
  /** Contains `version`, `server_state`, every metric and, in an ensemble, `peer_state`. */
  readonly monitor: Readonly<Record<string, string | number>>;
  readonly observer_connection_stat_reset: Nothing;
  readonly observers: {
    readonly synced_observers: number;
    readonly observers: readonly {
      readonly remote_socket_address: string;
      readonly sid: number;
      readonly established: number;
      readonly queued_packets_size: number;
      readonly last_zxid: number;
    }[];
  };
  readonly restore: { readonly last_zxid: number };
  /** Corral-only command: the history with which a member votes after its restart. */
  readonly restore_vote: { readonly server_id: number } & VotingHistory;
  readonly ruok: Nothing;
  readonly server_stats: ServerStats;
  /** Not in Apache. `view` is the `SessionView` of the HTTP API, whose schema describes it. */
  readonly session: { readonly view: { readonly server: number } };
  /** Not in Apache: the current limits in requests per second. */
  readonly set_budgets: { readonly per_address: number; readonly per_identity: number };
  /** Corral-only command: changes settings at runtime. `server_id` is 0 on a standalone server. */
  readonly set_settings: {
    readonly server_id: number;
    readonly changes: readonly AdminSettingChange[];
    readonly notices: readonly string[];
  };
  /** Corral-only command: lists this server's settings. */
  readonly settings: { readonly server_id: number; readonly settings: readonly AdminSetting[] };
  readonly set_trace_mask: { readonly tracemask: Long };
  readonly shed_connections: { readonly connections_shed: number; readonly percentage_requested: number };
  readonly snapshot: Nothing;
  readonly stat_reset: Nothing;
  readonly stats: ServerStats & Connections;
  readonly system_properties: Readonly<Record<string, string>>;
  /** Not in Apache. `admin_port` and `leader_id` are -1 when there is none. */
  readonly vote: {
    readonly server_id: number;
    readonly client_ports: readonly number[];
    readonly admin_port: number;
    /** The addresses that the AdminServer has bound. Empty if its port could not be opened. */
    readonly admin_addresses: readonly string[];
    /** True if the admin port accepts only HTTPS. */
    readonly admin_https: boolean;
    /** The setting `admin.certificates`: with `clients`, use HTTPS and the client's certificate. Absent before 0.4. */
    readonly admin_certificates?: 'members' | 'clients';
    readonly is_voter: boolean;
    readonly has_vote: boolean;
    /** A guard withholds the vote, whatever the role of this server is. */
    readonly is_suspended: boolean;
    readonly has_data: boolean;
    readonly history_id: string | null;
    /** Changes with every start; null for an embedded server. */
    readonly start_id: string | null;
    /** The committed configuration, then that of an unfinished reconfiguration. */
    readonly configs: readonly string[];
    /** The setting `reconfigEnabled`. Absent before 0.5, like the next field. */
    readonly reconfig_enabled?: boolean;
    /** False if reconfiguration is enabled, but the server could not write beside its zoo.cfg when it started. */
    readonly can_store_config?: boolean;
    /** The history that the member votes with, or would after `restore_vote`. Null until it has read its files: ask again. */
    readonly history: VotingHistory | { readonly error: string } | null;
    /** Absent before 0.5. */
    readonly self_check?: SelfCheck;
    readonly leader_id: number;
    readonly obstacles: readonly { readonly kind: string; readonly reason: string; readonly repair: string }[];
  };
  readonly voting_view: {
    readonly current_config: Readonly<
      Record<
        string,
        {
          readonly server_addresses: readonly string[];
          readonly election_addresses: readonly string[];
          readonly client_address: string;
          readonly learner_type: string;
        }
      >
    >;
  };
  readonly watch_summary: {
    readonly num_connections: number;
    readonly num_paths: number;
    readonly num_total_watches: number;
  };
  readonly watches: { readonly session_id_to_watched_paths: Readonly<Record<string, readonly string[]>> };
  readonly watches_by_path: { readonly path_to_session_ids: Readonly<Record<string, readonly Long[]>> };
  readonly zabstate: {
    readonly myid: number;
    readonly is_leader: boolean;
    readonly quorum_address: AddressSet;
    readonly election_address: AddressSet;
    readonly client_address: string;
    readonly voting: boolean;
    readonly last_zxid: string;
    readonly zab_epoch: number;
    readonly zab_counter: number;
    readonly zabstate: string;
    /** Not in Apache, and only on members: the epoch files, and the leader's id or -1. */
    readonly accepted_epoch?: number;
    readonly current_epoch?: number;
    readonly leader_id?: number;
  };
};

export type AdminCommandName = keyof AdminAnswers;

type VotingHistory = Readonly<{ zxid: string; epoch: number; losses: readonly string[] }>;
