// Coverage points: situations that random runs must reach. A campaign counts them and reports the missed ones, because
// an invariant that is never exercised proves nothing.

import { errorTable } from '@corral/protocol';

export const marks = [
  // Coverage points for ensemble sizes and schedulers.
  ...['1 voter', '2 voters', '3 voters', '4 voters', '5 voters', '6 voters', '7 voters', 'observers', 'joiners'],
  ...['uniform order', 'priority order', 'delay-bounded order'],
  // Coverage points for leader election and discovery.
  'a server votes in its fifth round',
  'two servers try to lead the same epoch',
  'an epoch is promised and never led',
  'the same server leads the next epoch',
  'another server leads the next epoch',
  'a follower has promised this epoch before',
  'a follower without a history promises an epoch',
  'a follower is ahead of the elected leader',
  'an ACKEPOCH arrives after the leader is established',
  'a leader begins with every voter',
  'a leader begins with a bare majority',
  'a leader begins with uncommitted transactions',
  'a leader begins with no history at all',
  'a leader begins after an epoch without transactions',
  "a leader begins and other servers' proposals are discarded",
  // Coverage points for the synchronization of a learner with its leader.
  ...['DIFF without transactions', 'DIFF with transactions', 'TRUNC'],
  ...['SNAP', 'an observer gets a DIFF', 'an observer gets a SNAP'],
  'TRUNC over several log files',
  'TRUNC and a DIFF across an epoch',
  'a leader snapshots while it synchronizes',
  'SNAP to a server with a history',
  'a learner disconnects during synchronization',
  'a learner joins while proposals are outstanding',
  'a proposal between NEWLEADER and UPTODATE',
  'a commit between NEWLEADER and UPTODATE',
  'a follower synchronizes with an established leader',
  // Coverage points for Zab's broadcast phase.
  'committed by a bare majority',
  'committed by more than a majority',
  'committed without the disk of its leader',
  'three outstanding proposals',
  'ten outstanding proposals',
  'a leader proposes when another epoch has begun',
  'the zxid counter is exhausted',
  'a follower acknowledges a committed proposal',
  'a sync through a follower',
  'a sync reaches a follower with unapplied commits',
  'a session is validated by its leader',
  // Coverage points for reconfiguration.
  ...['a voter joins', 'a voter leaves', 'an observer gets a vote', 'a voter becomes an observer', 'an observer joins'],
  'the leader is voted out',
  'a proposed configuration is discarded with its leader',
  'a configuration is committed by a later leader',
  'a configuration is refused: another is pending',
  'a configuration is refused: its voters are not connected',
  'a configuration is refused: invalid arguments',
  'a configuration is refused: wrong version',
  'a conditional reconfiguration is carried out',
  'a whole list of members replaces the old one',
  'a reconfiguration brings groups',
  // Coverage points for quorum groups and weights.
  'a leader begins with several groups',
  'a voter of weight 0 follows',
  'committed by a minority with enough weight',
  // Coverage points for leader handovers, history ids, client threads and races.
  ...['an undisturbed handover', 'a successor fails', 'a connection continues under the successor'],
  'a leader chooses between two history ids',
  'a thread replies while the main thread stalls',
  ...['a write on a connection that its session has left', 'a session is resumed while it closes'],
  // Coverage points for corrupt data on disk.
  'the last record of a log is corrupted',
  'a record in the middle of a log is corrupted',
  'a confirmed sector of a log turns blank',
  // Coverage points for ensembles with both Corral and Apache servers.
  ...['Apache 3.5 leads Corral', 'Apache 3.8 leads Corral', 'Apache 3.9 leads Corral'],
  ...['Corral leads Apache 3.5', 'Corral leads Apache 3.8', 'Corral leads Apache 3.9', 'Apache observes'],
  ...['diff from Apache', 'snap from Apache', 'diff to Apache', 'snap to Apache'],
  'Apache names a snapshot after the start of its epoch',
  'Apache repeats what its snapshot has',
  'Apache sends uncommitted proposals before NEWLEADER',
  'Apache acknowledges proposals before NEWLEADER',
  'Apache skips a packet that it does not know',
  'Apache leaves old bodies in the errors of a multi',
  'Apache leaves a change in a multi that failed',
  // Coverage points for disks and server startup.
  ...['a start with nothing', 'a start with a snapshot alone', 'a start with both'],
  'a start with several log files',
  'a member serves with logs from before a SNAP',
  'a start between two epochs',
  'a snapshot is taken',
  'old files are purged',
  ...['stop after a create', 'stop after a write', 'stop after a sync', 'stop after a truncate'],
  ...['stop after a rename', 'stop after a remove', 'stop after a syncDir'],
  ...[
    'create fails',
    'write fails',
    'sync fails',
    'truncate fails',
    'rename fails',
    'syncDir fails',
    'the disk is full',
  ],
  ...['kill while leading', 'kill while following', 'kill while observing', 'kill while looking'],
  ...['power lost while leading', 'power lost while following', 'power lost while observing'],
  ...['power lost while looking', 'power lost while starting'],
  ...['halt while leading', 'halt while following', 'halt while looking'],
  'a server does not start on a failing disk',
  // Coverage points for injected faults, one per kind.
  ...['fault kill', 'fault power', 'fault crashPoint', 'fault killPoint', 'fault allDown', 'fault wipe', 'fault pause'],
  ...['fault oldData', 'fault blockPort', 'fault rejoin', 'labels arrive'],
  ...['fault garble', 'fault namesFail', 'fault snapshot', 'fault readOnly'],
  'a lost file is harmless',
  'a lost file costs the vote',
  'a session uses one xid on two connections',
  'a client is served read-only',
  'a synchronization cancels a snapshot',
  ...['fault cut', 'fault oneWay', 'fault isolate', 'fault reset', 'fault stall', 'fault hold', 'fault narrow'],
  ...['fault tornBatch', 'fault epochSyncFails'],
  ...['fault syncFails', 'fault ioError', 'fault full', 'fault stuckDisk', 'fault slowDisk', 'fault wallClock'],
  ...['fault handOver', 'fault retire', 'fault start', 'fault healNetwork'],
  // Coverage points for the operator's procedures.
  ...['procedure growStandalone', 'procedure editMembers', 'procedure reconfigure', 'procedure replaceDisks'],
  ...['procedure restoreFiles', 'procedure restoreBackup', 'procedure leaveUnattended', 'procedure leaveBehind'],
  ...['a disk hangs while leading', 'a disk hangs while following', 'a disk hangs while observing'],
  'a disk hangs while standalone',
  ...['procedure growOneVoter', 'procedure loseEpochs', 'procedure shareVolumes', 'procedure leakNodes'],
  'procedure failLeaders',
  ...['procedure reuseEpoch', 'a member returns with a reused epoch'],
  'a slow leader hands over',
  'a learner serves more than syncLimit behind',
  'an isolated leader gets a sync after a follower has lagged',
  'voters wait for an absent one to restore their votes',
  // Coverage points for finite volumes, set-aside data and the memory of the tree.
  ...['fault neighbor', 'a server purges for its own writes', 'a member restarts after a full volume'],
  ...['a cut transaction is set aside', 'a SNAP sets only a tail aside', 'a volume with set-aside data is full'],
  ...['the compactor moves values', 'a full tree refuses a create'],
  'an append waits until it fits',
  // Coverage points for the types and outcomes of transactions.
  ...['txn create', 'txn delete', 'txn setData', 'txn multi', 'txn error', 'txn createSession', 'txn closeSession'],
  'a multi fails at its first part',
  'a multi fails at a later part',
  'a session ends with ephemerals',
  'a container is reaped',
  // Coverage points for sessions and client requests.
  ...['create ok', 'create refused', 'create unknown', 'set ok', 'set refused', 'set unknown'],
  ...[
    'delete ok',
    'delete refused',
    'delete unknown',
    'get ok',
    'get refused',
    'get unknown',
    'sync ok',
    'sync unknown',
  ],
  ...['multi ok', 'multi unknown', 'close ok', 'close unknown', 'reconfig ok', 'reconfig refused', 'reconfig unknown'],
  'a client goes on with its session at another server',
  'a client receives SessionExpired',
  'a client finds a server behind what it has seen',
  'a request through a server that its session has left is refused',
  'a long node history is linearizable',
  // Coverage points for the requests of model clients ("visitors") and their results.
  ...['visitor create Ok', 'visitor create NodeExists', 'visitor create NoNode', 'visitor create NoAuth'],
  'visitor create NoChildrenForEphemerals',
  ...['visitor set Ok', 'visitor set NoNode', 'visitor set BadVersion', 'visitor set NoAuth'],
  ...['visitor delete Ok', 'visitor delete NoNode', 'visitor delete BadVersion', 'visitor delete NotEmpty'],
  ...['visitor delete NoAuth', 'visitor get Ok', 'visitor get NoNode', 'visitor get NoAuth'],
  ...['visitor exists Ok', 'visitor exists NoNode', 'visitor children Ok', 'visitor children NoNode'],
  ...['visitor children NoAuth', 'visitor multi Ok', 'visitor sync Ok', 'visitor watch Ok', 'visitor close Ok'],
  ...['an access rule forbids a read', 'an access rule withholds an event', 'visitor watch NoAuth'],
  ...['visitor setAcl Ok', 'visitor setAcl NoNode', 'visitor setAcl BadVersion', 'visitor setAcl NoAuth'],
  // Coverage points for ClickHouse Keeper's extensions.
  ...['visitor keeper Ok', 'visitor keeper NodeExists', 'visitor keeper NotEmpty', 'visitor keeper BadVersion'],
  ...['a subtree is removed', 'children are listed with their data', "a leader lacks Keeper's extensions"],
  // Coverage points for local sessions.
  'a local session writes',
  'a local session becomes global',
  'a client reconnects while its session becomes global',
  'visitor create EphemeralOnLocalSession',
  // Coverage points for TTL nodes, quotas and other limits.
  ...['a TTL node is reaped', 'a TTL node is renewed'],
  ...['visitor create QuotaExceeded', 'visitor set QuotaExceeded', 'the usage of a quota is read'],
  ...['the last sequence number is given', 'a sequence number wraps'],
  ...['a request of the largest size is committed', 'a request is too long'],
  ...['a transaction of the largest size is committed', 'a transaction is too long'],
  // Coverage points for watches.
  ...['data watch: created', 'data watch: deleted', 'data watch: changed', 'child watch: children'],
  ...['child watch: deleted', 'persistent watch: changed', 'persistent watch: created', 'persistent watch: deleted'],
  ...['persistent watch: children', 'recursive watch: created', 'recursive watch: deleted', 'recursive watch: changed'],
  'an ACL withholds an event',
  'watches are set again',
  ...[
    'setWatches fires: created',
    'setWatches fires: deleted',
    'setWatches fires: changed',
    'setWatches fires: children',
  ],
  // Coverage points for the liveness checks at the end of a run.
  'a majority alone is enough',
  'a majority alone is enough while the minority is down',
  'a majority alone is enough beside a bridge',
  'idle sessions end',
] as const;

export type Mark = (typeof marks)[number];

const known = new Set<string>(marks);

/** Narrows a name built at run time to a known coverage point. */
export const isMark = (name: string): name is Mark => known.has(name);

const names = new Map<number, string>(Object.entries(errorTable).map(([name, { code }]) => [code, name]));

/** The name of an error code in coverage points. */
export const nameOfError = (code: number): string => names.get(code) ?? `${code}`;
