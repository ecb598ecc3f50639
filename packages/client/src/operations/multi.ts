// Several operations in one request. A multi is a transaction; a multiRead returns a result or an error for every read.

import { conditionalSteps, errorCodes, errorName, ops, opcodes, records } from '@corral/protocol';
import type { OpName, OpRequest, OpRow, JuteReader } from '@corral/protocol';
import { encode, encodeFrame, encodedCall } from '../calls/call.ts';
import type { Answer, CallSpec, EncodedReply } from '../calls/call.ts';
import type { CallOptions, SubmitOptions } from '../connection/call-options.ts';
import { toBytes, toData, toNames, toStat } from '../data/results.ts';
import type { Created, Data, DataInput, Stat, Version } from '../data/results.ts';
import type { Root } from '../data/chroot.ts';
import { MultiError, makeError, serverError } from '../lib/errors.ts';
import type { ZkError } from '../lib/errors.ts';
import { amended } from '../lib/util.ts';
import { announceDelete } from './delete-observers.ts';
import { checkMethod } from './method-options.ts';
import { createRequest, setRequest, deriveCreated, toCreated, versionRequest } from './requests.ts';
import type { CreateOptions, VersionOptions } from './requests.ts';
import { submitFallback, isUnsupported } from './unsupported-op.ts';
import type { ReadOptions } from './consistency.ts';

/** An operation of a transaction, as the caller has given it. */
interface Step {
  readonly op: OpName;
  readonly path: string;
  readonly request: unknown;
  /** Only for a create. */
  readonly mode?: string;
  /** True if it only adds a condition. The caller gets no result for it. */
  readonly isCondition?: boolean;
}

/** A transaction at its `commit`. `first` adds operations in front, which shift no result and no index. */
interface Sendable {
  readonly steps: readonly Step[];
  send(options: SubmitOptions, first?: (tx: Multi) => unknown): Promise<unknown[]>;
}

type Sender = (tx: Sendable, options: CallOptions) => Promise<unknown[]>;

interface Part extends Step {
  /** The encoded request of this operation, without its multi header. */
  readonly body: Uint8Array;
  /** Decodes the result of this operation from the multi response. */
  decode(from: JuteReader, answer: Answer): unknown;
  /** Fallback for servers before 3.5, whose create reply has no Stat. */
  readonly plain?: Part;
}

export type Submit = <T>(spec: CallSpec<T>, options: SubmitOptions) => Promise<T>;

const endMarker = { type: -1, done: true, err: -1 };
const errorType = -1;

function part<N extends OpName>(op: N, path: string, request: OpRequest<N>, decode: Part['decode']): Part {
  const body = encode((to) => (ops[op] as unknown as OpRow<OpRequest<N>>).request.write(to, request));
  return { op, path, request, body, decode };
}

const readStat = (from: JuteReader): Stat => toStat(records.statRecord.read(from));

/** Writes or deletes a node only if it still has a version that was read, which may be -1. */
function conditionalParts(root: Root, op: 'setData' | 'delete', path: string, data: DataInput, read: number): Part[] {
  return conditionalSteps(op, read).map((step) => {
    const request = { path: root.full(path), data: toBytes(data), version: step.version };
    const decode = step.op === 'setData' ? readStat : () => null;
    return amended(part(step.op, path, request, decode), { isCondition: step.op !== op });
  });
}

function encodeParts(code: number, parts: readonly Part[]): Uint8Array {
  return encodeFrame(code, (to) => {
    for (const { op, body } of parts) {
      records.multiHeader.write(to, { type: opcodes[op], done: false, err: -1 });
      to.raw(body);
    }
    records.multiHeader.write(to, endMarker);
  });
}

/**
 * A transaction that is being built, see `client.multi()`. `Results` has one entry for each operation, in order.
 */
export class Multi<Results extends unknown[] = []> {
  readonly #root: Root;
  readonly #submit: Submit;
  readonly #check: ((options: CallOptions) => void) | undefined;
  readonly #parts: Part[] = [];
  readonly #conditions: Part[] = [];
  readonly #deleted: string[] = [];
  #sender: Sender | undefined;

  /** @internal */
  constructor(root: Root, submit: Submit, check?: (options: CallOptions) => void) {
    this.#check = check;
    this.#root = root;
    this.#submit = submit;
  }

