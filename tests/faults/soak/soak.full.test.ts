// Contenders in several processes use every recipe on three servers, while servers are killed and processes are paused
// beyond their session timeout. The seed fixes the order of the faults, but not the timing of the processes.

import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@corral/client';
import type { Client } from '@corral/client';
import { counter, openConfig, queue } from '@corral/recipes';
import { expect, onTestFinished, test } from 'vitest';
import { startEnsemble, step } from '../../harness/fixtures.ts';
import { program } from '../../harness/places.ts';
import { start, stop } from '../../harness/process.ts';
import { Random } from '../../harness/random.ts';
import { seed, sized } from '../../harness/tier.ts';
import { eventually, until } from '../../harness/wait.ts';
import { SoakChecker } from './checker.ts';
import type { Message, Work } from './messages.ts';
import { paths, proofs, settings } from './sharing.ts';

const faults = sized('SOAK_FAULTS', { ci: 1, full: 9 });
const processes = sized('SOAK_PROCESSES', { ci: 1, full: 3 });
/** The size of a barrier's group, and the number of contenders in a process. */
const parties = 5;
const sessionTimeout = 4000;
const emptied = 'lock election queue/taken queue/items semaphore/locks semaphore/leases rw counter/lock'.split(' ');

function startWorker(index: number, servers: string, checker: SoakChecker) {
  const ids = Array.from({ length: parties }, (_, at) => at * processes + index);
  const contenders = ids.map((id) => ({ id, group: Math.floor(id / parties) }));
  const child = start(process.execPath, [program('tests/faults/soak/worker.ts')], {
    serialization: 'advanced',
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  });
  onTestFinished(() => stop(child, 'SIGKILL'));
  child.on('message', (message) => checker.enter(message as Message));
  child.send({ servers, sessionTimeout, parties, contenders } satisfies Work);
  return child;
}

async function audit(zk: Client, checker: SoakChecker): Promise<void> {
  for (const [name, check] of Object.entries(checker.checks())) await step(name, check);
  expect(await queue(zk, '/soak/queue').size()).toBe(0);
  expect(await queue(zk, '/soak/queue').deadLetters()).toEqual([]);
  checker.checkNothingIsLost();
  checker.checkCounter(await counter(zk, paths.counter).value());
  expect(checker.configSeen.size).toBe(processes * parties);
  const { data, stat } = await zk.get(paths.config, { codec: settings });
  expect(data.n, 'updates of the configuration').toBe(stat.version);
  for (const name of emptied) {
    await eventually(async () => expect((await zk.exists(`/soak/${name}`))?.numChildren ?? 0, name).toBe(0));
  }
  expect(await zk.ephemerals('/')).toEqual([]);
}

test(`the recipes keep their guarantees through ${faults} faults`, async () => {
  const ensemble = await startEnsemble(3, { settings: { 'admin.enableServer': false } });
  const zk = await connect(ensemble.connectString, { sessionTimeout: 40_000 });
  onTestFinished(() => zk.close());
  for (const path of proofs) await zk.ensurePath(path);
  const checker = new SoakChecker(parties);
  const workers = Array.from({ length: processes }, (_, index) => startWorker(index, ensemble.connectString, checker));
  await until(() => checker.put.size >= processes * parties);

  const random = new Random(seed);
  for (let count = 0; count < faults; count += 1) {
    await sleep(1500 + random.below(2500));
    const [server, worker] = [random.pick(ensemble.members), random.pick(workers)];
    if (random.chance(1 / 3)) {
      await server.stop('SIGKILL');
      await sleep(500 + random.below(1500));
      await server.start();
    } else {
      worker.kill('SIGSTOP');
      await sleep(sessionTimeout * random.pick([0.4, 2.2]));
      worker.kill('SIGCONT');
    }
  }
  // The run lasts until every situation has occurred.
  await eventually(() =>
    expect(Object.entries(checker.summary().counts).filter(([, count]) => count === 0)).toEqual([]),
  );

  for (const worker of workers) worker.send('stop');
  // Every contender must see this update, which follows their own last ones.
  await sleep(5000);
  const config = await openConfig(zk, paths.config, settings);
  await config.update(({ n }) => ({ n: n + 1, isLast: true }));
  // The channel closes after the last message.
  await until(() => workers.every(({ connected, exitCode }) => !connected && exitCode === 0));
  console.log(checker.summary().text);
  expect(checker.errors).toEqual([]);
  await zk.sync();
  await audit(zk, checker);
  await zk.close();
  for (const member of ensemble.members) {
    await eventually(async () => expect(await member.word('mntr')).toMatch(/^zk_watch_count\s+0$/m));
  }
});
