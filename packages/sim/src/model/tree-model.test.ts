import { errorCodes } from '@corral/protocol';
import { expect, test } from 'vitest';
import { noFeatures } from '../knobs/features.ts';
import { setQuota } from './limits.ts';
import { TreeModel } from './tree-model.ts';
import type { Write } from './requests.ts';

const ann = { session: 1n, user: 'ann' };
const bob = { session: 2n, user: 'bob' };
const create = (path: string, more: Partial<Write & { kind: 'create' }> = {}): Write => ({
  kind: 'create',
  path,
  value: '',
  mode: 'persistent',
  ...more,
});

function modelWith(...writes: readonly Write[]): TreeModel {
  const model = new TreeModel();
  for (const [at, write] of writes.entries()) {
    model.begin(at + 1);
    expect(model.write(write, ann).error).toBe(0);
  }
  return model;
}

test('returns the state of a node at a given zxid', () => {
  const model = modelWith(create('/a'), { kind: 'set', path: '/a', value: 'new', version: 0 });
  expect(model.at('/a', 0)).toBeUndefined();
  expect(model.at('/a', 1)).toMatchObject({ value: '', version: 0 });
  expect(model.at('/a')).toMatchObject({ value: 'new', version: 1, mzxid: 2 });
});

test('a multi that fails leaves nothing, and says where it failed', () => {
  const model = modelWith(create('/a'));
  model.begin(2);
  const outcomes = model.writeAll([create('/b'), create('/a'), create('/c')], ann);
  expect(outcomes.map(({ error }) => error)).toEqual([0, errorCodes.NodeExists, errorCodes.RuntimeInconsistency]);
  expect(model.at('/b')).toBeUndefined();
  expect(model.at('/')).toMatchObject({ children: ['a'], creates: 1 });
});

test('a node of one user is closed to others, and so is what is below', () => {
  const model = modelWith(create('/a', { isPrivate: true }));
  model.begin(2);
  expect(model.write({ kind: 'set', path: '/a', value: '', version: -1 }, bob).error).toBe(errorCodes.NoAuth);
  expect(model.write(create('/a/b'), bob).error).toBe(errorCodes.NoAuth);
});

test('closing a session deletes its ephemerals, but not nodes that another session has recreated', () => {
  const model = modelWith(create('/a', { mode: 'ephemeral' }), create('/b', { mode: 'ephemeral' }));
  model.begin(3);
  model.write({ kind: 'delete', path: '/b', version: -1 }, bob);
  model.write(create('/b', { mode: 'ephemeral' }), bob);
  model.endSession(1n, ['/a', '/b']);
  expect(model.at('/a')).toBeUndefined();
  expect(model.at('/b')).toMatchObject({ owner: 2n });
});

test('a quota may overlook a write in flight, but not one that the leader had applied', () => {
  const features = { ...noFeatures, quotaNodes: 1 };
  const model = new TreeModel(features);
  model.begin(1);
  model.writeAll(setQuota(features).parts, ann);
  model.begin(2);
  model.write(create('/v'), ann);
  model.begin(3);
  const admitted = { error: 0, path: '/v/a' };
  expect(model.write(create('/v/a'), { ...ann, leaderAt: 2 }, admitted).error).toBe(errorCodes.QuotaExceeded);
  expect(model.write(create('/v/a'), { ...ann, leaderAt: 1 }, admitted).error).toBe(0);
});
