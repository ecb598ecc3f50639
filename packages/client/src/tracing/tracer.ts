// The interface for tracing: requests, attempts to connect, watch events. Traces have paths but never data.

import type { OpName } from '@corral/protocol';
import type { WatchEventType } from '../calls/watch-registry.ts';

/** Attributes of a request. */
export interface RequestTrace {
  /** Operation, by its name in the protocol. */
  readonly op: OpName;
  /** Path of the node, as the caller wrote it. */
  readonly path: string | null;
  /** Id of the session at the time of the call. */
  readonly session: bigint | null;
  /**
   * A tracer may set this to the W3C traceparent of its sampled span, before it calls `run`. It is sent only to a Corral
   * server that has agreed to take it: see `ConnectTrace.propagates`.
   */
  traceparent?: string;
}
/** Attributes of a connection attempt. */
export interface ConnectTrace {
  /** Host name from the connection string. */
  readonly host: string;
  /** IP address of the server. */
  readonly address: string;
  /** Client port. */
  readonly port: number;
  /** A tracer sets this before it calls `run` to negotiate `traceparent` propagation with the server. */
  propagates?: boolean;
}
/** Attributes of a watch event. */
export interface WatchTrace {
  /** Kind of the event. */
  readonly type: WatchEventType;
  /** Node that changed. */
  readonly path: string;
  /** Zxid of the change, if the server sent it. */
  readonly zxid: bigint | null;
}

/** Wraps the client's operations. Each method must call `run` and return what it returns. */
export interface Tracer {
  /** Wraps a request, from the call to its reply. This includes the wait for a connection. */
  request<T>(trace: RequestTrace, run: () => Promise<T>): Promise<T>;
  /** Wraps an attempt to connect, until the server has accepted session and identities. */
  connect(trace: ConnectTrace, run: () => Promise<void>): Promise<void>;
  /** Wraps the listener of a watch. */
  watch(trace: WatchTrace, run: () => void): void;
}

export const untraced: Tracer = {
  request: (_, run) => run(),
  connect: (_, run) => run(),
  watch: (_, run) => run(),
};
