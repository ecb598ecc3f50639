// One Corral server hands leadership to another while Apache follows. Their clients stay connected, and Apache finds the
// new leader by an ordinary election.

import { expect, test } from 'vitest';
import { fetchAsOwner } from '../../harness/admin-socket.ts';
import type { Ensemble } from '../../harness/ensemble.ts';
import { startEnsemble } from '../../harness/fixtures.ts';
import type { Server } from '../../harness/server.ts';
import { eventually } from '../../harness/wait.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';
import { agree, peers, write } from './steps.ts';

test.each(peers)('a leader hands over while %s follows', async (peer) => {
  const ensemble = await startEnsemble([peer, 'corral', 'corral'], { portInLine: true });
  const wires = await Promise.all([2, 3].map((sid) => Wire.open(ensemble.member(sid).port, { timeout: 40_000 })));
  await wires[0].call(op.create, body.create('/before', null));
  for (let round = 1; round <= 2; round += 1) {
    const leader = await leads(ensemble);
    await transfer(leader);
    const next = await leads(ensemble);
    expect(next.sid).toEqual(leader.sid === 2 ? 3 : 2);
    // The connections and their sessions have survived the handover.
    for (const [at, wire] of wires.entries())
      await wire.call(op.create, body.create(`/after-${round}-${at}`, Buffer.from('x'), 1));
    for (const member of ensemble.members) await member.ready();
    for (const member of ensemble.members) await write(member, 20);
  }
  await agree(ensemble);
});

/** Returns the leader. An Apache leader is restarted first, so that a Corral server leads. */
async function leads(ensemble: Ensemble) {
  const leader = await ensemble.leader();
  if (leader.kind === 'corral') return leader;
  await leader.stop('SIGKILL');
  const next = await ensemble.leader();
  await leader.start();
  return next;
}

async function transfer({ adminPort, dataDir }: Server) {
  await eventually(() => fetch(`http://127.0.0.1:${adminPort}/readyz`));
  const answer = await fetchAsOwner(dataDir, '/commands/hand_over', { method: 'POST' });
  if (!answer.ok) throw new Error(`hand_over: ${answer.status} ${await answer.text()}`);
}
