// The table of the event stream's topics. An event has the name of its topic, and JSON as its data.

import { z } from 'zod';
import { problem } from './problem.ts';
import type { Capability } from './route.ts';
import { samples } from './routes/ensemble.ts';
import { txnBatch } from './routes/history.ts';
import { zxid } from './values.ts';

export interface Topic {
  readonly summary: string;
  readonly needs: Capability;
  /** If set, the topic takes a znode path, as in `tree:/app`. An optional path defaults to `/`. */
  readonly takesPath?: true | 'optional';
  readonly event: z.ZodType;
}

const changes = z.object({
  path: z.string().describe('The path of the topic'),
  changes: z
    .array(z.object({ type: z.enum(['created', 'deleted', 'dataChanged', 'childrenChanged']), path: z.string(), zxid }))
    .describe('The changes in zxid order. Of equal changes within one event, only the last is listed'),
});

export const topics = {
  tree: {
    summary: 'A node is created, changed or deleted, or its list of children changes',
    needs: 'read',
    takesPath: true,
    event: changes,
  },
  subtree: {
    summary: 'A node or any node below it is created, changed or deleted',
    needs: 'read',
    takesPath: true,
    event: changes,
  },
  txn: {
    summary: 'Transactions are committed: all for `txn` or `txn:/`, else those that change this node or one below it',
    needs: 'inspect',
    takesPath: 'optional',
    event: txnBatch,
  },
  metrics: {
    summary: 'One metrics sample per second',
    needs: 'read',
    event: samples,
  },
} as const satisfies Record<string, Topic>;

/** Events about the stream itself. */
export const streamEvents = {
  ready: {
    summary: 'The topics are subscribed: no change after this zxid is missed without a `reset`',
    event: z.object({ zxid }),
  },
  reset: {
    summary: 'Events were lost: reload the state. The stream continues',
    event: z.object({ reason: z.enum(['slow', 'gap']), zxid }),
  },
  refused: {
    summary: 'One topic cannot be served; the others continue',
    event: z.object({ topic: z.string(), problem }),
  },
} as const;

export type TopicName = keyof typeof topics;

/** A topic as `GET /events` takes it: `metrics`, `tree:/app`. */
export type TopicText = {
  [N in TopicName]: (typeof topics)[N] extends { takesPath: true }
    ? `${N}:${string}`
    : (typeof topics)[N] extends { takesPath: 'optional' }
      ? N | `${N}:${string}`
      : N;
}[TopicName];

type AllEvents = typeof topics & typeof streamEvents;
export type EventName = keyof AllEvents;

/** The data of an event, by its name. */
export type EventData<N extends EventName> = z.output<AllEvents[N]['event']>;
