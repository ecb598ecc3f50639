// A call: one encoded request and its state in the client.

import { JuteWriter, opcodes, ops } from '@corral/protocol';
import type { JuteReader, OpName, OpRequest, OpResponse, OpRow } from '@corral/protocol';
import { toResultBytes } from '../data/results.ts';
import type { Linked } from '../lib/chain.ts';
import type { ZkError } from '../lib/errors.ts';
import type { Watcher } from './watch-registry.ts';

/** Metadata of a reply. */
export interface Answer {
  /** For a write, the zxid of its transaction. */
  readonly zxid: bigint;
  readonly session: bigint;
}

export interface CallSpec<T> {
  readonly op: OpName;
  /** Path for error messages, as the caller wrote it. */
  readonly path: string | null;
  /** The encoded request: length, xid (filled in when sent), opcode and request record. */
  readonly frame: Uint8Array;
  /** Reads the response record. May throw a ZkError of its own. */
  readonly decode: (from: JuteReader, answer: Answer) => T;
  /** True for reads, which are retried after a connection loss. A write is sent at most once. */
  readonly repeatable: boolean;
  /** Watcher to register when the call succeeds. */
  readonly watcher: Watcher | null;
  /** The version that the node must have; -1 for any. */
  readonly expected?: number | undefined;
  /** If true, `maxReplyBytes` does not apply. */
  readonly acceptsAnyReply?: boolean | undefined;
  /** If true, NoNode gives the result null. An error and its stack would cost more than the rest of the call. */
  readonly acceptsMissing?: boolean | undefined;
}

export interface Call<T = unknown> extends CallSpec<T> {
  settled: boolean;
  /** If true, the call bypasses the offline queue's limits, because it completes an operation already in progress. */
  readonly alwaysQueue: boolean;
  /** Pins the call to one session, numbered by how many sessions ended before it; null allows any session. */
  readonly generation: number | null;
  /** W3C traceparent of the caller's tracing span, if the span is sampled. */
  readonly traceparent: string | undefined;
  xid: number;
  sentAt: number;
  /** Set while the call is in the queue of `CallTimeouts`. */
  deadline: Deadline | null;
  /** Cleanup functions that `CallTimeouts` sets, and calls when the call completes. */
  cancelTimer: (() => void) | null;
  forgetSignal: (() => void) | null;
  resolve(value: T): void;
  reject(error: unknown): void;
}

export interface Deadline extends Linked<Deadline> {
  readonly call: Call;
  readonly at: number;
  /** For the error message. */
  readonly timeout: number;
}

/** Creates a Call field by field, so that all calls share one V8 shape. A spread costs more than sending the call. */
export const newCall = <T>(
  spec: CallSpec<T>,
  parts: {
    readonly generation: number | null;
    readonly alwaysQueue: boolean;
    readonly traceparent?: string | undefined;
    readonly resolve: (value: T) => void;
    readonly reject: (error: unknown) => void;
  },
): Call<T> => ({
  op: spec.op,
  path: spec.path,
  frame: spec.frame,
  decode: spec.decode,
  repeatable: spec.repeatable,
  watcher: spec.watcher,
  expected: spec.expected,
  acceptsAnyReply: spec.acceptsAnyReply,
  acceptsMissing: spec.acceptsMissing,
  settled: false,
  alwaysQueue: parts.alwaysQueue,
  generation: parts.generation,
  traceparent: parts.traceparent,
  xid: 0,
  sentAt: 0,
  deadline: null,
  cancelTimer: null,
  forgetSignal: null,
  resolve: parts.resolve,
  reject: parts.reject,
});

const xidAt = 4;

/** Reused buffer for encoding requests. Each frame is copied out at its exact size, which is cheap when small. */
const scratch = new JuteWriter(4096);
const scratchBytesMax = 64 * 1024;

export function encode(write: (to: JuteWriter) => void): Uint8Array {
  scratch.clear();
  write(scratch);
  return scratch.length > scratchBytesMax ? scratch.detach(4096) : scratch.toBytes();
}

export const encodeFrame = (code: number, write: (to: JuteWriter) => void, xid = 0): Uint8Array =>
  encode((to) => {
    const start = to.beginFrame();
    to.int(xid);
    to.int(code);
    write(to);
    to.endFrame(start);
  });

/** Writes the xid without a DataView: reading `buffer` of a small typed array makes V8 move it off the heap. */
export function setXid(frame: Uint8Array, xid: number): void {
  for (let at = 0; at < 4; at++) frame[xidAt + at] = xid >> (24 - 8 * at);
}

export interface CallParts<N extends OpName, T> {
  readonly request: OpRequest<N>;
  readonly path: string | null;
  readonly map: (response: OpResponse<N>, answer: Answer) => T;
  readonly watcher?: Watcher | null;
  readonly acceptsMissing?: boolean;
}

/** Encodes a request once. Only the xid is filled in each time that it is sent. */
export function makeCall<N extends OpName, T>(op: N, parts: CallParts<N, T>): CallSpec<T> {
  const row: OpRow<OpRequest<N>, OpResponse<N>> = ops[op] as unknown as OpRow<OpRequest<N>, OpResponse<N>>;
  return {
    op,
    path: parts.path,
    frame: encodeFrame(opcodes[op], (to) => row.request.write(to, parts.request)),
    decode: (from, answer) => parts.map(row.response.read(from), answer),
    repeatable: row.access !== 'write',
    watcher: parts.watcher ?? null,
    expected: (parts.request as { readonly version?: number }).version,
    acceptsMissing: parts.acceptsMissing,
  };
}

/** The undecoded reply to a write. */
export interface EncodedReply {
  readonly body: Uint8Array;
  readonly zxid: number;
}

/** A write whose record the caller has encoded. */
export const encodedCall = (op: OpName, path: string, body: Uint8Array): CallSpec<EncodedReply> => ({
  op,
  path,
  frame: encodeFrame(opcodes[op], (to) => to.raw(body)),
  decode: ({ bytes, at, remaining }, { zxid }) => ({
    body: toResultBytes(bytes.subarray(at, at + remaining)),
    zxid: Number(zxid),
  }),
  repeatable: op === 'getACL',
  watcher: null,
});

/** The possible errors of a call that is canceled before its reply. */
export interface Cancellation {
  readonly call: Call;
  /** Error for a call whose outcome is certain: not sent, or a read. */
  readonly plain: unknown;
  /** Error for a write that has been sent. */
  readonly ambiguous: ZkError;
}
