// Measures the latency of every request. While the engine processes one input (a step), each request is only recorded
// as a `Note`; a single clock read after the step then times all of them.

import { performance } from 'node:perf_hooks';
import { isMove } from '@corral/core';
import type { AnsweredRead, AppliedWrite, Caller, Probe } from '@corral/core';
import { opName, opcodes } from '@corral/protocol';
import type { SpanIds } from '@corral/protocol';
import { keptPath, pathOfRead } from '../load/request-paths.ts';
import type { Histogram } from '../metrics/histogram.ts';
import type { MetricSet, Summary } from '../metrics/registry.ts';
import type { Finished, Reason, ReplicationHistory } from './finished.ts';
import type { Sampler } from './sampling.ts';
import type { SlowLog } from './slow-log.ts';

export interface MeterParts {
  readonly durations: MetricSet<Histogram>;
  readonly readLatency: Summary;
  /** The part of a read's latency before it runs. */
  readonly readWait: Summary;
  readonly updateLatency: Summary;
  readonly slowLog: SlowLog;
  readonly history: ReplicationHistory;
  /** Undefined when tracing is off. */
  readonly tracing: Tracing | undefined;
}

interface Tracing {
  readonly sampler: Sampler;
  readonly trace: (request: Finished, reason: Reason) => void;
}

/**
 * The timing of one request of the current engine step, or of `count` identical reads. This is a class because V8
 * deprecates a literal's hidden class at the first fractional `waited`, and migrating each note costs an eighth of a
 * write.
 */
class Note {
  readonly opcode: number;
  readonly caller: Caller | undefined;
  readonly xid: number;
  readonly sample: Sample | undefined;
  readonly context: SpanIds | undefined;
  code = 0;
  waited = 0;
  path: string | undefined;
  write: AppliedWrite | undefined;
  count = 1;

  constructor(opcode: number, caller: Caller | undefined, xid: number, sample?: Sample, context?: SpanIds) {
    this.opcode = opcode;
    this.caller = caller;
    this.xid = xid;
    this.sample = sample;
    this.context = context;
  }
}

/** A request that was selected for tracing before it ran. */
interface Sample {
  readonly reason: Reason;
  readonly beganAt: number;
  endedAt: number;
}

/** Work units (about 0.2 ms) from which a read may be slow, so that its path is decoded for the slow-request log. */
const costlyUnits = 10_000;

export class RequestMeter {
  readonly #parts: MeterParts;
  #notes: Note[] = [];
  /** The timing record of the last read. Consecutive identical reads share it, to keep pipelined reads cheap. */
  #lastRead: Note | undefined;
  /** The request that is running, if it is traced. */
  #sample: Sample | undefined;
  /** False once a transaction of this engine step was below the slow threshold: later ones are newer, so not slow. */
  #mayBeSlow = true;

  constructor(parts: MeterParts) {
    this.#parts = parts;
  }

  /** The hooks through which the core reports request timings. Tracing hooks are omitted while tracing is off. */
  probe(): Probe {
    const sampler = this.#parts.tracing?.sampler;
    return {
      stamp: (point) => (point === 'prepared' || sampler !== undefined ? performance.now() : 0),
      read: (read, waited, bodyAt, cost) => {
        const last = this.#lastRead;
        const isAlike = last?.opcode === read.opcode && last.caller === read.connection && last.waited === waited;
        if (isAlike && cost < costlyUnits) last.count++;
        else this.#read(read, waited, bodyAt, cost);
      },
      // Client threads do not time cached reads, which never wait.
      cachedReads: (opcode, count) => {
        this.#parts.readLatency.record(0, count);
        this.#parts.readWait.record(0, count);
        this.#parts.durations.of(opName(opcode)!).record(0, count);
      },
      wrote: (write) => this.#wrote(write, this.#endSample()),
      ...(sampler && {
        reading: (xid) => {
          if (sampler.skipsRead(xid)) return;
          this.#lastRead = undefined; // a sampled read needs a separate note
          this.#startSample(sampler.read(xid));
        },
        applying: (header) => this.#startSample(sampler.write(header)),
        learned: (header, txn) => this.#learned(header, txn, sampler),
      }),
    };
  }

