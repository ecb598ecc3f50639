// Maps each event stream topic to the feed that produces its events. A missing topic is a compile error.

import type { TopicName } from '@corral/api';
import { metricsFeed } from '@corral/member';
import { txnFeed } from '../operations/txns.ts';
import type { Call } from '../context/call.ts';
import type { Feed } from '../context/feed.ts';
import { watchFeed } from './watch-feed.ts';

type FeedSources = { readonly [N in TopicName]: (path: string, call: Call) => Feed<N> | Promise<Feed<N>> };

export const feeds: FeedSources = {
  tree: (path, call) => watchFeed(path, 'persistent', call),
  subtree: (path, call) => watchFeed(path, 'persistentRecursive', call),
  txn: txnFeed,
  metrics: (_, { history }) => metricsFeed(history),
};
