// A disconnected client often gets no reason, so the server reports each one.

import { expect, test } from 'vitest';
import type { ClientRefusal, Probe } from '../../contract/probe.ts';
import { MemoryPipelines, PipelineNode } from '../../testing/memory-pipelines.ts';

function refusalsAt(node: PipelineNode): ClientRefusal[] {
  const reasons: ClientRefusal[] = [];
  const probe: Probe = { refused: (_, reason) => void reasons.push(reason) };
  Object.assign(node, { probe });
  return reasons;
}

test.each([0, 1])('server %i reports each refusal once, and no orderly close', (index) => {
  const world = new MemoryPipelines();
  const node = world.nodes[index];
  const reasons = refusalsAt(node);
  const client = node.connect();
  client.call('closeSession', {});
  node.reconnect(client);
  node.reconnect(client, { password: null });
  node.connect({ lastZxidSeen: 2n ** 62n });
  node.connect().callRaw(999, new Uint8Array(0));
  for (const sender of [node.open(), node.connect()]) sender.send(Uint8Array.of(0, 0, 0, 1, 0));
  node.open();
  world.pass(11_000);
  node.step({ kind: 'closed', connection: node.connect().id, wasCutOff: true });
  expect(reasons.join(' ')).toBe(
    'sessionExpired sessionPassword laterZxid unimplemented malformed malformed handshakeTimeout backlog',
  );
});

test('a client without the required authentication is reported', () => {
  const { leader } = new MemoryPipelines(0, { requiredSchemes: ['digest'] });
  const reasons = refusalsAt(leader);
  leader.connect().exists('/');
  expect(reasons).toEqual(['authRequired']);
});

test.each([
  ['closed', {}, 'noLeader'],
  ['readOnly', {}, 'readOnly'],
  ['readOnly', { readOnly: true, sessionId: 5n }, 'readOnlySession'],
] as const)('a server that is %s reports its refusals', (kind, greeting, reason) => {
  const world = new MemoryPipelines(0);
  const node = new PipelineNode(world, 2, {}, { kind });
  world.learners.push(node);
  const reasons = refusalsAt(node);
  node.connect(greeting);
  expect(reasons).toEqual([reason]);
});
