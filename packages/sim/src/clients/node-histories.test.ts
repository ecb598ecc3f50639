import { errorCodes } from '@corral/protocol';
import { expect, it } from 'vitest';
import type { ClientOp, Done } from './clients.ts';
import { findOrder } from '../checkers/linearizability.ts';
import { nodeHistories } from './node-histories.ts';

const done = (op: ClientOp, at: number, facts: Partial<Done> = {}): Done => {
  return { client: 1, session: 1n, op, calledAt: at, answeredAt: at + 1, outcome: 'ok', error: 0, zxid: 0, ...facts };
};
const create = (at: number, facts?: Partial<Done>): Done => done({ kind: 'create', path: '/a', value: 'x' }, at, facts);
const remove = (at: number, facts?: Partial<Done>): Done => done({ kind: 'delete', path: '/a' }, at, facts);
const set = (at: number, value: string, facts?: Partial<Done>): Done =>
  done({ kind: 'set', path: '/a', value }, at, facts);
const read = (at: number, facts: Partial<Done>): Done => done({ kind: 'get', path: '/a' }, at, facts);
const sync = (at: number): Done => done({ kind: 'sync', path: '/a' }, at);
const missing = { outcome: 'refused', error: errorCodes.NoNode } as const;

const verdictOf = (...history: Done[]): string => findOrder(nodeHistories([history]).get('/a') ?? []).verdict;

it('an error reply shows whether the node existed', () => {
  expect(verdictOf(remove(1, missing), create(3), remove(5), set(7, 'y', missing))).toBe('ordered');
  expect(verdictOf(create(1), remove(3, missing))).toBe('disordered');
  expect(verdictOf(create(1), remove(3), remove(5))).toBe('disordered');
});

it('a write without an answer was carried out, refused, or neither', () => {
  const lost = { outcome: 'unknown' } as const;
  expect(verdictOf(create(1), remove(3, lost), create(5))).toBe('ordered');
  expect(verdictOf(create(1), remove(3, lost), set(5, 'y'))).toBe('ordered');
  expect(verdictOf(remove(1, lost), create(3))).toBe('ordered');
});

it('only reads after a sync must be current', () => {
  const late = read(9, { value: 'x' });
  expect(verdictOf(create(1), set(3, 'y'), late)).toBe('ordered');
  expect(verdictOf(create(1), set(3, 'y'), sync(5), late)).toBe('disordered');
  expect(verdictOf(create(1), sync(3), set(5, 'y'), late)).toBe('ordered');
  // Another session may be at another server.
  expect(verdictOf(create(1), set(3, 'y'), sync(5), { ...late, session: 2n })).toBe('ordered');
});

it('both nodes of a multi have a history; ephemeral and sequential nodes have none', () => {
  const histories = nodeHistories([
    [
      done({ kind: 'multi', path: '/m', value: 'x' }, 1),
      done({ kind: 'create', path: '/e', value: 'x', ephemeral: true }, 3),
      done({ kind: 'create', path: '/s-', value: 'x', sequential: true }, 5),
    ],
  ]);
  expect([...histories.keys()]).toEqual(['/m', '/m-too']);
});
