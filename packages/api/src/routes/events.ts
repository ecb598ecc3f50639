// The route of the event stream. Its topics are in ../topics.ts.

import { z } from 'zod';
import type { RouteTable } from '../route.ts';
import { zxid } from '../values.ts';

export const eventRoutes = {
  'GET /events': {
    id: 'streamEvents',
    summary: 'Changes as server-sent events',
    description:
      'The id of an event is a zxid. A stream that is opened with the header `Last-Event-ID` resumes from there, or ' +
      'begins with `reset` if it cannot. Events are sent at most four times a second.',
    needs: 'read',
    query: z.strictObject({
      topics: z
        .string()
        .min(1)
        .meta({
          description:
            'Up to 100 topics, separated by commas. In a path, write a comma as %2C and a percent sign as %25',
          examples: ['tree:/app,subtree:/locks'],
        }),
      after: zxid.optional().describe('Like `Last-Event-ID`, which takes precedence'),
    }),
    response: 'text/event-stream',
  },
} as const satisfies RouteTable;
