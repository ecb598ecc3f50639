// Routes for the clients and paths that cause the most load.

import { z } from 'zod';
import { loadMeasure, loadReport, loadRowsMax, loadView } from '../load.ts';
import type { RouteTable } from '../route.ts';
import { limit, sessionId } from '../values.ts';
import { unheard } from './sessions.ts';

const query = z.strictObject({
  by: loadMeasure
    .default('operations')
    .describe(
      'The sort order. `operations` adds reads, writes and events. Growth is sorted by `bytes`, or else by nodes',
    ),
  session: sessionId.optional().describe('Only the requests and events of this session'),
  limit: limit(20, loadRowsMax),
});

export const loadRoutes = {
  'GET /load': {
    id: 'getLoad',
    summary: 'The top clients and top paths of all members, and growth by subtree',
    description:
      'Rates are estimated from samples. This server asks the other members at the addresses of `console.members`, ' +
      'and waits for at most 3 s. A path that the caller may not list counts for its nearest visible ancestor.',
    needs: 'inspect',
    query,
    response: loadReport.extend({
      servers: z.array(z.int()).describe('The members whose clients are counted'),
      unheard: z.array(unheard).describe('The members that did not respond'),
    }),
  },
  'GET /load/view': {
    id: 'getLoadView',
    summary: 'The load on this server only',
    needs: 'inspect',
    query,
    response: loadView,
  },
} as const satisfies RouteTable;
