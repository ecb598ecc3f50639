// A feed is the server's side of a topic of the event stream. A stream pulls from its feeds when its reader has room, so nothing
// piles up for a slow reader, and whatever happens between two pulls becomes one event.

import type { EventData, TopicName } from '@corral/api';
import type { Call } from './call.ts';

/** Undefined: nothing has happened. `lost`: the feed no longer knows, and the reader gets a `reset`. */
export type Polled<N extends TopicName> = EventData<N> | undefined | 'lost';

export interface Feed<N extends TopicName> {
  /**
   * The events with `after < zxid <= upTo`. It is called up to four times a second, also when the two are equal. The
   * first `after` is the id from which the reader resumes, if it does.
   */
  poll(after: number, upTo: number): Polled<N> | Promise<Polled<N>>;
  /** The last poll had to leave events out. The stream then polls less often: more samples of a flood help no reader. */
  isFlooded?: boolean;
  close?(): void;
}

/** Subscribes. `path` is empty for a topic that takes none. Throws ProblemError to refuse the topic. */
export type FeedSource<N extends TopicName> = (path: string, call: Call) => Feed<N> | Promise<Feed<N>>;

export type FeedSources = { readonly [N in TopicName]: FeedSource<N> };
