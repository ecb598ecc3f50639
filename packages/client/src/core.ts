// The client for any platform: nothing here imports a module of Node. Callers provide the transport, such as a WebSocket in
// a browser. The main entry of the package adds TCP, TLS and tracing for Node.

// Connecting: `connect` waits for the session, `createClient` returns at once.
export { connect, createClient } from './create-client.ts';
export type { CommonClientOptions, TransportOption } from './create-client.ts';
export type { ClientOptions } from './aliases.ts';
export type { AddressInput, AddressProvider } from './address-source.ts';
export type { Client, ScopeOptions } from './client.ts';
export type {
  ClientEvents,
  CloseOptions,
  ConnectLimits,
  Reconnecting,
  SessionChange,
  SlowStream,
  StatusEvent,
} from './lifecycle.ts';
export type { WatchOption } from './reads.ts';
export type { CallOptions, ConnectionStats } from './connection.ts';
export type { ClientState } from './session-events.ts';
export type { SessionState } from './handshake.ts';

// Options and results of calls.
export type { CreateOptions, VersionOptions } from './requests.ts';
export type { ParentOptions } from './create.ts';
export type { RepeatOptions } from './idempotent.ts';
export type { UpdateOptions } from './update.ts';
export type { EnsurePathOptions, PutOptions } from './whole-paths.ts';
export type { EnsembleConfiguration, MembershipChange } from './ensemble.ts';
export type {
  Acl,
  AclName,
  AclResult,
  Children,
  Created,
  Data,
  DataInput,
  Identity,
  Stat,
  Version,
} from './results.ts';
export type { Multi, MultiRead, Settled } from './multi.ts';
// Permission bits for access control lists, and the kinds of node.
export { perms } from '@corral/protocol';
export type { CreateMode } from '@corral/protocol';

// Codecs: text, and JSON with a schema of any library that follows Standard Schema.
export { json, SchemaError, text } from './codec.ts';
export type { Codec, SchemaIssue, SchemaResult, StandardSchema } from './codec.ts';

// Watches.
export type { NodeEventType, PersistentKind, WatchEvent, WatchEventType, WatchListener } from './watches.ts';
export type { StreamEvent, WatchStream, WatchStreamOptions } from './watch-stream.ts';
export type { RemoveKind } from './watching.ts';

// Errors: catch ZkError and branch on its code with `ZkError.is`.
export {
  AuthFailedError,
  BadVersionError,
  ClosedError,
  ConnectError,
  ConnectionLossError,
  InvalidDataError,
  MultiError,
  NoAuthError,
  NodeExistsError,
  NoNodeError,
  NotEmptyError,
  OperationTimeoutError,
  SessionExpiredError,
  ZkError,
} from './errors.ts';
export type { AttemptFailure, ZkErrorCode, ZkErrorDetails, ZkErrorOp } from './errors.ts';

// SASL authentication: DIGEST-MD5 is built in, other mechanisms implement the same interface.
export { digestMd5 } from './sasl/digest-md5.ts';
export type { DigestMd5Options } from './sasl/digest-md5.ts';
export type { SaslExchange, SaslMechanism } from './sasl/mechanism.ts';

// Connection strings, for tools that need their parts.
export { parseAddress } from './connection-string.ts';
export type { Address } from './connection-string.ts';

// For authors of recipes: shared listeners of a signal, decoding, checks of options.
export { onAbort } from './abort.ts';
export { decodeData } from './reads.ts';
export { checkOptions, kinds } from './check-options.ts';
export type { OptionCheck } from './check-options.ts';

// Transports and clocks, for tests and other platforms.
export { systemClock } from './clock.ts';
export type { Clock, WithOptionalUuid } from './clock.ts';
export { exponentialBackoff } from './backoff.ts';
export type { RetryDelay } from './backoff.ts';
export type { Endpoint, Link, LinkEvents, Target, Transport } from './transport.ts';

// Tracing.
export type { ConnectTrace, RequestTrace, Tracer, WatchTrace } from './tracing.ts';
