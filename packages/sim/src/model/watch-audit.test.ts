import { eventTypes } from '@corral/protocol';
import { expect, test } from 'vitest';
import { TreeModel } from './tree-model.ts';
import { auditWatches } from './watch-audit.ts';
import type { ModelRequest } from './requests.ts';
import type { Answer, Event } from './model-client.ts';

const ann = { session: 1n, user: 'ann' };

/** /a is made at 1, written at 2 and 3. */
function model(isPrivate = false): TreeModel {
  const tree = new TreeModel();
  tree.begin(1);
  tree.write({ kind: 'create', path: '/a', value: '', mode: 'persistent', isPrivate }, ann);
  for (const zxid of [2, 3]) {
    tree.begin(zxid);
    tree.write({ kind: 'set', path: '/a', value: `${zxid}`, version: -1 }, ann);
  }
  return tree;
}

const answer = (zxid: number, question: ModelRequest): Answer => {
  const asked = { session: 1n, xid: 1, question, at: 0, leaderAt: 0 };
  return { kind: 'answer', asked, at: 0, zxid, error: 0, reply: {} };
};
const watching = answer(1, { kind: 'get', path: '/a', watch: true });
const reading = (zxid: number): Answer => answer(zxid, { kind: 'get', path: '/a', watch: false });
const written = (zxid: number): Event => ({ kind: 'event', type: eventTypes.nodeDataChanged, path: '/a', zxid });

test('a watch fires once, before the reply that shows the change', () => {
  expect(auditWatches(model(), 'ann', [watching, written(2), reading(3)])).toBeUndefined();
});

test.each([
  ['an event is missing', [watching, reading(2)], /no event/],
  ['the event follows the data', [watching, reading(2), written(2)], /no event/],
  ['a watch fires twice', [watching, written(2), written(3)], /instead of "none"/],
  ['an event has no watch', [reading(1), written(2)], /instead of "none"/],
])('reports a violation when %s', (_, received, problem) => {
  expect(auditWatches(model(), 'ann', received)).toMatch(problem);
});

test('a client without read permission gets no event', () => {
  expect(auditWatches(model(true), 'bob', [watching, written(2)])).toMatch(/instead of "none"/);
});

test('setWatches fires only for changes that the client has not seen', () => {
  const lists = { data: ['/a'], exist: [], child: [], persistent: [], recursive: [] };
  const atOnce: Event = { ...written(2), zxid: -1 };
  const rewatch = (since: number): Answer => answer(3, { kind: 'rewatch', since, lists });
  expect(auditWatches(model(), 'ann', [atOnce, rewatch(2)])).toBeUndefined();
  expect(auditWatches(model(), 'ann', [rewatch(2)])).toMatch(/instead of/);
  expect(auditWatches(model(), 'ann', [atOnce, rewatch(3)])).toMatch(/instead of/);
});

test('the ephemerals of a session go in any order, unless its end lists them', () => {
  const audit = (listed: string[] | null, received: string[]) => {
    const tree = new TreeModel();
    tree.begin(1);
    for (const path of ['/a', '/b']) tree.write({ kind: 'create', path, value: '', mode: 'ephemeral' }, ann);
    tree.begin(2);
    tree.endSession(ann.session, listed);
    const events = received.map((path): Event => ({ kind: 'event', type: eventTypes.nodeDeleted, path, zxid: 2 }));
    return auditWatches(tree, 'ann', [
      answer(1, { kind: 'watch', path: '/', isRecursive: true }),
      ...events,
      reading(2),
    ]);
  };
  expect(audit(null, ['/b', '/a'])).toBeUndefined();
  expect(audit(null, ['/b'])).toMatch(/no event/);
  expect(audit(null, ['/b', '/b'])).toMatch(/instead of/);
  expect(audit(['/a', '/b'], ['/b', '/a'])).toMatch(/instead of/);
});
