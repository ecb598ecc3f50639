import { errorCodes } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { expect, it } from 'vitest';
import type { NodeState, Revision } from '../nodes.ts';
import { attemptsWith } from './attempts.ts';
import { RunTracker } from './runs.ts';
import type { Run } from './runs.ts';

/**
 * Plays a script after which session 9 deletes /app, and returns the deletes that count as a part of that.
 * `1-a` is a delete by session 1, `1+a` a create, `1!` NotEmpty, and `5m` a pause. A name of digits is sequential.
 */
function reverted(script: string): string {
  const [tracker, created, deletes] = [new RunTracker(), new Map<string, number>(), [] as [string, Run][]];
  let time = 0;
  for (const [zxid, word] of `1m ${script} 9-`.split(' ').entries()) {
    const [, number, sign, name] = /^(\d+)(.)(.*)$/.exec(word)!;
    const path = `/app/${name.replace(/\d+/, (digits) => digits.padStart(10, '0'))}`.replace(/\/$/, '');
    const txn = { zxid, previous: zxid - 1, time, session: BigInt(number) as SessionId, cause: 'request' } as const;
    const node = { kind: 'persistent', czxid: created.get(path) ?? 0 } as NodeState;
    const revision: Revision = { txn, op: sign === '-' ? 'delete' : 'create', path, before: node, after: node };
    if (sign === 'm') time += 60_000 * Number(number);
    else if (sign === '!') tracker.failed(txn.session, errorCodes.NotEmpty, 1);
    else if (sign === '-') deletes.push([name, tracker.deleted(revision)]);
    else {
      tracker.wrote(revision);
      created.set(path, zxid);
    }
  }
  const attempts = attemptsWith(deletes.pop()![1], new Set(deletes.map(([, run]) => run)));
  return deletes.flatMap(([name, run]) => (attempts.has(run) ? [name] : [])).join(' ');
}

const many = Array.from({ length: 50 }, (_, at) => 'x'.repeat(at + 1));

it.each([
  ['a large interrupted attempt of a session that wrote before', `1+a 1-${many.join(' 1-')}`, many.join(' ')],
  ['an interrupted attempt', '1-a 1-b 5m', 'a b'],
  ['a chain of attempts', '1-a 1-b 8m 2-c 2-d 8m', 'a b c d'],
  ['an attempt that failed much earlier', '1-a 1! 50m', 'a'],
  ['a failed attempt of the session that built the tree', '1+a 1+b 1-a 1-b 1!', 'a b'],
  ['a queue that is deleted newest first', '1-3 1-2 1-1', '3 2 1'],
  ['a refilled queue that is deleted newest first', '2+1 2+2 2+3 1-3 1-2 1-1', '3 2 1'],
  ['a queue that is deleted in order, up to NotEmpty', '1-1 1-2 1!', '1 2'],
  ['deletes typed one by one', '9-a 1m 9-b 1m', 'a b'],
  ['a shell loop', '1-a 2-b 3-c', 'a b c'],
])('a recursive delete includes %s', (_, script, names) => expect(reverted(script)).toBe(names));

it.each([
  ['an old cleanup', '1-a 1-b 11m'],
  ['one deliberate delete', '1-a'],
  ['what its session deleted before another write', '9-a 9+b'],
  ['consumers of a queue', '1-1 2-2 1-3 3-4 1-5'],
  ['a consumer of items with children', '1-1/a 1-1/b 1-1 1-2/a 1-2'],
  ['a consumer of a priority queue', '1-a7 1-b3 1-c1'],
  ['a consumer that returns to restored items', '1-7 2+1 2+2 1-1 1-2'],
  ['a consumer that listed the queue before a restore', '2+1 1-7 1-8 1-1'],
  ['a consumer of restored items with children', '1-7/a 1-7 2+1 2+1/a 1-1/a 1-1'],
  ['a consumer of a recreated queue that counts from 0', '1-q/7 2+q 2+q/0 1-q/0'],
  ['a worker that takes jobs as they arrive', '1-a 2+b 1-b 2+c 1-c'],
  ['a worker that also writes', '1-a 1-b 1+done'],
  ["a worker's failed cleanup", '1-a 1+done 1-b 1!'],
  ['a periodic cleaner', '1-a 1-b 1m 1-c 1m 1-d 1m 1-e 1-f'],
  ["the server's deletes of expired nodes", '0-a 0-b 0-c'],
])('a recursive delete excludes %s', (_, script) => expect(reverted(script)).toBe(''));
