// Simple clients: one session, one request at a time, and a reconnect after connection loss. Each records its replies
// for the final checks.

import { JuteWriter, encodeText, errorCodes, openAcl, opcodes, ops, xids } from '@corral/protocol';
import type { JuteReader } from '@corral/protocol';
import { readChildren, readMultiError } from '../base/replies.ts';
import { checkAnswer, checkOwnReply } from './reply-check.ts';
import { ClientSession, planMax } from './client-session.ts';

export type ClientOp =
  | {
      readonly kind: 'create' | 'set';
      readonly path: string;
      readonly value: string;
      readonly ephemeral?: boolean;
      /** The server appends a number to the name. */
      readonly sequential?: boolean;
    }
  /** Atomically creates two nodes: `path`, and `path` with the suffix `twin`. */
  | { readonly kind: 'multi'; readonly path: string; readonly value: string }
  | {
      readonly kind: 'reconfig';
      readonly path: string;
      readonly joining: string;
      readonly leaving: string;
      readonly members: string;
      /** Expected version of the active configuration. */
      readonly version?: number;
    }
  /** A multi of arbitrary writes. `path` is the path of its first operation. */
  | { readonly kind: 'atomic'; readonly path: string; readonly parts: readonly ClientOp[] }
  | { readonly kind: 'children' | 'exists'; readonly path: string; readonly watch: boolean }
  | { readonly kind: 'check' | 'delete' | 'get' | 'sync' | 'close'; readonly path: string };

export type Reconfig = ClientOp & { readonly kind: 'reconfig' };

/** A test multi writes two nodes; the second node's path is the first one's plus this suffix. */
export const twin = '-too';

/** Outcome of an operation. Unknown: the connection broke before the answer came. */
export interface Done {
  readonly client: number;
  readonly session: bigint;
  readonly op: ClientOp;
  readonly calledAt: number;
  readonly answeredAt: number;
  readonly outcome: 'ok' | 'refused' | 'unknown';
  readonly error: number;
  /** The zxid in the reply header. */
  readonly zxid: number;
  /** Result of a get. */
  readonly value?: string;
  readonly mzxid?: number;
  /** Path returned by a create, including any sequence number. */
  readonly created?: string;
  readonly children?: readonly string[];
  /** The ephemeralOwner that an exists returned. */
  readonly owner?: bigint;
}

type Result = Pick<Done, 'value' | 'mzxid' | 'created' | 'children' | 'owner'>;

interface Waiting {
  readonly op: ClientOp;
  readonly xid: number;
  readonly calledAt: number;
}

const connectionLossError = -4;
/** Names of reconfig error codes in the simulator's coverage report. */
const refusals = new Map<number, string>([
  [errorCodes.ReconfigInProgress, 'another is pending'],
  [errorCodes.NewConfigNoQuorum, 'its voters are not connected'],
  [errorCodes.BadVersion, 'wrong version'],
  [errorCodes.BadArguments, 'invalid arguments'],
]);

export class SimClient extends ClientSession {
  readonly history: Done[] = [];
  /** Queue of operations that have not been sent yet. */
  readonly plan: ClientOp[] = [];
  /** Called with the outcome of each operation. */
  answered: ((done: Done) => void) | undefined;
  /** Called for each watch event. */
  notified: (() => void) | undefined;
  #waiting: Waiting | undefined;
  #nextXid = 1;

  get isIdle(): boolean {
    return this.isStopped || (this.plan.length === 0 && this.#waiting === undefined);
  }

  get isBusy(): boolean {
    return this.plan.length >= planMax;
  }

  protected override get isWaiting(): boolean {
    return this.#waiting !== undefined;
  }

  submit(op: ClientOp): void {
    this.plan.push(op);
    this.#sendNext();
  }

  protected override handshakeDone(): void {
    this.#sendNext();
  }

  protected override lost(): void {
    // Restart xids at 1 only without Apache members, whose learners mix up replies with equal xids.
    if (this.world.knobs.xidsRestart > 0 && this.world.knobs.apache === 0) this.#nextXid = 1;
    const waiting = this.#waiting;
    this.#waiting = undefined;
    if (waiting !== undefined) this.#remember(waiting, 'unknown', connectionLossError, 0);
  }

  #sendNext(): void {
    if (!this.isConnected || this.#waiting !== undefined) return;
    const op = this.plan.shift();
    if (op === undefined) return;
    const xid = this.#nextXid++;
    this.#waiting = { op, xid, calledAt: this.world.queue.now };
    this.request(xid, opcodeOf(op), bodyOf(op));
    this.expectAnswer();
  }

  protected override receivedFrame(frame: JuteReader): void {
    const xid = frame.int();
    const zxid = frame.longNumber();
    const error = frame.int();
    if (xid === xids.watchEvent) this.notified?.();
    if (xid < 0) return;
    const waiting = this.#waiting;
    if (waiting === undefined) return;
    this.answerCame();
    this.#waiting = undefined;
    if (zxid > 0) {
      checkAnswer(this.world.auditor.ghost, this.id, { xid: waiting.xid, seen: this.lastZxid }, { xid, zxid });
      this.lastZxid = zxid;
    }
    const code = error === 0 ? errorInBody(waiting.op, frame) : error;
    if (code === 0) this.#remember(waiting, 'ok', 0, zxid, resultOf(waiting.op, frame));
    else this.#remember(waiting, 'refused', code, zxid);
    if (waiting.op.kind === 'close') return this.stop();
    this.#sendNext();
  }

  #remember(
    { op, calledAt }: Waiting,
    outcome: Done['outcome'],
    error: number,
    zxid: number,
    facts: Result = {},
  ): void {
    const answeredAt = this.world.queue.now;
    this.world.trace.number(zxid);
    const { id: client, session } = this;
    const done = { client, session, op, calledAt, answeredAt, outcome, error, zxid, ...facts };
    this.history.push(done);
    const { ghost } = this.world.auditor;
    if (outcome === 'ok' && ('value' in op || op.kind === 'delete')) checkOwnReply(ghost, done);
    ghost.markIfKnown(`${op.kind} ${outcome}`);
    if (op.kind === 'reconfig') ghost.markIfKnown(`a configuration is refused: ${refusals.get(error)}`);
    this.answered?.(done);
  }
}

