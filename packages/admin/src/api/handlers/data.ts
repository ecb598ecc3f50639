// Handlers that read and write single nodes: each sends one request through the caller's session.

import { ProblemError } from '@corral/api';
import type { AclEntry, Encoding, Node, NodeAcl, Operation, RouteOutput } from '@corral/api';
import { accessPath, rulesProblem } from '@corral/core';
import {
  aclProblem,
  anyVersion,
  conditionalSteps,
  createModes,
  errorCodes,
  formatZxid,
  opcodes,
  openAcl,
  ops,
  parentPath,
  pathProblem,
  records,
  writeMultiGuards,
} from '@corral/protocol';
import type { Acl, JuteReader, JuteWriter, OpRequest, OpRow, Stat } from '@corral/protocol';
import type { TreeCall, TreeHandlers } from '../context/call.ts';
import { bytesPerValue, pauseIfLarge } from '../common/large-buffers.ts';
import { checkRead, createIf, setTag, writeIf } from './preconditions.ts';
import type { Expected, VersionField } from './preconditions.ts';
import { problemOfCode } from '../session/session.ts';
import { fullPath, fullRequest, relativePath } from '../common/chroot.ts';
import { aclOf, bytesOf, contentJson, statJson } from '../common/values.ts';

export const dataHandlers = {
  'GET /node': async ({ query, ...conditions }, call) => {
    const node = await readNode(call, query.path, query.encoding);
    checkRead(call, conditions, node.stat, 'version', { path: query.path, current: node });
    return node;
  },
  'POST /node': async ({ query, body, ...conditions }, call) => {
    const { name, request, isSequential } = creationOf({ ...query, ...body }, call);
    const { response, zxid } = await createIf(call, conditions, { ...query, isSequential }, () =>
      call.tree.call(name, request).catch((error: unknown) => Promise.reject(withCause(error, name, query.path))),
    ).catch(withCurrent(call));
    return written(call, response.path!, response.stat, zxid);
  },
  'PUT /node': async ({ query: { path }, body, ...conditions }, call) => {
    const data = checkedData(path, body, call);
    const { stat, zxid } = await writeIf(call, conditions, path, 'version', (expected) =>
      writeNode(call, 'setData', { path, data }, expected),
    ).catch(withCurrent(call));
    return written(call, path, stat!, zxid);
  },
  'DELETE /node': async ({ query: { path }, ...conditions }, call) => {
    const { zxid } = await writeIf(call, conditions, path, 'version', (expected) =>
      writeNode(call, 'delete', { path, data: null }, expected),
    ).catch(withCurrent(call));
    return { path, zxid: formatZxid(zxid) };
  },
  'GET /acl': async ({ query, ...conditions }, call) => {
    const acl = await readAcl(call, query.path);
    checkRead(call, conditions, acl.stat, 'aversion', { path: query.path, currentAcl: acl });
    return acl;
  },
  'PUT /acl': async ({ query: { path }, body, ...conditions }, call) => {
    const acl = checkedAcl(body.acl);
    const { response, zxid } = await writeIf(call, conditions, path, 'aversion', ({ version = anyVersion, czxid }) =>
      call.tree.call('setACL', { path, acl, version }, czxid),
    ).catch(withCurrent(call, 'currentAcl'));
    return written(call, path, response.stat, zxid, 'aversion');
  },
  'POST /multi': ({ body }, call) => multi(call, body.ops).catch(withCurrent(call)),
  'POST /sync': async (_, { tree }) => ({ zxid: formatZxid((await tree.call('sync', { path: '/' })).zxid) }),
} satisfies Partial<TreeHandlers>;

/** Writes or deletes a node if it is as expected. Only a write has a Stat. */
async function writeNode(
  call: TreeCall,
  op: 'setData' | 'delete',
  node: { readonly path: string; readonly data: Uint8Array | null },
  { version, czxid }: Expected,
): Promise<{ readonly stat?: Stat | undefined; readonly zxid: number }> {
  const steps = version === undefined ? [{ op, version: anyVersion }] : conditionalSteps(op, version);
  if (steps.length === 1) {
    const { response, zxid } = await call.tree.call(op, { ...node, version: steps[0].version }, czxid);
    return { ...(response as { stat?: Stat }), zxid };
  }
  const parts = steps.map((step) => ({ row: ops[step.op], request: { ...node, ...step }, path: node.path }));
  const { results, zxid } = await sendMulti(call, parts, czxid).catch((error: unknown) => {
    // The caller has sent no multi.
    if (error instanceof ProblemError) delete error.problem.index;
    throw error;
  });
  return { stat: results[0].stat, zxid };
}

function written(
  call: TreeCall,
  path: string,
  stat: Stat,
  zxid: number,
  field: VersionField = 'version',
): RouteOutput<'PUT /node'> {
  const json = statJson(stat);
  setTag(call, json, field);
  return { path, stat: json, zxid: formatZxid(zxid) };
}

async function readNode({ tree, isMasked }: TreeCall, path: string, encoding?: Encoding): Promise<Node> {
  const { data, stat } = (await tree.call('getData', { path, watch: false })).response;
  const kind = tree.kindOf(path, stat);
  await pauseIfLarge(data?.length ?? 0);
  const content = contentJson(data, isMasked(path), encoding);
  await pauseIfLarge(data?.length ?? 0);
  return { path, ...content, stat: statJson(stat), ...kind };
}

const readAcl = ({ tree }: TreeCall, path: string): Promise<NodeAcl> => tree.acl(path);

