// A member returns with transactions whose zxids the others have used for different ones, as after a restore that it has
// missed. The leader's SNAP names a fork whose record differs, so the member must set its whole history aside.

import { counterOf, epochOf } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { dataDir } from '../base/addresses.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimNode } from '../cluster/node.ts';
import { hasFinalHistoryId, installForeignData } from '../faults/foreign-data.ts';
import type { Operator } from './operator.ts';
import { install } from './restore.ts';
import { expectRecoverable } from './standalone.ts';

export function reuseEpoch(operator: Operator): void {
  const { cluster, random, servers } = operator;
  const { auditor, knobs } = cluster;
  operator.write(3);
  if (!cluster.runUntil(() => hasFinalHistoryId(cluster), knobs.initLimitMs)) return;
  const [absent, ...others] = random.shuffle(servers);
  const fork = auditor.ghost.lastCommitted as Zxid;
  absent.kill('stopped by the operator');
  operator.servers = others;
  operator.leader?.kill();
  operator.expectService('a failover');
  // The commit log moves on, so that only a SNAP can follow.
  operator.startWriting(knobs.commitLogCount + 2);
  operator.expectService('many writes');
  operator.servers = servers;
  if (cluster.violation !== undefined) return;
  const last = installOtherBranch(cluster, absent, counterOf(fork) + random.below(3));
  if (epochOf(last) !== epochOf(fork) || auditor.ghost.committedHash.has(last)) absent.wipe();
  else rejoin(operator, absent, last);
  operator.write(1);
}

/** Gives the server the data of another ensemble, but under the id of this one. Returns its last zxid. */
function installOtherBranch(cluster: Cluster, node: SimNode, writes: number): Zxid {
  const { disk, sid } = node;
  const view = cluster.auditor.ghost.server(sid);
  const path = `${dataDir}/historyId`;
  const id = disk.read(path, 0, disk.size(path));
  installForeignData(cluster, node, writes);
  install(disk, new Map([[path, id]]));
  view.isForeign = false;
  return view.history.last as Zxid;
}

function rejoin(operator: Operator, node: SimNode, last: Zxid): void {
  const { cluster, random } = operator;
  node.start();
  operator.awaitPacket(({ name, learner }) => learner.sid === node.sid && name === 'snap', cluster.knobs.initLimitMs);
  if (random.chance(50)) node.disk.crashAfter(random.between(1, 60));
  cluster.runUntil(() => node.state !== 'up' || operator.leader !== undefined, cluster.knobs.initLimitMs);
  operator.expectService('the return of a member with a reused epoch');
  expectRecoverable(cluster, node, last);
  cluster.auditor.restored(node.sid, () => undefined);
  cluster.auditor.ghost.mark('a member returns with a reused epoch');
}
