// Encodes and sends the writer's transactions. They are valid for every ZooKeeper server, which ignores the guards.

import {
  JuteReader,
  JuteWriter,
  anyVersion,
  conditionalSteps,
  createModes,
  errorName,
  farVersion,
  openAcl,
  ops,
  parentPath,
  perms,
  records,
  sequenceSuffix,
  writeExpectedCzxid,
  writeMultiGuards,
} from '@corral/protocol';
import type { Acl, OpName, OpResponse, OpRow } from '@corral/protocol';
import type { NodeState } from '../nodes.ts';
import type { ErrorCode, LiveTree } from './live-tree.ts';
import type { Step } from './plan.ts';

/** Raises a sequence counter by creating and deleting a child: once with a guard, or else once for each number. */
export interface Advance {
  readonly from: number;
  readonly to: number;
  /** `short` fits one transaction. `closed` and `open` take many, and only `closed` blocks other clients' creates. */
  readonly method: 'guard' | 'short' | 'closed' | 'open';
}

export interface Operation {
  readonly op: Step['op'] | 'check';
  readonly path: string;
  readonly node: Pick<NodeState, 'data' | 'acl' | 'kind' | 'ttlMs'>;
  /** For a create: what batches.ts must add to the same transaction. */
  readonly advance?: Advance | undefined;
  /** The step of the plan that this operation completes. */
  readonly step?: Step | undefined;
  /** The version that was read, which may be -1; for setAcl, that of the ACL. Without it, any version will do. */
  readonly version?: number | undefined;
  /** The guards: see `MultiGuard`. */
  readonly czxid?: number | undefined;
  readonly sequence?: number | undefined;
}

/** One transaction. */
export type Batch = readonly Operation[];

export interface Refusal {
  readonly code: ErrorCode;
  readonly operation: Operation;
}

export const conflictCodes: ReadonlySet<string> = new Set(['BadVersion', 'NoNode', 'NodeExists', 'NotEmpty']);

export const emptyNode: Operation['node'] = { data: null, acl: openAcl, kind: 'persistent', ttlMs: 0 };
const headerBytes = 8;
const creates = { persistent: 'create', ephemeral: 'create', container: 'createContainer', ttl: 'createTTL' } as const;

export const neededPerms = {
  create: perms.create,
  delete: perms.delete,
  setData: perms.write,
  setAcl: perms.admin,
  advanceSequence: perms.create | perms.delete,
  check: perms.read,
} as const;

/** The node whose ACL must permit an operation. */
export const aclPathOf = ({ op, path }: Pick<Operation, 'op' | 'path'>): string =>
  op === 'create' || op === 'delete' ? parentPath(path) : path;

export const opNameOf = ({ op, node }: Operation): OpName =>
  op === 'create' ? creates[node.kind] : op === 'setAcl' ? 'setACL' : op === 'advanceSequence' ? 'multi' : op;

export const advanceOf = (path: string, advance: Advance): Operation => ({
  op: 'advanceSequence',
  path,
  node: emptyNode,
  advance,
});

export const setAclOf = (path: string, acl: readonly Acl[], step?: Step): Operation => ({
  op: 'setAcl',
  path,
  node: { ...emptyNode, acl },
  step,
});

/** Reads a full path, which may lie outside the chroot. */
export async function readAtRoot<N extends 'exists' | 'getData' | 'getChildren' | 'getACL'>(
  tree: LiveTree,
  op: N,
  path: string,
): Promise<OpResponse<N> | ErrorCode> {
  const [row, to] = [ops[op] as OpRow<unknown, OpResponse<N>>, new JuteWriter()];
  row.request.write(to, { path, watch: false });
  const reply = await tree.send(op, path, to.view());
  return typeof reply === 'string' ? reply : row.response.read(new JuteReader(reply.body));
}

/** The parts that make an operation depend on its version. */
function conditionalParts(operation: Operation): Operation[] {
  const { op, path, version } = operation;
  if (version === undefined || (op !== 'setData' && op !== 'delete')) return [operation];
  return conditionalSteps(op, version).map((step) =>
    step.op === op ? { ...operation, ...step } : { ...step, path, node: emptyNode },
  );
}

function partsOf(operation: Operation): Operation[] {
  if (operation.op !== 'advanceSequence') return conditionalParts(operation);
  const { from, to, method } = operation.advance!;
  const path = `${operation.path === '/' ? '' : operation.path}/corral-sequence-`;
  const create: Operation = { op: 'create', path, node: emptyNode, czxid: operation.czxid };
  const remove: Operation = { op: 'delete', path, node: emptyNode };
  if (method !== 'guard') return Array.from({ length: 2 * (to - from) }, (_, at) => (at % 2 === 0 ? create : remove));
  // The child is sequential. A leader that ignores the guard gives it another name, so the whole multi fails.
  return [
    { ...create, sequence: to - 1 },
    { ...remove, path: path + sequenceSuffix(to - 1) },
  ];
}

