// A restore while the application runs. The seed fixes what its clients do between any two deletes, and before each
// write of the restore, and where the deletes and the restore are interrupted. SERVER=apache runs it against Apache.

import { once } from 'node:events';
import { createConnection, createServer } from 'node:net';
import type { Socket } from 'node:net';
import { opcodes } from '@corral/protocol';
import { expect, it } from 'vitest';
import { startServer } from '../../../harness/fixtures.ts';
import { Random } from '../../../harness/random.ts';
import { listening } from '../../../harness/scoped.ts';
import { kindUnderTest, seed, sized } from '../../../harness/tier.ts';
import { runLine } from '../corral.ts';
import { Application, login } from './application.ts';

type Fate = 'pass' | 'lose request' | 'lose response';

async function* framesOf(socket: Socket): AsyncGenerator<Buffer> {
  let bytes = Buffer.alloc(0);
  try {
    for await (const chunk of socket) {
      bytes = Buffer.concat([bytes, chunk as Buffer]);
      for (let end; bytes.length >= 4 && (end = 4 + bytes.readInt32BE()) <= bytes.length; bytes = bytes.subarray(end))
        yield bytes.subarray(0, end);
    }
  } catch {
    // A reset ends the frames, like a close.
  }
}

/** Forwards to `port`, and waits for `beforeMulti` before each multi. Returns its address. */
async function proxy(port: number, beforeMulti: () => Promise<Fate>): Promise<string> {
  const forward = async (client: Socket): Promise<void> => {
    const upstream = createConnection({ port, host: '127.0.0.1', noDelay: true }).on('error', () => client.destroy());
    upstream.pipe(client.on('error', () => upstream.destroy()));
    for await (const frame of framesOf(client)) {
      const fate = frame.readInt32BE(8) === opcodes.multi ? await beforeMulti() : 'pass';
      if (fate !== 'lose request') upstream.write(frame);
      if (fate === 'lose response') await once(upstream.unpipe(client).resume(), 'data');
      if (fate !== 'pass') break;
    }
    upstream.destroy();
  };
  return await listening(createServer({ noDelay: true }, (client) => void forward(client)));
}

/** Up to three rounds, each of one operator or of two at once. Any of them may be interrupted. */
async function deleteUnderLoad(app: Application, random: Random): Promise<void> {
  const pace = random.pick([0.1, 0.3, 1]);
  for (let rounds = 1 + random.below(3); rounds > 0; rounds--) {
    const operators = new Set(Array.from({ length: 1 + random.below(2) }, () => app.deleteRecursively()));
    while (operators.size > 0) {
      const operator = random.pick([...operators]);
      if ((await operator.next()).done === true || random.chance(0.02)) {
        await operator.return(undefined);
        operators.delete(operator);
      }
      if (random.chance(pace)) await app.work(2);
    }
  }
}

const seeds = Array.from({ length: sized('RESTORES', { ci: 1, full: 5, long: 100 }) }, (_, at) => seed + at);

it.each(seeds)('nothing is lost, revived or numbered twice (seed %i)', async (own) => {
  const random = new Random(own);
  const server = await startServer({
    kind: kindUnderTest,
    settings: { forceSync: 'no', snapCount: 100, 'admin.enableServer': false },
  });
  await using app = await Application.start(server.connectString, random);
  await deleteUnderLoad(app, random);
  // An interrupted delete may have removed only ephemeral nodes, which leaves nothing to restore.
  if (app.culprits.size === 0) return await app.expectWhole();
  app.recreatesQueues = random.chance(0.4);
  await app.work(8);

  const failures: unknown[] = [];
  let cuts = 0;
  const address = await proxy(server.port, async () => {
    await app.work(4).catch((error: unknown) => failures.push(error));
    if (cuts === 3 || !random.chance(0.25)) return 'pass';
    cuts++;
    return random.pick(['lose request', 'lose response'] as const);
  });
  const options = ['--data-dir', server.dataDir, '-s', address, '--auth', `digest:${login}`, '--timeout', '60s'];
  options.push('--include', [...app.culprits].join(), '--prefer', 'older', '--keep-recreated');
  const restore = () => runLine(['restore', '/app', '-y', '-o', 'json', ...options], {}, {});
  for (let runs = 1; ; runs++) {
    const cutsBefore = cuts;
    const { code, err } = await restore();
    expect(failures).toEqual([]);
    if (code === 0) break;
    expect(runs, err).toBeLessThan(7);
    if (cuts === cutsBefore) {
      // Only a reused number may stop it. The lost item comes back once the newer one is consumed.
      expect([code, app.resetCounters.has('/app/queue')], err).toEqual([6, true]);
      app.resetCounters.clear();
      await app.consumeCollisions();
    }
    await app.work(8);
  }
  await app.expectWhole();

  await app.work(10);
  const again = await restore();
  expect(again.code, again.err).toBe(0);
  expect(JSON.parse(again.out)).toMatchObject({ steps: [] });
});