/** The reply to a failed multi has no error in its header. */
function errorInBody({ kind }: ClientOp, frame: JuteReader): number {
  if (kind === 'multi') return frame.int() < 0 ? -1 : 0;
  return kind === 'atomic' ? readMultiError(frame) : 0;
}

function resultOf({ kind }: ClientOp, frame: JuteReader): Result {
  switch (kind) {
    case 'get': {
      const { data, stat } = ops.getData.response.read(frame);
      return { value: data === null ? '' : String.fromCharCode(...data), mzxid: Number(stat.mzxid) };
    }
    case 'create':
      return { created: ops.create.response.read(frame).path ?? '' };
    case 'children':
      return { children: readChildren(frame) };
    case 'exists':
      return { owner: ops.exists.response.read(frame).stat.ephemeralOwner };
    default:
      return {};
  }
}

function opcodeOf(op: ClientOp): number {
  switch (op.kind) {
    case 'create':
      return opcodes.create;
    case 'set':
      return opcodes.setData;
    case 'delete':
      return opcodes.delete;
    case 'get':
      return opcodes.getData;
    case 'sync':
      return opcodes.sync;
    case 'close':
      return opcodes.closeSession;
    case 'children':
      return opcodes.getChildren;
    case 'exists':
    case 'check':
      return opcodes[op.kind];
    case 'atomic':
    case 'multi':
      return opcodes.multi;
    case 'reconfig':
      return opcodes.reconfig;
  }
}

function bodyOf(op: ClientOp): Uint8Array {
  const w = new JuteWriter(64);
  switch (op.kind) {
    case 'create': {
      const flags = (op.ephemeral === true ? 1 : 0) | (op.sequential === true ? 2 : 0);
      ops.create.request.write(w, { path: op.path, data: encodeText(op.value), acl: openAcl, flags });
      break;
    }
    case 'set':
      ops.setData.request.write(w, { path: op.path, data: encodeText(op.value), version: -1 });
      break;
    case 'check':
    case 'delete':
      ops[op.kind].request.write(w, { path: op.path, version: -1 });
      break;
    case 'get':
      ops.getData.request.write(w, { path: op.path, watch: false });
      break;
    case 'children':
      ops.getChildren.request.write(w, op);
      break;
    case 'exists':
      ops.exists.request.write(w, op);
      break;
    case 'atomic':
      for (const part of op.parts) {
        writeMultiHeader(w, opcodeOf(part), false);
        w.raw(bodyOf(part));
      }
      writeMultiHeader(w, -1, true);
      break;
    case 'sync':
      ops.sync.request.write(w, { path: op.path });
      break;
    case 'multi':
      for (const path of [op.path, op.path + twin]) {
        writeMultiHeader(w, opcodes.create, false);
        ops.create.request.write(w, { path, data: encodeText(op.value), acl: openAcl, flags: 0 });
      }
      writeMultiHeader(w, -1, true);
      break;
    case 'reconfig':
      ops.reconfig.request.write(w, {
        joiningServers: op.joining,
        leavingServers: op.leaving,
        newMembers: op.members,
        curConfigId: BigInt(op.version ?? -1),
      });
      break;
    case 'close':
  }
  return w.toBytes();
}

function writeMultiHeader(w: JuteWriter, opcode: number, isLast: boolean): void {
  w.int(opcode);
  w.bool(isLast);
  w.int(-1);
}
