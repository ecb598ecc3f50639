// The route of the change stream.

import { z } from 'zod';
import type { RouteTable } from '../route.ts';
import { path } from '../values.ts';

export const changeRoutes = {
  'GET /changes': {
    id: 'streamChanges',
    summary: 'Committed transactions below a path, oldest first and without gaps',
    description:
      'Each event is a JSON object with a `type`: `txn`, `progress`, `reset` or `compacted`. Its `position` resumes the ' +
      'stream on any member. docs/guide/develop/changes.md describes the events.',
    needs: 'read',
    query: z.strictObject({
      path: path.default('/'),
      after: z
        .string()
        .max(100)
        .default('now')
        .describe('A position, a zxid, a time such as `10m`, `oldest` or `now`. `Last-Event-ID` takes precedence'),
      follow: z.boolean().default(true).describe('With false, the stream ends when it has caught up'),
      format: z
        .enum(['sse', 'ndjson'])
        .optional()
        .describe('Default: `sse` if the header `Accept` names text/event-stream, and otherwise `ndjson`'),
    }),
    response: 'text/event-stream',
    otherResponse: 'application/x-ndjson',
  },
} as const satisfies RouteTable;
