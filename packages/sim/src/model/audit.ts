// Invariants 31, 33, 36 and 38: what visitors were told, held against the model. The one history of decided transactions is
// gone through from the beginning: each must be what the model makes of the request behind it, in the state at that place.
// Then every answer must be what the model says of the zxid that the answer names.

import { readTxnPayload } from '@corral/core';
import type { SingleTxn, Txn, TxnHeader } from '@corral/core';
import { errorCodes } from '@corral/protocol';
import { inCorralsForm } from '../apache/txns.ts';
import type { Ghost } from '../ghost/ghost.ts';
import { hex } from '../ghost/ghost.ts';
import { hasSmallLimits, sequenceMax, upgradesSessions } from '../knobs/features.ts';
import type { Features } from '../knobs/features.ts';
import { nameOfError } from '../ghost/coverage-points.ts';
import { closeBytes, frameBytes, home, txnBytes, usagePath } from './limits.ts';
import { inWords } from './requests.ts';
import { TreeModel, isDue, mayUse } from './tree-model.ts';
import type { ModelNode, Outcome } from './tree-model.ts';
import { auditWatches } from './watch-audit.ts';
import { isWrite } from './model-client.ts';
import type { Answer, Asked, Visitor } from './model-client.ts';
import { rulesPath } from './access.ts';

interface Requested {
  readonly visitor: Visitor;
  readonly asked: Asked;
}

/** A session lives at least for this part of its timeout after it was heard, however fast the clock of its leader runs. */
const leastLifeFactor = 0.85;

/** Returns the model after the last decided transaction. */
export function audit(ghost: Ghost, visitors: readonly Visitor[], sessionMs: number, features: Features): TreeModel {
  const model = replay(ghost, visitors, features);
  if (ghost.violation !== undefined) return model;
  checkSyncs(ghost, visitors);
  for (const visitor of visitors) {
    checkSessions(ghost, model, visitor, sessionMs);
    if (hasSmallLimits(features))
      ghost.mark(
        'a request is too long',
        visitor.asked.some(({ question }) => frameBytes(question) > features.frameBytesMax),
      );
    for (const heard of visitor.connections) {
      for (const item of heard) {
        if (item.kind !== 'answer') continue;
        ghost.markIfKnown(`visitor ${item.asked.question.kind} ${nameOfError(item.error)}`);
        if (item.error === errorCodes.EphemeralOnLocalSession && upgradesSessions(features))
          ghost.fail(48, 'local sessions', `${visitor.user} is refused an ephemeral instead of being upgraded`);
        checkAnswer(ghost, model, visitor, item);
      }
      const problem = auditWatches(model, visitor.user, heard, (name) => ghost.markIfKnown(name));
      if (problem !== undefined) ghost.fail(33, 'watches', `${visitor.user}: ${problem}`);
    }
  }
  return model;
}

/** The model behind all that is decided. */
function replay(ghost: Ghost, visitors: readonly Visitor[], features: Features): TreeModel {
  const requests = new Map<string, Requested>();
  for (const visitor of visitors)
    for (const asked of visitor.asked)
      if (isWrite(asked.question)) requests.set(`${asked.session}:${asked.xid}`, { visitor, asked });
  const model = new TreeModel(features);
  const lastXid = new Map<bigint, number>();
  for (const { zxid } of ghost.decided) {
    const { payload, leader } = ghost.proposals.get(zxid)!;
    const { header, txn } = readTxnPayload(payload, 0, payload.length);
    model.begin(zxid, header.time);
    if (txn.kind === 'createSession') opened(ghost, model, header, features);
    const request = header.cxid > 0 ? requests.get(`${header.clientId}:${header.cxid}`) : undefined;
    if (request === undefined) {
      follow(ghost, model, header, txn);
      continue;
    }
    const { clientId, cxid } = header;
    // It came by a server that the session had left, or when the session was over, and was refused: its place means nothing.
    if (txn.kind === 'error' && sessionErrors.has(txn.code)) continue;
    if ((lastXid.get(clientId) ?? 0) >= cxid)
      ghost.fail(
        27,
        'session order',
        `request ${cxid} of ${request.visitor.user} is carried out at ${hex(zxid)} too late`,
      );
    lastXid.set(clientId, cxid);
    markWrite(ghost, model, request.asked, txn);
    if (hasSmallLimits(features)) checkSize(ghost, request.asked, payload.length, features);
    const found = told(ghost.apache.has(leader) ? inCorralsForm(txn, model.ephemeralsOf(clientId)) : txn);
    const expected = performed(model, request, txn, features);
    if (expected === found) continue;
    const facts = `${hex(zxid)} is "${found}"; ${request.visitor.user} asked ${inWords(request.asked.question)}`;
    ghost.fail(36, 'requests', `${facts}, which comes to "${expected}"`);
    break;
  }
  return model;
}

