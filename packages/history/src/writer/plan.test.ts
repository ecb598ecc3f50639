import { expect, it } from 'vitest';
import type { NodeState } from '../nodes.ts';
import type { Target } from './goal.ts';
import { planOf } from './plan.ts';

const node = (text: string, czxid: number, rest: Partial<NodeState> = {}): NodeState => ({
  data: Buffer.from(text),
  acl: [],
  kind: 'persistent',
  ttlMs: 0,
  version: 0,
  aversion: 0,
  czxid,
  mzxid: czxid,
  mtime: 0,
  children: 0,
  sequence: 0,
  ...rest,
});

it('plans the example at the top of plan.ts', async () => {
  const targets = new Map<string, Target>([
    ['/q', { node: node('old', 1, { children: 2, sequence: 8 }) }],
    ['/q/n-0000000000', { node: node('a', 2) }],
    ['/q/n-0000000007', { node: node('b', 9) }],
  ]);
  const live = new Map([
    ['/q', node('new', 20, { children: 3, sequence: 3 })],
    ['/q/n-0000000000', node('x', 21)],
    ['/q/lock', node('', 22, { kind: 'ephemeral' })],
    ['/q/tmp', node('', 23)],
  ]);

  const { collisions, skipped, steps, counters } = await planOf({ at: 10, targets, prunes: '/q' }, live);

  expect(collisions).toEqual(['/q/n-0000000000']);
  expect(skipped).toEqual([{ path: '/q/lock', reason: 'inUse' }]);
  expect(steps.map(({ op, path }) => `${op} ${path}`)).toEqual([
    'delete /q/tmp',
    'setData /q',
    'create /q/n-0000000007',
    'advanceSequence /q',
  ]);
  expect(counters.get('/q')?.next).toBe(8);
});
