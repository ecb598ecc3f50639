// The spans of a request. Each member reports its own part of a write, and all parts meet in one trace, because its ids come
// from the header of the transaction. The client's server reports the root.

import { errorName, formatSessionId, formatZxid, opName } from '@corral/protocol';
import type { SpanIds } from '@corral/protocol';
import type { Finished, Reason, Replication } from './finished.ts';
import { childOf, newSpanId, newTraceId, sharedIds } from './span.ts';
import type { Attributes, Span } from './span.ts';

/** The spans of a read. Only one server is involved, so they join the client's trace if there is one. */
export function readSpans(request: Finished, reason: Reason): Span[] {
  const { context, receivedAt, beganAt, endedAt, repliedAt } = request;
  const ids = { traceId: context?.traceId ?? newTraceId(), spanId: newSpanId() };
  return [
    serverSpan(request, reason, ids, context?.spanId),
    childOf(ids, 'receive', receivedAt, beganAt),
    childOf(ids, 'read', beganAt, endedAt),
    childOf(ids, 'reply', endedAt, repliedAt),
  ];
}

/** The spans of this server's part in a write. `self` is its server id. */
export function writeSpans(request: Finished, reason: Reason, replication: Replication, self: number): Span[] {
  const { clientId, cxid, zxid, time } = request.header!;
  const root = sharedIds(clientId, cxid, zxid, time);
  return [
    ...(request.client === undefined ? [] : clientSide(request, reason, replication, root)),
    ...(request.preparedAt === 0 ? [] : leaderSide(request, replication, root)),
    ...acceptance(replication, root, self),
    childOf(root, 'apply', request.beganAt, request.endedAt, { 'zookeeper.zxid': formatZxid(zxid) }),
  ];
}

function clientSide(request: Finished, reason: Reason, { proposedAt }: Replication, root: SpanIds): Span[] {
  const { context, receivedAt, admittedAt, preparedAt, endedAt, repliedAt } = request;
  const spans = [
    serverSpan(request, reason, root, undefined, context),
    childOf(root, 'receive', receivedAt, admittedAt),
    childOf(root, 'reply', endedAt, repliedAt),
  ];
  if (preparedAt === 0 && proposedAt !== undefined) spans.push(childOf(root, 'forward', admittedAt, proposedAt));
  // Trace viewers follow links one way only, so add a span to the client's trace that links to the write's trace.
  if (context !== undefined)
    spans.push(serverSpan(request, reason, { traceId: context.traceId, spanId: newSpanId() }, context.spanId, root));
  return spans;
}

function leaderSide(request: Finished, { proposedAt, decidedAt, accepted }: Replication, root: SpanIds): Span[] {
  const spans = [childOf(root, 'prepare', request.admittedAt, request.preparedAt)];
  if (proposedAt === undefined) return spans;
  spans.push(childOf(root, 'propose', request.preparedAt, proposedAt));
  if (decidedAt === undefined) return spans;
  // Record each ACK as an event, which also covers members that export no spans, such as ZooKeeper servers.
  const events = accepted
    .filter(({ now }) => now <= decidedAt)
    .map(({ sid, now }) => ({ name: 'accepted', at: now, attributes: { 'zookeeper.server.id': sid } }));
  return [...spans, { ...childOf(root, 'decide', proposedAt, decidedAt), events }];
}

/** Observers and standalone servers send no ACK, so they get only an append span. */
function acceptance({ proposedAt, append, accepted }: Replication, root: SpanIds, self: number): Span[] {
  if (append === undefined) return [];
  const { beganAt, endedAt, count } = append;
  const own = accepted.find(({ sid }) => sid === self);
  const accept = own && childOf(root, 'accept', Math.min(proposedAt ?? beganAt, beganAt), own.now);
  const durable = childOf(accept ?? root, 'append', beganAt, endedAt, { 'corral.batch.size': count });
  return accept === undefined ? [durable] : [accept, durable];
}

function serverSpan(request: Finished, reason: Reason, ids: SpanIds, parentId?: string, link?: SpanIds): Span {
  const { traceId, spanId } = ids;
  const name = opName(request.opcode)!;
  const attributes = attributesOf(request, name, reason);
  const { receivedAt: start, repliedAt: end } = request;
  return { traceId, spanId, parentId, name, start, end, attributes, isServer: true, link };
}

/** An error code such as NoNode is a normal result: it becomes an attribute and does not mark the span as failed. */
function attributesOf({ client, path, code, header }: Finished, op: string, reason: Reason): Attributes {
  const attributes: Record<string, string> = {
    'db.system.name': 'zookeeper',
    'db.operation.name': op,
    'corral.sampled_by': reason,
  };
  if (client !== undefined) attributes['client.address'] = client.address;
  if (client?.session !== undefined) attributes['zookeeper.session.id'] = formatSessionId(client.session);
  if (path !== undefined) attributes['zookeeper.path'] = path;
  if (header !== undefined) attributes['zookeeper.zxid'] = formatZxid(header.zxid);
  if (code !== 0) attributes['db.response.status_code'] = errorName(code) ?? String(code);
  return attributes;
}
