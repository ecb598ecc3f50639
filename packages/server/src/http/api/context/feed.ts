// A feed produces the events of one topic. A stream polls its feeds only when its reader has capacity, so nothing
// queues up for a slow reader, and all changes between two polls become one event.

import type { EventData, TopicName } from '@corral/api';
import type { Call } from './call.ts';

/** Undefined if nothing happened. `lost` if the changes are no longer available; the reader then gets a `reset`. */
export type Polled<N extends TopicName> = EventData<N> | undefined | 'lost';

export interface Feed<N extends TopicName> {
  /**
   * The events with `after < zxid <= upTo`. It is called up to four times a second, also when the two are equal. The
   * first `after` is the id from which the reader resumes, if it does.
   */
  poll(after: number, upTo: number): Polled<N> | Promise<Polled<N>>;
  /** True if the last poll had to skip events. The stream then polls less often. */
  isFlooded?: boolean;
  close?(): void;
}

/** Subscribes. `path` is empty for a topic that takes none. Throws ProblemError to refuse the topic. */
export type FeedSource<N extends TopicName> = (path: string, call: Call) => Feed<N> | Promise<Feed<N>>;

export type FeedSources = { readonly [N in TopicName]: FeedSource<N> };
