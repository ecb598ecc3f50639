// The handler of the event stream: reads the topics, and bounds the number of streams.

import { ProblemError, topics } from '@corral/api';
import type { Topic, TopicName } from '@corral/api';
import { pathProblem } from '@corral/protocol';
import type { TreeHandlers } from '../context/call.ts';
import { EventStream } from '../events/stream.ts';
import type { Subscription } from '../events/stream.ts';

/** Maximum open event streams: half of the admin server's connections, leaving the rest for probes and metrics. */
const streamsMax = 64;
/** Stream limit for non-administrators. The remainder of `streamsMax` is reserved for administrators. */
const ordinaryStreamsMax = 48;
/** Stream limit per account. A browser needs three streams, which all its console tabs share. */
const streamsPerCallerMax = 16;
const topicsMax = 100;

interface Holder {
  readonly account: string | undefined;
  readonly isAdministrator: boolean;
}

export function eventHandlers() {
  const holders = new Set<Holder>();
  return {
    'GET /events': ({ query }, call) => {
      const subscriptions = subscriptionsOf(query.topics);
      const after = String(call.reply.request.headers['last-event-id'] ?? query.after ?? '');
      if (!/^(0x[\da-f]{1,16})?$/.test(after)) throw new ProblemError('BadRequest', 'Last-Event-ID: expected a zxid');
      const holder = { account: call.caller.account(), isAdministrator: call.caller.isAdministrator() };
      const refusal = whyNoRoom(holder, [...holders]);
      if (refusal !== undefined) throw new ProblemError('TooManyRequests', refusal);
      holders.add(holder);
      const stream = new EventStream(call);
      void stream.run(subscriptions, after === '' ? undefined : Number(after)).finally(() => holders.delete(holder));
      call.reply.header('x-accel-buffering', 'no'); // for nginx
      return stream.output;
    },
  } satisfies Partial<TreeHandlers>;
}

/** The stream limit that was reached, if any. Counts by account, because users may share or change addresses. */
function whyNoRoom({ account, isAdministrator }: Holder, open: readonly Holder[]): string | undefined {
  if (open.filter((one) => one.account === account).length >= streamsPerCallerMax)
    return `this caller has ${streamsPerCallerMax} event streams open; close one, or log in as another user`;
  if (open.length >= streamsMax)
    return `${streamsMax} event streams are open, which is the limit of this server; try again later`;
  if (!isAdministrator && open.filter((one) => !one.isAdministrator).length >= ordinaryStreamsMax)
    return `${ordinaryStreamsMax} event streams are open, and the rest is kept for administrators; try again later`;
  return undefined;
}

function subscriptionsOf(list: string): Subscription[] {
  const bad = (why: string): ProblemError => new ProblemError('BadRequest', `query.topics: ${why}`);
  const texts = [...new Set(list.split(','))];
  if (texts.length > topicsMax) throw bad(`at most ${topicsMax} topics are allowed per stream`);
  return texts.map((text) => {
    const [, name, written] = /^([^:]*)(?::(.*))?$/s.exec(text)!;
    if (!Object.hasOwn(topics, name)) throw bad(`expected some of ${Object.keys(topics).join(', ')}`);
    const topic: Topic = topics[name as TopicName];
    const takesPath = topic.takesPath ?? false;
    if (takesPath !== 'optional' && takesPath !== (written !== undefined))
      throw bad(takesPath ? `write ${name}:/a/path` : `the topic ${name} takes no path`);
    const path = (written ?? (takesPath ? '/' : '')).replace(/%2C|%25/gi, decodeURIComponent);
    const problem = takesPath ? pathProblem(path) : undefined;
    if (problem !== undefined) throw bad(`${name}: ${problem}`);
    return { text, name: name as TopicName, path };
  });
}
