// Settings that limit the rate of handshakes and requests: a part of the table in settings.ts.

import { boolean, decimal, integer } from './value-types.ts';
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
      'Requests per second from one address; more are refused with ThrottledOp. 0 is no limit. Not in Apache.',
    ),
  ),
  budgetPerIdentity: hot(
    property('budget.perIdentity', integer(), 0, 'The same for one digest, sasl or x509 identity.'),
  ),
  authFailuresPerMinute: hot(
    property(
      'auth.failuresPerMinute',
      integer(),
      600,
      'Wrong SASL passwords, and wrong session passwords, from one address; further attempts are disconnected unchecked. ' +
        '0 is no limit. Not in Apache.',
    ),
  ),
  largeRequestThreshold: hot(
    property(
      'largeRequestThreshold',
      integer({ min: -1, unit: 'bytes' }),
      -1,
      'A longer request is large; -1 means that none is.',
    ),
  ),
  largeRequestMaxBytes: hot(
    property(
      'largeRequestMaxBytes',
      integer({ min: 1, unit: 'bytes' }),
      104857600,
      'A large request closes its connection if the writes in flight would exceed this with it.',
    ),
  ),
  requestThrottleMaxRequests: hot(
    property(
      'request_throttle_max_requests',
      integer(),
      0,
      'Writes in flight at which all requests wait; 0 is no limit.',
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
    property('request_throttle_stall_time', integer({ min: 1, ...ms }), 100, 'Longest step of such a wait.'),
    'a waiting request continues as soon as there is room',
  ),
  requestThrottleDropStale: later(
    property('request_throttle_drop_stale', boolean, true, 'Drop waiting requests that nobody waits for any more.'),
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
  connectionFillMs: hot(property('connection_throttle_fill_time', integer({ min: 1, ...ms }), 1, 'Time of one fill.')),
  connectionFillCount: hot(property('connection_throttle_fill_count', positive, 1, 'Tokens of one fill.')),
  connectionFreezeMs: hot(
    property(
      'connection_throttle_freeze_time',
      integer({ min: -1, ...ms }),
      -1,
      'Time between changes of the share of connections that is dropped although there are tokens; -1 drops none.',
    ),
  ),
  connectionDropIncrease: hot(
    property('connection_throttle_drop_increase', share, 0.02, 'Step up of that share, when the bucket is empty.'),
  ),
  connectionDropDecrease: hot(property('connection_throttle_drop_decrease', share, 0.002, 'Step down of that share.')),
  connectionDecreaseRatio: hot(
    property('connection_throttle_decrease_ratio', share, 0, 'Part of the tokens that may be missing for a step down.'),
  ),
  connectionWeighted: hot(
    property(
      'connection_throttle_weight_enabled',
      boolean,
      false,
      'Use the next three weights; a token is then one global session.',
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
