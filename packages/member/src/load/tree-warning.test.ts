import type { EngineView } from '@corral/core';
import { expect, test, vi } from 'vitest';
import { TreeWarning } from './tree-warning.ts';

test('warns from 80 %, reports the first refusal at once, and still names the subtree when it has stopped growing', () => {
  const view = { tree: { sizeBytes: 799 }, options: { treeBytesMax: 1000 }, stats: { growthRefused: 0 } };
  const nodesBelow = { '/': 10, '/app': 9, '/app/jobs': 8, '/app/jobs/one': 1 };
  const subtrees = Object.entries(nodesBelow).map(([path, nodes]) => ({ path, nodes, bytes: 0, zxid: 1 }));
  const logger = { warn: vi.fn(), error: vi.fn() };
  const growth = { recent: () => ({ windowMs: 0, partial: false, subtrees }) };
  const warning = new TreeWarning(growth, () => view as EngineView, logger);
  warning.tick(0, 'member');
  view.tree.sizeBytes = 800;
  for (const now of [1000, 2000]) warning.tick(now, 'member');
  subtrees.length = 0;
  for (const now of [3000, 4000]) {
    view.stats.growthRefused++;
    warning.tick(now, 'member');
  }
  const line = [expect.objectContaining({ treeBytes: 800, grownSubtree: '/app/jobs' }), expect.any(String)];
  expect([logger.warn.mock.calls, logger.error.mock.calls]).toEqual([[line], [line]]);
  view.options.treeBytesMax = 0;
  expect(warning.grown()).toBeUndefined();
});