  #startSample(reason: Reason | undefined): void {
    this.#sample = reason && { reason, beganAt: performance.now(), endedAt: 0 };
  }

  #endSample(): Sample | undefined {
    const sample = this.#sample;
    if (sample === undefined) return undefined;
    this.#sample = undefined;
    sample.endedAt = performance.now();
    return sample;
  }

  #read(read: AnsweredRead, waited: number, bodyAt: number, cost: number): void {
    const { connection: caller, xid, opcode, code } = read;
    const sample = this.#endSample();
    const context = this.#parts.tracing?.sampler.takeContext(caller, xid);
    const needsPath = sample !== undefined || cost >= costlyUnits || this.#parts.slowLog.isSlow(waited);
    const note = (this.#lastRead = new Note(opcode, caller, xid, sample, context));
    note.code = code;
    note.waited = waited;
    const path = needsPath ? pathOfRead(read, bodyAt) : null;
    if (path !== null) note.path = keptPath(path);
    this.#notes.push(note);
  }

  #wrote(write: AppliedWrite, sample: Sample | undefined): void {
    const { connection: caller, opcode, header } = write;
    const { tracing } = this.#parts;
    if (caller === undefined && (tracing === undefined || isServerInitiated(write))) return;
    const xid = header.cxid;
    const note = new Note(opcode, caller, xid, sample, tracing?.sampler.takeContext(caller, xid));
    note.write = write;
    this.#notes.push(note);
  }

  /** For a write from another server's client, latency starts when the proposal arrives. */
  #learned(header: AppliedWrite['header'], txn: AppliedWrite['txn'], sampler: Sampler): void {
    let sample = this.#endSample();
    if (sample === undefined && !this.#mayBeSlow) return;
    const now = performance.now();
    const receivedAt = this.#parts.history.of(header.zxid).proposedAt ?? now;
    if (sample === undefined && this.#parts.slowLog.isSlow(now - receivedAt) && sampler.slow(now) !== undefined)
      sample = { reason: 'slow', beganAt: now, endedAt: now };
    if (sample === undefined) this.#mayBeSlow = false;
    else this.#wrote({ connection: undefined, opcode: 0, header, txn, receivedAt, admittedAt: 0 }, sample);
  }

  /** Called after the core has processed an input and written its replies. `stepAt` is when it began. */
  stepped(stepAt: number): void {
    this.#mayBeSlow = true;
    this.#sample = undefined; // left over if a sampled read could not be decoded
    if (this.#notes.length === 0) return;
    const notes = this.#notes;
    this.#notes = [];
    this.#lastRead = undefined;
    const { durations, readLatency, readWait, updateLatency, slowLog } = this.#parts;
    const now = performance.now();
    for (const note of notes) {
      const { caller, write, count } = note;
      const receivedAt = write?.receivedAt ?? stepAt - note.waited;
      const ms = now - receivedAt;
      const isSlow = slowLog.isSlow(ms) && note.opcode !== opcodes.ping;
      if (write === undefined) readWait.record(Math.round(note.waited), count);
      if (caller !== undefined) {
        // As in ZooKeeper, subtract whole milliseconds. Rounding would make the average of short requests 0.
        const wholeMs = (Math.floor(now) - Math.floor(receivedAt)) | 0;
        (write === undefined ? readLatency : updateLatency).record(wholeMs, count);
        caller.latency.add(wholeMs, count);
        durations.of(opName(note.opcode)!).record(ms / 1000, count);
      }
      if (isSlow || note.sample !== undefined) this.#report(note, isSlow, stepAt, now);
    }
  }

  /** Reports a slow or traced request. Not inlined in `stepped`, where its closure would be allocated per request. */
  #report(note: Note, isSlow: boolean, stepAt: number, now: number): void {
    const { slowLog, tracing } = this.#parts;
    if (isSlow && note.caller !== undefined) slowLog.report(note.count, now, () => finished(note, stepAt, now));
    const reason = note.sample?.reason ?? tracing?.sampler.slow(now);
    if (reason !== undefined) tracing?.trace(finished(note, stepAt, now), reason);
  }
}

/**
 * Session expiry, operator closes, container deletion and the move of a session have no client request, so their trace
 * would have no root span.
 */
const isServerInitiated = ({ header, txn }: AppliedWrite): boolean =>
  header.clientId === 0n || (header.cxid <= 0 && txn.kind === 'closeSession') || isMove(header, txn);

function finished(note: Note, stepAt: number, repliedAt: number): Finished {
  const { opcode, caller, xid, write, sample, context } = note;
  const parts = write === undefined ? [] : write.txn.kind === 'multi' ? write.txn.parts : [write.txn];
  const path = parts.find((part) => 'path' in part)?.path;
  const failure = parts.find((part) => part.kind === 'error' && part.code !== 0);
  return {
    opcode,
    client: caller && { address: caller.address, session: caller.session?.id },
    xid,
    path: path === undefined ? note.path : keptPath(path),
    code: failure?.kind === 'error' ? failure.code : note.code,
    header: write?.header,
    context,
    receivedAt: write?.receivedAt ?? stepAt - note.waited,
    admittedAt: write?.admittedAt ?? 0,
    preparedAt: write?.preparedAt ?? 0,
    beganAt: sample?.beganAt ?? stepAt,
    endedAt: sample?.endedAt ?? repliedAt,
    repliedAt,
  };
}
