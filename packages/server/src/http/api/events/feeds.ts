// Maps each event stream topic to the feed that produces its events. A missing topic is a compile error.

import { metricsFeed } from '../../../metrics/history.ts';
import { txnFeed } from '../operations/txns.ts';
import type { FeedSources } from '../context/feed.ts';
import { watchFeed } from './watch-feed.ts';

export const feeds: FeedSources = {
  tree: (path, call) => watchFeed(path, 'persistent', call),
  subtree: (path, call) => watchFeed(path, 'persistentRecursive', call),
  txn: txnFeed,
  metrics: (_, { history }) => metricsFeed(history),
};