function opened(ghost: Ghost, model: TreeModel, { clientId, zxid }: TxnHeader, features: Features): void {
  if (model.isGlobal(clientId)) ghost.fail(48, 'local sessions', `session ${clientId} is opened again at ${hex(zxid)}`);
  model.sessions.set(clientId, { from: zxid, to: Infinity });
  ghost.mark('a local session becomes global', upgradesSessions(features));
}

function markWrite(ghost: Ghost, model: TreeModel, { session }: Asked, txn: Txn): void {
  ghost.mark('a local session writes', !model.sessions.has(session));
  ghost.mark('a TTL node is renewed', txn.kind === 'setData' && (model.at(txn.path)?.ttlMs ?? 0) > 0);
  ghost.mark('a transaction is too long', txn.kind === 'error' && txn.code === errorCodes.BadArguments);
  if (txn.kind !== 'create') return;
  ghost.mark('the last sequence number is given', txn.path.endsWith(`${sequenceMax}`));
  ghost.mark('a sequence number wraps', txn.path.endsWith(`${-sequenceMax - 1}`));
}

function checkSize(ghost: Ghost, { question }: Asked, logged: number, { frameBytesMax, txnBytesMax }: Features): void {
  const sent = frameBytes(question);
  ghost.mark('a request of the largest size is decided', sent === frameBytesMax);
  ghost.mark('a transaction of the largest size is decided', logged === txnBytesMax);
  if (sent > frameBytesMax || logged > txnBytesMax)
    ghost.fail(49, 'size limits', `a request of ${sent} bytes has become a transaction of ${logged} bytes`);
}

/** Carries a request out on the model and says what its transaction has to be. */
function performed(model: TreeModel, { visitor, asked }: Requested, txn: Txn, { txnBytesMax }: Features): string {
  const { question, session, leaderAt } = asked;
  const asker = { session, user: visitor.user, leaderAt };
  if (question.kind === 'close') {
    const paths = model.ephemeralsOf(session);
    const text = `close ${closeBytes(paths) > txnBytesMax ? '' : [...paths].sort().join(' ')}`;
    model.endSession(session, txn.kind === 'closeSession' ? txn.paths : null);
    return text;
  }
  const found = (txn.kind === 'multi' ? txn.parts : [txn]).map(outcomeOf);
  let outcomes: Outcome[];
  if (question.kind === 'multi') outcomes = model.writeAll(question.parts, asker, found);
  else if (question.kind === 'create' || 'version' in question) outcomes = [model.write(question, asker, found[0])];
  else throw new Error(`${question.kind} is not a write`);
  if (outcomes.some(({ error }) => error !== 0)) return outcomes.map(({ error }) => `error ${error}`).join(', ');
  if (txnBytes(question) <= txnBytesMax) return outcomes.map(({ path }) => path).join(', ');
  model.undo();
  return `error ${errorCodes.BadArguments}`;
}

const sessionErrors = new Set<number>([errorCodes.SessionExpired, errorCodes.SessionMoved]);
const outcomeOf = (txn: Txn): Outcome => ({
  error: txn.kind === 'error' ? txn.code : 0,
  path: 'path' in txn ? txn.path : '',
});

/** A transaction as the model would put it. */
function told(txn: Txn): string {
  switch (txn.kind) {
    case 'multi':
      return txn.parts.map(told).join(', ');
    case 'error':
      return `error ${txn.code}`;
    case 'closeSession':
      return `close ${[...(txn.paths ?? [])].sort().join(' ')}`;
    case 'createSession':
      return 'createSession';
    default:
      return txn.path;
  }
}

/** Transactions of other clients, and those that servers make themselves. */
function follow(ghost: Ghost, model: TreeModel, { clientId, zxid, time }: TxnHeader, txn: Txn): void {
  if (txn.kind === 'multi') {
    if (!txn.parts.some(({ kind }) => kind === 'error')) for (const part of txn.parts) applied(model, clientId, part);
  } else if (txn.kind === 'closeSession') {
    const held = model.ephemeralsOf(clientId);
    const listed = txn.paths ?? held;
    if ([...listed].sort().join() !== held.sort().join())
      ghost.fail(
        34,
        'ephemeral ownership',
        `the session that ends at ${hex(zxid)} holds ${held.join()}, its end names ${listed.join()}`,
      );
    model.endSession(clientId, txn.paths);
  } else if (txn.kind !== 'createSession') {
    if (txn.kind === 'delete' && txn.code === 20) {
      const node = model.at(txn.path);
      if (!isDue(node, time)) return ghost.fail(38, 'reaping', `${txn.path} is reaped at ${hex(zxid)} and is not due`);
      ghost.mark('a TTL node is reaped', node?.isContainer === false);
    }
    applied(model, clientId, txn);
    if (ghost.apache.size > 0 && model.at(rulesPath)?.value.includes('"enabled":true') === true)
      ghost.fail(36, 'requests', `access rules are enabled at ${hex(zxid)}, although an Apache member takes part`);
  }
}

