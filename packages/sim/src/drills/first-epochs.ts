// Interrupts the first epochs of a new ensemble while it agrees on its history id, so that servers reconnect with different ids.

import type { PacketName } from '@corral/protocol';
import type { Drill } from './drill.ts';

const moments: readonly PacketName[] = ['ackEpoch', 'newLeader', 'newLeader', 'newLeader', 'ack', 'upToDate'];
const electionMs = 3000;

export function interruptFirstEpochs(drill: Drill): void {
  const { cluster, random, members } = drill;
  for (const node of members) node.start();
  for (let left = random.between(2, 4); left > 0; left--) {
    const moment = random.pick(moments);
    const sent = drill.awaitPacket(({ name }) => name === moment, electionMs);
    if (sent === undefined) return;
    if (moment === 'ackEpoch' || random.chance(30)) cluster.run(random.below(20));
    const victim = cluster.node((random.chance(80) ? sent.leader : sent.learner).sid);
    drill.disconnect(victim);
    if (random.chance(70)) victim.kill();
    else victim.power();
    // The crashed server usually stays down for the next epoch, while the server crashed before it restarts.
    const staysDown = random.chance(80) && cluster.auditor.ghost.hasQuorum(({ sid }) => sid !== victim.sid);
    for (const node of members) if (node !== victim || !staysDown) node.start();
  }
}
