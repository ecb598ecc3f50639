// Runs the table of bounds in an ensemble: through the leader and through a follower, with an Apache server among the
// followers, an observer that returns by DIFF, members that lost their disk and return by SNAP, and a restart of all.
// Accepted writes are the same everywhere; refused ones leave nothing.

import { expect, test } from 'vitest';
import { messageOf } from '../../harness/errors.ts';
import { prepareEnsemble, step } from '../../harness/fixtures.ts';
import type { Server } from '../../harness/server.ts';
import { body, op } from '../../harness/wire/wire.ts';
import type { Reply } from '../../harness/wire/wire.ts';
import { agree, allServe } from '../mixed-ensemble/steps.ts';
import { noAdmin } from '../suite.ts';
import { BoundWire, boundsOf } from './table.ts';

/** jute.maxbuffer for each Apache release under test: the default, and a raised value. */
const usual = 0xfffff;
const frames = { apache: usual, apache38: 4 * usual };

test.each(Object.entries(frames))('bounds with %s and frames of %d bytes', async (peer, frameMax) => {
  const settings = { ...noAdmin, 'jute.maxbuffer': frameMax === usual ? undefined : frameMax };
  const ensemble = await prepareEnsemble(['corral', 'corral', peer, 'corral'], { observersFrom: 4, settings });
  for (const member of ensemble.members) if (member.kind === 'corral') member.isNew();
  await ensemble.start(1, 2);
  await ensemble.start(3, 4);
  await ensemble.stop('SIGTERM', 4);
  const leader = await ensemble.leader();
  const [follower, foreign, observer] = ensemble.others(leader);
  for (const [at, row] of boundsOf(frameMax).entries()) {
    for (const [role, member] of Object.entries({ leader, follower })) {
      await step(`${row.what}, through the ${role}`, async () => {
        const parent = `/b${at}-${member.sid}`;
        const honest = await BoundWire.to(member.port);
        await honest.call(op.create, body.create(parent, null));
        expect(await answer(member, (wire) => row.below(wire, parent))).toEqual(0);
        expect(await answer(member, (wire) => row.over(wire, parent))).toEqual(row.code);
        await honest.close();
        expect((await ensemble.leader()).sid).toEqual(leader.sid);
        await allServe(ensemble.running);
      });
    }
  }
  await agree(ensemble);
  await observer.start();
  await step('the observer catches up', () => agree(ensemble));
  for (const member of [foreign, follower]) {
    await member.stop('SIGKILL');
    member.wipe();
    await member.start();
    await step(`${member.kind} has lost its disk`, () => agree(ensemble));
  }
  await ensemble.stop('SIGKILL');
  await ensemble.start();
  await step('all were killed', () => agree(ensemble));
});

/** The code that comes back, or 'closed'. */
async function answer(member: Server, ask: (wire: BoundWire) => Promise<Reply>): Promise<number | 'closed'> {
  const wire = await BoundWire.to(member.port);
  try {
    return (await ask(wire)).err;
  } catch (error) {
    if (messageOf(error) === 'connection closed') return 'closed';
    throw error;
  } finally {
    await wire.close();
  }
}
