// Ensemble settings: a part of the table in settings.ts. A standalone server validates them but does not use them.

import { boolean, integer, path, peers, port, word, yesNo } from './value-types.ts';
import { cfg, ensemble, later, property } from './setting.ts';

/** Highest configurable zxid counter: a million below the 32-bit overflow, more than any batch needs. */
const counterMax = 0xffffffff - (1 << 20);

const ms = { unit: 'milliseconds' } as const;
const ticks = { unit: 'ticks' } as const;

export const ensembleSettings = {
  initLimitTicks: ensemble(
    cfg('initLimit', integer(ticks), 10, 'Time a follower has to connect to the leader and catch up.', {
      image: 'ZOO_INIT_LIMIT',
    }),
  ),
  syncLimitTicks: ensemble(
    cfg('syncLimit', integer(ticks), 5, 'Time after which a silent follower is dropped. Leases scale with it.', {
      image: 'ZOO_SYNC_LIMIT',
    }),
  ),
  leaderSilenceMs: ensemble(
    cfg(
      'leader.silenceMs',
      integer(ms),
      undefined,
      'Time after which a follower suspects a silent leader, at least 100. A quorum that suspects it elects another. ' +
        'With 0, this member never suspects, and waits until its lease ends. Not in Apache.',
      { fallbackText: 'the longest of 1000, a tenth of syncLimit, 10 round trips to the leader, and 10 fsyncs' },
    ),
  ),
  connectToLearnerMasterLimitTicks: ensemble(
    cfg(
      'connectToLearnerMasterLimit',
      integer({ ...ticks, raisedToMin: true }),
      0,
      'Timeout for connecting to the leader; 0 uses initLimit.',
    ),
  ),
  electionAlg: ensemble(
    cfg('electionAlg', word(['3']), '3', 'Election algorithm; only 3 (fast leader election) exists.'),
  ),
  quorumListenOnAllIps: ensemble(cfg('quorumListenOnAllIPs', boolean, false, 'Listen for members on all addresses.')),
  peerType: ensemble(cfg('peerType', word(['participant', 'observer']), 'participant', 'Whether this member votes.')),
  observerSyncEnabled: later(cfg('syncEnabled', boolean, true, 'Observers write logs and snapshots.')),
  observerMasterPort: later(cfg('observerMasterPort', port, undefined, 'Port on which followers serve observers.')),
  standaloneEnabled: cfg('standaloneEnabled', boolean, true, 'A single server.N line makes a standalone server.', {
    image: 'ZOO_STANDALONE_ENABLED',
  }),
  reconfigEnabled: ensemble(cfg('reconfigEnabled', boolean, false, 'Allow dynamic reconfiguration.')),
  dynamicConfigFile: cfg('dynamicConfigFile', path, undefined, 'File with the server.N, group.N and weight.N lines.'),
  quorumAllowedAddresses: ensemble(
    cfg(
      'quorum.allowedAddresses',
      peers,
      undefined,
      'Source addresses allowed on the quorum and election ports, with or without authentication: `members` (only the ' +
        'configured members), a list of additional IP addresses and subnets, or `any`. List any member whose source ' +
        'address differs from the one its host name resolves to. Not in Apache.',
      {
        fallbackText:
          'members, also those that only another voter lists; any with reconfigEnabled=true, because joining servers are not configured yet',
      },
    ),
  ),
  multiAddressEnabled: ensemble(
    cfg('multiAddress.enabled', boolean, false, 'A member may have several addresses.', {
      alias: 'zookeeper.multiAddress.enabled',
    }),
  ),
  commitLogCount: ensemble(
    property(
      'commitLogCount',
      integer({ min: 500, raisedToMin: true, unit: 'transactions' }),
      2 ** 31 - 1,
      'Committed transactions kept in memory for DIFF sync. By default only their size counts, at most 32 MB. A ' +
        'learner that lags further receives a snapshot. Differs from Apache, where it is 500.',
    ),
  ),
  forceSnapshotSync: ensemble(
    property(
      'forceSnapshotSync',
      boolean,
      false,
      'Always synchronize learners with a full snapshot (SNAP); for testing.',
    ),
  ),
  setAsideDamage: ensemble(
    cfg(
      'setAsideDamage',
      boolean,
      true,
      'A member with corrupt data moves it aside and resyncs from the leader. If false, it refuses to start.',
    ),
  ),
  epochTxnsMax: ensemble(
    property(
      'leader.epochTxnsMax',
      integer({ min: 100, max: counterMax, unit: 'transactions' }),
      counterMax,
      'Transactions after which the leader forces a new epoch, before the 32-bit zxid counter overflows.',
    ),
  ),
  leaderServes: ensemble(
    property(
      'leaderServes',
      yesNo,
      true,
      'Whether the leader accepts client connections. Four-letter words and the AdminServer always respond.',
    ),
  ),
  cnxTimeoutMs: ensemble(
    property(
      'cnxTimeout',
      integer({ min: 1, ...ms }),
      5000,
      'Connect timeout for the election port. In milliseconds, as in ZooKeeper, although its manual says seconds.',
    ),
  ),
  electionPortBindRetry: property(
    'electionPortBindRetry',
    integer(),
    3,
    'Attempts to bind the election port, one per second; 0 is unlimited. Differs from Apache: the quorum and client ports wait as long for their address.',
  ),
  notificationIntervalMinMs: ensemble(
    property(
      'fastleader.minNotificationInterval',
      integer({ min: 1, ...ms }),
      200,
      'Initial backoff between election notifications.',
    ),
  ),
  notificationIntervalMaxMs: ensemble(
    property(
      'fastleader.maxNotificationInterval',
      integer({ min: 1, ...ms }),
      60000,
      'Maximum backoff between election notifications.',
    ),
  ),
  observerSyncEnabledProperty: later(
    property('observer.syncEnabled', boolean, true, 'The same as syncEnabled, as a system property.'),
  ),
  tcpKeepAlive: ensemble(property('tcpKeepAlive', boolean, false, 'TCP keep-alive between members.')),
};