/** Adds the current value to a BadVersion, if the caller may read it. */
function withCurrent(call: TreeCall, field: 'current' | 'currentAcl' = 'current') {
  return async (error: unknown): Promise<never> => {
    if (error instanceof ProblemError && error.problem.code === 'BadVersion') {
      const read = field === 'current' ? readNode : readAcl;
      Object.assign(error.problem, { [field]: await read(call, error.problem.path!).catch(() => undefined) });
    }
    throw error;
  };
}

function checkedAcl(entries: readonly AclEntry[]): Acl[] {
  const acl = aclOf(entries);
  const problem = aclProblem(acl.map(({ id, perms }) => ({ ...id, perms })));
  if (problem !== undefined) throw new ProblemError('InvalidAcl', problem);
  return acl;
}

function checkedData(path: string, body: Parameters<typeof bytesOf>[0], { tree }: TreeCall): Uint8Array | null {
  const data = bytesOf(body);
  const problem = data !== null && fullPath(tree.chroot, path) === accessPath ? rulesProblem(data) : undefined;
  if (problem !== undefined) throw new ProblemError('BadArguments', problem, { path });
  return data;
}

const ttlRefusal = (path: string): ProblemError =>
  new ProblemError('Unimplemented', 'TTL nodes need the setting extendedTypesEnabled=true', { path });

/** The server's code alone would blame the new node. */
function withCause(error: unknown, op: string, path: string): unknown {
  const code = error instanceof ProblemError ? error.problem.code : undefined;
  if (code === 'NoNode') return new ProblemError(code, `the parent ${parentPath(path)} does not exist`, { path });
  return code === 'Unimplemented' && op === 'createTTL' ? ttlRefusal(path) : error;
}

type Creation = Omit<Extract<Operation, { op: 'create' }>, 'op'>;

function creationOf(creation: Creation, call: TreeCall) {
  const { path, mode, ttlMs, acl } = creation;
  const hasTtl = mode === 'ttl' || mode === 'sequentialTtl';
  const isSequential = mode === 'persistentSequential' || mode === 'sequentialTtl';
  const problem = pathProblem(isSequential ? `${path}0` : path);
  if (problem !== undefined) throw new ProblemError('BadRequest', `path: ${problem}`);
  if (hasTtl !== (ttlMs !== undefined))
    throw new ProblemError('BadRequest', 'ttlMs: required for the modes ttl and sequentialTtl, and invalid for others');
  if (hasTtl && call.tree.refusesTtl) throw ttlRefusal(path);
  const request: OpRequest<'createTTL'> = {
    path,
    data: checkedData(path, creation, call),
    acl: acl === undefined ? openAcl : checkedAcl(acl),
    flags: createModes[mode],
    ttl: ttlMs ?? 0,
  };
  return {
    name: hasTtl ? 'createTTL' : mode === 'container' ? 'createContainer' : 'create2',
    request,
    isSequential,
  } as const;
}

function partOf(operation: Operation, call: TreeCall): { readonly row: OpRow; readonly request: unknown } {
  if (operation.op === 'set') return { row: ops.setData, request: { ...operation, data: bytesOf(operation) } };
  if (operation.op !== 'create') return { row: ops[operation.op], request: operation };
  const { name, request } = creationOf(operation, call);
  return { row: ops[name], request };
}

const valuesPerOperation = 4;
const weightOf = ({ length }: readonly unknown[]): number => length * valuesPerOperation * bytesPerValue;

async function multi(call: TreeCall, operations: readonly Operation[]): Promise<RouteOutput<'POST /multi'>> {
  await pauseIfLarge(weightOf(operations));
  const parts = operations.map((operation) => ({ ...partOf(operation, call), path: operation.path }));
  const { results, zxid } = await sendMulti(call, parts);
  return {
    results: results.map(({ path, stat }, at) => ({
      op: operations[at].op,
      path,
      ...(stat && { stat: statJson(stat) }),
    })),
    zxid: formatZxid(zxid),
  };
}

/** Sends a multi in the caller's session, for nodes with this `czxid`. Rejects with the error of the failed operation. */
async function sendMulti(
  call: TreeCall,
  parts: readonly { row: OpRow; request: unknown; path: string }[],
  czxid?: number,
) {
  const [weight, { chroot }] = [weightOf(parts), call.tree];
  const write = (to: JuteWriter): void => {
    for (const { row, request } of parts) {
      records.multiHeader.write(to, { type: row.code, done: false, err: -1 });
      row.request.write(to, fullRequest(chroot, request));
    }
    records.multiHeader.write(to, { type: -1, done: true, err: -1 });
    if (czxid !== undefined)
      writeMultiGuards(
        to,
        parts.map(() => ({ czxid, sequence: -1 })),
      );
  };
  const { response, zxid } = await call.tree.send(opcodes.multi, write, { weight });
  const results = parts.map(({ row, path }, index) => {
    const result = resultOf(response, row);
    // In a failed multi, the operations before the failing one have code 0, so the first error is the cause.
    if (result.code !== errorCodes.Ok) throw problemOfCode(result.code, path, index);
    return { path: result.path === undefined ? path : relativePath(chroot, result.path), stat: result.stat };
  });
  await pauseIfLarge(weight);
  return { results, zxid };
}

function resultOf(from: JuteReader, row: OpRow): { code: number; path?: string; stat?: Stat } {
  const { type } = records.multiHeader.read(from);
  if (type === -1) return { code: from.int() };
  // Apache may answer a create2 like a create, without the Stat.
  return { code: errorCodes.Ok, ...((type === opcodes.create ? ops.create : row).response.read(from) as object) };
}
