// The admin port: admin commands, metrics, the HTTP API and the files of the console.

export { Api } from './api/api.ts';
export { fullPath, fullRequest, relativePath } from './api/common/chroot.ts';
export { aclEntryJson, cursorOf, partsOfCursor, statJson } from './api/common/values.ts';
export type { Feed } from './api/context/feed.ts';
export { Timeline } from './api/context/timeline.ts';
export type { HistoryAccess, TreeAccess } from './api/context/tree-access.ts';
export { clientsQuestion } from './api/operations/questions.ts';
export type { Answers, Question, Unheard } from './api/operations/questions.ts';
export { writerErrors } from './api/operations/session-tree.ts';
export { diagnosisJson, withKnownLag } from './api/operations/unchecked.ts';
export { startConsole } from './api/remote.ts';
export type { RemoteCluster } from './api/remote.ts';
export { checkStart, pageCharactersMax, partsOfListCursor, previewOf } from './api/tree/children.ts';
export { dataMatcher, pathMatcher } from './api/tree/matching.ts';
export { compareNaturally, cursorNameMax, sequenceOf } from './api/tree/natural-order.ts';
export { conditionsOf } from './api/tree/search.ts';
export { startAdminServer, startMetricsServer, startSecureMetricsServer } from './commands/admin-server.ts';
export type { AdminServer } from './commands/admin-server.ts';
export { commands } from './commands/commands.ts';
export { privileged } from './commands/snapshot-commands.ts';
