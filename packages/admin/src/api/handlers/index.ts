// The handler of each route. A route without one does not compile.

import type { Handlers, TreeHandlers } from '../context/call.ts';
import type { Callers } from '../web/callers.ts';
import { changeHandlers } from './changes.ts';
import { clientHandlers } from './clients.ts';
import { dataHandlers } from './data.ts';
import { ensembleHandlers } from './ensemble.ts';
import { eventHandlers } from './events.ts';
import { historyHandlers } from './history.ts';
import { loadHandlers } from './load.ts';
import { loginHandlers } from './login.ts';
import { metaHandlers } from './meta.ts';
import { pastHandlers } from './past.ts';
import { sessionHandlers } from './sessions.ts';
import { settingHandlers } from './settings.ts';
import { subtreeHandlers } from './subtrees.ts';
import { scanHandlers } from './tree.ts';

/** The handlers that need only a tree, which `corral console` serves too. */
export const treeHandlers = () =>
  ({
    ...dataHandlers,
    ...scanHandlers,
    ...subtreeHandlers(),
    ...pastHandlers(),
    ...eventHandlers(),
    ...metaHandlers(),
  }) satisfies Partial<TreeHandlers>;

/** Stateful handler groups are factories, called once per server. */
export const handlersOf = (callers: Callers): Handlers => ({
  ...loginHandlers(callers),
  ...treeHandlers(),
  ...ensembleHandlers(),
  ...historyHandlers(),
  ...clientHandlers(callers),
  ...changeHandlers(),
  ...sessionHandlers,
  ...loadHandlers,
  ...settingHandlers,
});