  /** Adds an operation that creates a node. Its result is the node. */
  create(path: string, data: DataInput = '', options: CreateOptions = {}): Multi<[...Results, Created]> {
    checkMethod('multi.create', options);
    const made = createRequest(this.#root, path, data, options);
    const decode = (from: JuteReader): Created => toCreated(this.#root, ops.create2.response.read(from));
    const { mode = 'persistent' } = options;
    const added: Part = amended(part(made.op, path, made.request, decode), { mode });
    if (made.op !== 'create2') return this.#add<Created>(added);
    const decodePlain: Part['decode'] = (from, answer) =>
      deriveCreated(this.#root, ops.create.response.read(from).path, made.request, answer);
    // Both operations have the same request record.
    const plain: Part = { op: 'create', path, request: made.request, body: added.body, decode: decodePlain };
    return this.#add<Created>(amended(added, { plain }));
  }

  /** Adds an operation that replaces the data of a node. Its result is the new Stat. */
  set(path: string, data: DataInput, options: VersionOptions = {}): Multi<[...Results, Stat]> {
    checkMethod('multi.set', options);
    const request = setRequest(this.#root, path, data, options);
    return this.#add<Stat>(part('setData', path, request, readStat));
  }

  /** Adds a check: the transaction fails unless the node exists and has this version. */
  check(path: string, version: Version): Multi<[...Results, null]> {
    return this.#add<null>(part('check', path, versionRequest(this.#root, path, version), () => null));
  }

  /** Adds an operation that deletes a node. */
  delete(path: string, options: VersionOptions = {}): Multi<[...Results, null]> {
    checkMethod('multi.delete', options);
    const request = versionRequest(this.#root, path, options.version ?? 'any');
    this.#deleted.push(request.path);
    return this.#add<null>(part('delete', path, request, () => null));
  }

  /**
   * Sends the transaction.
   * @throws MultiError when the server refuses an operation; then nothing has changed
   */
  async commit(options: CallOptions = {}): Promise<Results> {
    // Validate the options here, before the fallback for servers older than 3.5 adds an internal option.
    this.#check?.(options);
    const steps = [...this.#parts, ...this.#conditions];
    const send: Sendable['send'] = (each, first) => this.#send(steps, each, first);
    const sending = this.#sender?.({ steps, send }, options) ?? send(options);
    return (await announceDelete(this.#deleted, sending)) as Results;
  }

  async #send(steps: readonly Part[], options: SubmitOptions, first?: (tx: Multi) => unknown): Promise<unknown[]> {
    const front = new Multi(this.#root, this.#submit);
    first?.(front);
    const parts = [...front.#parts, ...steps];
    const hidden = front.#parts.length;
    try {
      return await this.#submit(multiCall(parts, hidden), options);
    } catch (error) {
      const plain = parts.map((each) => each.plain ?? each);
      if (!isUnsupported(error) || plain.some(({ op }) => !plainOps.has(op))) throw error;
      return await submitFallback({ submit: this.#submit }, multiCall(plain, hidden), options);
    }
  }

  /** @internal Leaves the sending to a recipe. Of several, the first one counts. */
  sendBy(sender: Sender): void {
    this.#sender ??= sender;
  }

  /** @internal A check that comes last and has no result, so that the caller's operations keep their indexes. */
  onlyIf(path: string, version: Version): this {
    const check = part('check', path, versionRequest(this.#root, path, version), () => null);
    this.#conditions.push({ ...check, isCondition: true });
    return this;
  }

  /** @internal Like `set` with a version that was read, which may be -1. */
  setAt(path: string, data: DataInput, version: number): Multi<[...Results, Stat]> {
    return this.#add<Stat>(...conditionalParts(this.#root, 'setData', path, data, version));
  }

  /** @internal Like `delete` with a version that was read, which may be -1. */
  deleteAt(path: string, version: number): Multi<[...Results, null]> {
    this.#deleted.push(this.#root.full(path));
    return this.#add<null>(...conditionalParts(this.#root, 'delete', path, null, version));
  }

  /** @internal Sends a transaction that the CLI has encoded, with full paths, in place of the added operations. */
  sendEncoded(op: OpName, path: string, body: Uint8Array, options: CallOptions): Promise<EncodedReply> {
    return this.#submit(encodedCall(op, path, body), options);
  }

  #add<R>(...added: Part[]): Multi<[...Results, R]> {
    this.#parts.push(...added);
    return this as unknown as Multi<[...Results, R]>;
  }
}

/** The caller does not know of the first `hidden` operations. */
const multiCall = <Results = unknown[]>(parts: readonly Part[], hidden = 0): CallSpec<Results> => ({
  op: 'multi',
  path: null,
  frame: encodeParts(opcodes.multi, parts),
  decode: (from, answer) =>
    decodeMulti(from, parts, answer, hidden).filter(
      (_, at) => at >= hidden && parts[at].isCondition !== true,
    ) as Results,
  repeatable: false,
  watcher: null,
});

/** A `set` at a version that takes several operations to require. It has the result and the errors of a single one. */
export function conditionalSetCall(root: Root, path: string, data: DataInput, version: number): CallSpec<Stat> {
  const call = multiCall<[Stat]>(conditionalParts(root, 'setData', path, data, version));
  const decode = (from: JuteReader, answer: Answer): Stat => {
    try {
      return call.decode(from, answer)[0];
    } catch (error) {
      if (!(error instanceof MultiError)) throw error;
      throw makeError(error.code, { op: 'setData', path, expected: version });
    }
  };
  return { ...call, path, decode };
}

/** Keeper's recursive delete of at most `limit` nodes. The check makes it fail if the node is already gone. */
export function removeRecursiveCall(root: Root, path: string, limit: number): CallSpec<unknown[]> {
  const request = { path: root.full(path), version: -1, limit };
  const parts = (['check', 'removeRecursive'] as const).map((op) => part(op, path, request, () => undefined));
  // Use a separate `op`, so that a server's refusal does not mark every multi as unsupported.
  return { ...multiCall(parts), op: 'removeRecursive', path };
}

/** Operations that servers before 3.5 accept in a transaction. */
const plainOps: ReadonlySet<OpName> = new Set<OpName>(['create', 'setData', 'delete', 'check']);

function decodeMulti(from: JuteReader, parts: readonly Part[], answer: Answer, hidden: number): unknown[] {
  const results: unknown[] = [];
  const errors: number[] = [];
  for (let header = records.multiHeader.read(from); !header.done; header = records.multiHeader.read(from)) {
    if (header.type === errorType) errors.push(records.errorResponse.read(from).err);
    else {
      const asked = parts[results.length];
      // Some ZooKeeper releases reply to create2 in a multi with a plain create result, without a Stat.
      results.push((header.type === opcodes.create ? (asked.plain ?? asked) : asked).decode(from, answer));
    }
  }
  // Operations before the failed one report Ok, and later ones RuntimeInconsistency, so the first error is the cause.
  const index = errors.findIndex((code) => code !== errorCodes.Ok);
  if (index < 0) return results;
  const name = errorName(errors[index]);
  const blamed = parts.at(index);
  const code = name === undefined || name === 'Ok' ? 'SystemError' : name;
  throw new MultiError(code, index - hidden, { op: 'multi', path: blamed?.path ?? null }, blamed?.op);
}

/** Result of one read in a `multiRead`: a value or an error. */
export type Settled<T> = { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: ZkError };

/**
 * Several reads that see the same state of the tree, see `client.multiRead()`. `Results` has one entry for each of them.
 */
export class MultiRead<Results extends unknown[] = []> {
  readonly #root: Root;
  readonly #submit: Submit;
  readonly #parts: Part[] = [];

  /** @internal */
  constructor(root: Root, submit: Submit) {
    this.#root = root;
    this.#submit = submit;
  }

  /** Adds a read of a node's data. */
  get(path: string): MultiRead<[...Results, Settled<Data>]> {
    const request = { path: this.#root.full(path), watch: false };
    const decode = (from: JuteReader): Data => {
      const { data, stat } = records.dataResponse.read(from);
      return toData(data, stat);
    };
    return this.#add<Data>(part('getData', path, request, decode));
  }

  /** Adds a read of the names of a node's children. */
  children(path: string): MultiRead<[...Results, Settled<string[]>]> {
    const request = { path: this.#root.full(path), watch: false };
    const decode = (from: JuteReader): string[] => toNames(records.childrenResponse.read(from).children);
    return this.#add<string[]>(part('getChildren', path, request, decode));
  }

  /** Sends the request. A read that fails does not affect the others. */
  commit(options: ReadOptions = {}): Promise<Results> {
    const parts = [...this.#parts];
    const spec: CallSpec<Results> = {
      op: 'multiRead',
      path: null,
      frame: encodeParts(opcodes.multiRead, parts),
      decode: (from, answer) => decodeReads(from, parts, answer) as Results,
      repeatable: true,
      watcher: null,
    };
    return this.#submit(spec, options);
  }

  #add<R>(added: Part): MultiRead<[...Results, Settled<R>]> {
    this.#parts.push(added);
    return this as unknown as MultiRead<[...Results, Settled<R>]>;
  }
}

function decodeReads(from: JuteReader, parts: readonly Part[], answer: Answer): Settled<unknown>[] {
  const results: Settled<unknown>[] = [];
  for (let header = records.multiHeader.read(from); !header.done; header = records.multiHeader.read(from)) {
    const entry = parts[results.length];
    if (header.type === errorType || header.err !== errorCodes.Ok) {
      // In ClickHouse Keeper's form, a failed read keeps its opcode and has no body.
      const { err } = header.type === errorType ? records.errorResponse.read(from) : header;
      results.push({ ok: false, error: serverError(err, { op: entry?.op ?? 'multiRead', path: entry?.path ?? null }) });
    } else results.push({ ok: true, value: entry?.decode(from, answer) });
  }
  return results;
}
