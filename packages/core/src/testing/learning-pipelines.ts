// A leader's pipeline with one learner, and shorthands for their tests.

import { MemoryPipelines } from './memory-pipelines.ts';
import type { PipelineNode } from './memory-pipelines.ts';
import { open } from './test-client.ts';
import type { TestClient } from './test-client.ts';

export const node = (path: string, flags = 0) => ({ path, data: null, acl: open, flags });

export function learning(): { world: MemoryPipelines; leader: PipelineNode; learner: PipelineNode } {
  const world = new MemoryPipelines(1);
  return { world, leader: world.leader, learner: world.learners[0] };
}

export const order = (client: TestClient): number[] => client.replies().map(({ xid }) => xid);
