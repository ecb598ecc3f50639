// A feed produces the events of one topic. A stream polls its feeds only when its reader has capacity, so nothing
// queues up for a slow reader, and all changes between two polls become one event.

import type { EventData, TopicName } from '@corral/api';

/** The result of polling a topic: undefined without changes, `lost` if they are no longer available. */
export type Polled<N extends TopicName> = EventData<N> | undefined | 'lost';

export interface Feed<N extends TopicName> {
  /**
   * Returns the events with `after < zxid <= upTo`. Called up to four times a second, even if `after` equals `upTo`. If
   * the client is resuming a stream, the first `after` is the last event id that it received.
   */
  poll(after: number, upTo: number): Polled<N> | Promise<Polled<N>>;
  /** True if the last poll had to skip events. The stream then polls less often. */
  isFlooded?: boolean;
  close?(): void;
}
