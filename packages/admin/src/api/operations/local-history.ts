// This server's history, for the handlers.

import type { Call } from '../context/call.ts';
import type { HistoryAccess } from '../context/tree-access.ts';
import { PastAccess } from './past-access.ts';
import { archiveOf } from './replays.ts';
import { sessionTree } from './session-tree.ts';

export const localHistory = (call: Call): HistoryAccess => ({
  archive: () => archiveOf(call),
  labels: () => call.facts.labels,
  policy: (top, after) => new PastAccess(call).loadLastAcls(top, after),
  isRestricted: (path, isDeep) => new PastAccess(call).isRestricted(path, isDeep),
  exists: (path) => call.host.engine.inspect().tree.find(path) >= 0,
  live: (bytesMax) => sessionTree(call, bytesMax),
});
