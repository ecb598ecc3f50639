// The handler of each route. A route without one does not compile.

import type { Handlers } from '../context/call.ts';
import { changeHandlers } from './changes.ts';
import { clientHandlers } from './clients.ts';
import { dataHandlers } from './data.ts';
import { ensembleHandlers } from './ensemble.ts';
import { eventHandlers } from './events.ts';
import { historyHandlers } from './history.ts';
import { loginHandlers } from './login.ts';
import { metaHandlers } from './meta.ts';
import { pastHandlers } from './past.ts';
import { sessionHandlers } from './sessions.ts';
import { settingHandlers } from './settings.ts';
import { treeHandlers } from './tree.ts';
import type { Callers } from '../web/callers.ts';

/** Stateful handler groups are factories, called once per server. */
export const handlersOf = (callers: Callers): Handlers => ({
  ...loginHandlers(callers),
  ...dataHandlers,
  ...treeHandlers(),
  ...ensembleHandlers(),
  ...historyHandlers(),
  ...pastHandlers(),
  ...clientHandlers(callers),
  ...eventHandlers(),
  ...changeHandlers(),
  ...metaHandlers(),
  ...sessionHandlers,
  ...settingHandlers,
});