function writeRecord(to: JuteWriter, tree: LiveTree, operation: Operation): void {
  const { path, version = anyVersion, sequence, node } = operation;
  const flags = createModes[sequence === undefined ? node.kind : 'persistentSequential'];
  const row: OpRow = ops[opNameOf(operation)];
  row.request.write(to, { path: tree.fullPath(path), version, data: node.data, acl: node.acl, flags, ttl: node.ttlMs });
}

/** `plainBytes` is the length of the body without its guards. A single operation needs no multi. */
function encode(tree: LiveTree, parts: Batch): { body: Uint8Array; plainBytes: number } {
  const [to, isMulti] = [new JuteWriter(), parts.length > 1];
  for (const part of parts) {
    if (isMulti) records.multiHeader.write(to, { type: ops[opNameOf(part)].code, done: false, err: -1 });
    writeRecord(to, tree, part);
  }
  if (isMulti) records.multiHeader.write(to, { type: -1, done: true, err: -1 });
  const plainBytes = to.length;
  const guards = parts.map(({ czxid = -1, sequence = -1 }) => ({ czxid, sequence }));
  if (isMulti) writeMultiGuards(to, guards);
  else if (guards[0].czxid >= 0 && parts[0].op !== 'create') writeExpectedCzxid(to, guards[0].czxid);
  return { body: to.view(), plainBytes };
}

/** The smallest size at which a transaction can be sent, as jute.maxbuffer counts it. */
export function requestBytes(tree: LiveTree, batch: Batch): number {
  const { body, plainBytes } = encode(tree, batch.flatMap(partsOf));
  return headerBytes + (batch.some(({ advance }) => advance?.method === 'guard') ? body.length : plainBytes);
}

/** Returns the zxid of the transaction, or why the server refused it. */
export async function commit(tree: LiveTree, batch: Batch): Promise<number | Refusal> {
  const groups = batch.map(partsOf);
  const parts = groups.flat();
  const { body, plainBytes } = encode(tree, parts);
  const sent = (await tree.accepts(headerBytes + body.length)) ? body : body.subarray(0, plainBytes);
  tree.onSend?.(parts.length);
  const reply = await tree.send(parts.length > 1 ? 'multi' : opNameOf(parts[0]), batch[0].path, sent);
  if (typeof reply === 'string') return { code: reply, operation: batch.find(({ op }) => op !== 'check') ?? batch[0] };
  if (parts.length === 1) return reply.zxid;
  // All results of a failed multi are errors, with the code 0 before the operation that failed.
  const from = new JuteReader(reply.body);
  for (const [at, { length }] of groups.entries()) {
    for (let part = 0; part < length; part++) {
      if (records.multiHeader.read(from).type !== -1) return reply.zxid;
      const code = errorName(from.int()) ?? 'SystemError';
      if (code !== 'Ok') return { code, operation: batch[at] };
    }
  }
  return { code: 'SystemError', operation: batch[0] };
}

/** Two checks that cannot both pass. */
const impossible: Batch = [-2, -3].map((version) => ({
  op: 'check',
  path: '/',
  node: emptyNode,
  version,
}));

/** A setAcl that must fail. Without the permission to read the ACL, it fails at any version. */
async function withWrongVersion(tree: LiveTree, setAcl: Operation): Promise<Operation> {
  const present = await readAtRoot(tree, 'getACL', tree.fullPath(setAcl.path));
  return { ...setAcl, version: farVersion(typeof present === 'string' ? 0 : present.stat.aversion) };
}

/** Why the server would refuse a transaction. It changes nothing. */
export async function tryOut(tree: LiveTree, batch: Batch): Promise<Refusal | undefined> {
  // A multi cannot contain setAcl, but servers check its version last.
  const isAcl = batch[0].op === 'setAcl';
  const result = await commit(tree, isAcl ? [await withWrongVersion(tree, batch[0])] : [...batch, ...impossible]);
  if (typeof result === 'number')
    throw new Error('the server committed a dry run whose version check should have failed');
  return (isAcl ? result.code === 'BadVersion' : impossible.includes(result.operation)) ? undefined : result;
}

/** True if the leader reads guards: it then rejects one that does not apply. */
export const readsGuards = async (tree: LiveTree): Promise<boolean> =>
  (await tryOut(tree, [{ ...impossible[0], sequence: 0 }]))?.code === 'BadArguments';
