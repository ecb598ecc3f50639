// Settings that limit the rate of handshakes and requests: a part of the table in settings.ts.

import { boolean, decimal, integer, word } from './value-types.ts';
import { hot, later, property } from './setting.ts';

const ms = { unit: 'milliseconds' } as const;
const share = decimal({ min: 0, max: 1 });
const positive = integer({ min: 1 });
const alwaysDropped = 'waiting requests are always dropped with their connection';

export const throttleSettings = {
  budgetPerAddress: hot(
    property(
      'budget.perAddress',
      integer(),
      0,
      'Requests per second from one address; budget.mode says what happens to more. 0 is no limit. Not in Apache.',
    ),
  ),
  budgetPerIdentity: hot(
    property(
      'budget.perIdentity',
      integer(),
      0,
      'Requests per second from one digest, sasl or x509 identity; 0 is no limit.',
    ),
  ),
  budgetBytesPerAddress: hot(
    property(
      'budget.bytesPerAddress',
      integer({ unit: 'bytes' }),
      0,
      'Bytes of requests and replies per second for one address; 0 is no limit. Not in Apache.',
    ),
  ),
  budgetBytesPerIdentity: hot(
    property(
      'budget.bytesPerIdentity',
      integer({ unit: 'bytes' }),
      0,
      'Bytes of requests and replies per second for one digest, sasl or x509 identity; 0 is no limit. Not in Apache.',
    ),
  ),
  budgetMode: hot(
    property(
      'budget.mode',
      word(['delay', 'refuse']),
      'delay',
      'Whether a request above a budget waits, or fails with ThrottledOp. Set refuse for applications that time each request, such as Pulsar. Not in Apache.',
    ),
  ),
  authFailuresPerMinute: hot(
    property(
      'auth.failuresPerMinute',
      integer(),
      600,
      'Wrong SASL or session passwords allowed per minute and address; further attempts are disconnected unchecked. ' +
        '0 is no limit. Not in Apache.',
    ),
  ),
  largeRequestThreshold: hot(
    property(
      'largeRequestThreshold',
      integer({ min: -1, unit: 'bytes' }),
      -1,
      'Requests above this size count toward largeRequestMaxBytes; -1 disables the check.',
    ),
  ),
  largeRequestMaxBytes: hot(
    property(
      'largeRequestMaxBytes',
      integer({ min: 1, unit: 'bytes' }),
      104857600,
      'Limit on the bytes of writes in flight. A large request that would exceed it closes its connection.',
    ),
  ),
  requestThrottleMaxRequests: hot(
    property(
      'request_throttle_max_requests',
      integer(),
      0,
      'Maximum writes in flight; at the limit, all requests wait. 0 is no limit.',
    ),
  ),
  throttledOpWaitTimeMs: hot(
    property(
      'throttled_op_wait_time',
      integer(ms),
      0,
      'Requests that waited longer are refused with ThrottledOp; 0 is no limit.',
    ),
  ),
  requestThrottleStallTimeMs: later(
    property(
      'request_throttle_stall_time',
      integer({ min: 1, ...ms }),
      100,
      'Maximum stall of a throttled request before a recheck.',
    ),
    'a waiting request continues as soon as there is room',
  ),
  requestThrottleDropStale: later(
    property('request_throttle_drop_stale', boolean, true, 'Drop stale requests from the queue.'),
    alwaysDropped,
  ),
  requestStaleConnectionCheck: later(
    property('request_stale_connection_check', boolean, true, 'Requests of closed connections are stale.'),
    alwaysDropped,
  ),
  requestStaleLatencyCheck: later(
    property('request_stale_latency_check', boolean, false, 'Requests older than the session timeout are stale.'),
    'a session whose requests wait that long expires, and they are dropped with it',
  ),
  connectionTokens: hot(
    property(
      'connection_throttle_tokens',
      integer(),
      0,
      'Size of a token bucket for new and resumed sessions; 0 turns it off.',
    ),
  ),
  connectionFillMs: hot(
    property('connection_throttle_fill_time', integer({ min: 1, ...ms }), 1, 'Refill interval of the token bucket.'),
  ),
  connectionFillCount: hot(property('connection_throttle_fill_count', positive, 1, 'Tokens added per refill.')),
  connectionFreezeMs: hot(
    property(
      'connection_throttle_freeze_time',
      integer({ min: -1, ...ms }),
      -1,
      'Interval between adjustments of the connection drop probability; -1 disables probabilistic dropping.',
    ),
  ),
  connectionDropIncrease: hot(
    property(
      'connection_throttle_drop_increase',
      share,
      0.02,
      'Increase of the drop probability when the bucket is empty.',
    ),
  ),
  connectionDropDecrease: hot(
    property('connection_throttle_drop_decrease', share, 0.002, 'Decrease of the drop probability per adjustment.'),
  ),
  connectionDecreaseRatio: hot(
    property(
      'connection_throttle_decrease_ratio',
      share,
      0,
      'Fraction of missing tokens up to which the drop probability decreases.',
    ),
  ),
  connectionWeighted: hot(
    property(
      'connection_throttle_weight_enabled',
      boolean,
      false,
      'Weight connections by session type; one token then equals one global session.',
    ),
  ),
  connectionGlobalWeight: hot(
    property('connection_throttle_global_session_weight', positive, 3, 'Weight of a new global session.'),
  ),
  connectionRenewWeight: hot(
    property('connection_throttle_renew_session_weight', positive, 2, 'Weight of a resumed session.'),
  ),
  connectionLocalWeight: hot(
    property('connection_throttle_local_session_weight', positive, 1, 'Weight of a new local session.'),
  ),
};
