// When a multi fails, Apache's leader turns the parts that had passed into errors but keeps their bodies. In this form they
// reach learners and logs.

import { expect, test } from 'vitest';
import { prepareEnsemble, step } from '../../harness/fixtures.ts';
import type { Server } from '../../harness/server.ts';
import { kindUnderTest } from '../../harness/tier.ts';
import { Reader } from '../../harness/wire/jute.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';
import type { Part } from '../../harness/wire/wire.ts';
import { noAdmin } from '../suite.ts';
import { agree, joinsBy, peers, sameZxid, write } from './steps.ts';

test.each(peers)('failed multis in an ensemble with %s', async (peer) => {
  const ensemble = await prepareEnsemble([peer, peer, kindUnderTest], { settings: noAdmin });
  await ensemble.start(1, 2);
  const late = ensemble.member(3);
  await late.start();
  await write(late, 20);
  await late.stop('SIGKILL');
  await fail(ensemble.member(1), 30);
  await joinsBy('DIFF', ensemble, 3);
  await step('follows while they come, through whichever server', async () => {
    const answers: string[] = [];
    for (const member of ensemble.running) answers.push(await fail(member, 30));
    expect(new Set(answers).size).toEqual(1);
    await agree(ensemble);
  });
  await step('starts again on its own log', async () => {
    await late.restart('SIGKILL');
    await agree(ensemble);
  });
  await step('leads with them in its history and brings an Apache server up to date', async () => {
    await sameZxid(ensemble.members);
    await ensemble.stop('SIGTERM');
    await ensemble.start(1, 3);
    expect((await ensemble.leader()).sid).toEqual(3);
    await fail(late, 10);
    await write(late, 40);
    await ensemble.start(2);
    await agree(ensemble);
  });
  await step('takes the place of an Apache server, and Apache takes its own', async () => {
    await ensemble.stop('SIGTERM');
    ensemble.member(1).kind = kindUnderTest;
    late.kind = peer;
    await ensemble.start(1, 2, 3);
    await fail(ensemble.member(1), 10);
    await agree(ensemble);
  });
});

let parentCount = 0;

/** Sends multis that fail at each of their parts in turn, and other writes that fail; the codes of all answers as text. */
async function fail(member: Server, count: number) {
  const wire = await Wire.open(member.port);
  const top = `/failing${++parentCount}`;
  await wire.call(op.create, body.create(top, null));
  const codes: number[] = [];
  for (let at = 0; at < count; at += 1) {
    const parts: Part[] = [
      [op.create, body.create(`${top}/x`, Buffer.from('hello'))],
      [op.setData, body.setData(top, Buffer.from('changed'), -1)],
      [op.create, body.create(`${top}/s-`, Buffer.alloc(3), 2)],
      [op.delete, body.pathVersion(`${top}/x`, -1)],
    ];
    parts.splice(at % 5, 0, [op.delete, body.pathVersion('/nowhere', -1)]);
    const reply = await wire.request(op.multi, body.multi(parts));
    codes.push(reply.err, ...resultsOf(new Reader(reply.body)));
    codes.push((await wire.request(op.create, body.create(top, null))).err);
  }
  await wire.close();
  return codes.join(' ');
}

/** The codes of a multi's results when all of them are errors. */
function resultsOf(reader: Reader) {
  const codes: number[] = [];
  for (;;) {
    const [type, isDone, err] = [reader.int(), reader.bool(), reader.int()];
    if (isDone) return codes;
    codes.push(type, err, reader.int());
  }
}