const textOf = (data: Uint8Array | null): string => String.fromCharCode(...(data ?? []));

function applied(model: TreeModel, session: bigint, txn: SingleTxn): void {
  if (txn.kind === 'create') {
    const facts = { value: textOf(txn.data), owner: txn.ephemeral ? session : 0n, isContainer: txn.code === 19 };
    model.add(txn.path, { ...facts, ttlMs: txn.ttlMs, user: undefined });
  } else if (txn.kind === 'delete') model.remove(txn.path);
  else if (txn.kind === 'setData' && model.at(txn.path) !== undefined) model.set(txn.path, textOf(txn.data));
}

/** Behind a sync, a server knows all that was answered to anybody before the sync was asked for. */
function checkSyncs(ghost: Ghost, visitors: readonly Visitor[]): void {
  const answers = visitors.flatMap(({ connections }) => connections.flat().filter((item) => item.kind === 'answer'));
  const writes = answers.filter(({ asked }) => isWrite(asked.question));
  for (const { asked, zxid } of answers) {
    if (asked.question.kind !== 'sync') continue;
    const missed = writes.find((write) => write.at < asked.at && write.zxid > zxid);
    if (missed !== undefined)
      ghost.fail(
        30,
        'sync',
        `a sync asked for at ${asked.at} ms ends at ${hex(zxid)}, ${hex(missed.zxid)} was answered before`,
      );
  }
}

/** A read tells the state at the zxid that it names; a write tells what it has left there. */
function checkAnswer(ghost: Ghost, model: TreeModel, { user }: Visitor, answer: Answer): void {
  const { asked, zxid, error, reply } = answer;
  const { question } = asked;
  if (!('path' in question) || question.kind === 'watch' || sessionErrors.has(error)) return;
  const isRead = !isWrite(question);
  const path = reply.path ?? question.path;
  let node = model.at(path, zxid);
  if (path === usagePath && node !== undefined) {
    const { nodes, bytes } = model.usage(home, zxid);
    node = { ...node, value: `count=${nodes},bytes=${bytes}` };
    ghost.mark('the usage of a quota is read');
  }
  let expected = describe(node);
  const isForbidden = isRead && !model.permits(user, 'r', path, zxid);
  ghost.mark('an access rule forbids a read', isForbidden);
  if (isForbidden) expected = `error ${errorCodes.NoAuth}`;
  else if (isRead && node === undefined) expected = `error ${errorCodes.NoNode}`;
  else if (isRead && node !== undefined && !mayUse(node, user)) expected = `error ${errorCodes.NoAuth}`;
  if (!isRead && (error !== 0 || reply.stat === undefined)) return; // the transaction says it all
  const found = error === 0 ? describeReply(node, answer) : `error ${error}`;
  if (found === expected) return;
  const facts = `${user} asked ${inWords(question)} and was told ${found} at ${hex(zxid)}`;
  ghost.fail(29, 'read exactness', `${facts}, where it is ${expected}`);
}

function describe(node: ModelNode | undefined): string {
  if (node === undefined) return 'nothing';
  const { value, children, version, aclVersion, creates, czxid, mzxid, pzxid, owner } = node;
  const counts = `v${version} a${aclVersion} c${(2 * creates - children.length) | 0} ${children.length} children`;
  return `"${value}" ${counts} [${children.join()}] by ${owner} ${hex(czxid)} ${hex(mzxid)} ${hex(pzxid)}`;
}

/** Parts that a reply omits are taken from the model. */
function describeReply(node: ModelNode | undefined, { reply }: Answer): string {
  const { stat, value = node?.value ?? '', children = node?.children ?? [] } = reply;
  if (stat === undefined) return 'no Stat';
  const counts = `v${stat.version} a${stat.aversion} c${stat.cversion} ${stat.numChildren} children`;
  const zxids = [stat.czxid, stat.mzxid, stat.pzxid].map((zxid) => hex(Number(zxid))).join(' ');
  return `"${value}" ${counts} [${children.join()}] by ${stat.ephemeralOwner} ${zxids}`;
}

/** A client that has written is alive for the whole timeout, whichever server leads by then. */
function checkSessions(
  ghost: Ghost,
  model: TreeModel,
  { user, asked, lostSessions }: Visitor,
  sessionMs: number,
): void {
  for (const { session, written, toldAt } of lostSessions) {
    // A session that is still local ends as soon as its client moves or its server changes its role.
    if (written === undefined || written.zxid < (model.sessions.get(session)?.from ?? Infinity)) continue;
    const livedMs = toldAt - written.asked.at;
    const isClosed = asked.some((one) => one.session === session && one.question.kind === 'close');
    if (isClosed || livedMs >= sessionMs * leastLifeFactor) continue;
    const facts = `session ${session} of ${user} is over ${livedMs} ms after it has written; its timeout is ${sessionMs} ms`;
    ghost.fail(31, 'session timeout', facts);
  }
}
