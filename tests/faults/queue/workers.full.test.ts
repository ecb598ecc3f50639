// Worker processes of a queue on a real server: through restarts, a failing dependency and kill -9, and beside the
// workers of earlier releases.

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@corral/client';
import { queue } from '@corral/recipes';
import { expect, it, onTestFinished } from 'vitest';
import { releases } from '../../compat/releases/gate.ts';
import { startServer, tempDir } from '../../harness/fixtures.ts';
import { program } from '../../harness/places.ts';
import { start, stop } from '../../harness/process.ts';
import { until } from '../../harness/wait.ts';
import { onRelease } from './earlier-release.ts';

interface Attempt {
  readonly value: number;
  readonly attempts: number;
  readonly isDone: boolean;
  readonly pid: number;
  readonly at: number;
}

const worker = program('tests/faults/queue/worker.ts');
const range = (length: number): number[] => Array.from({ length }, (_, n) => n);
const completed = (log: readonly Attempt[]): number[] =>
  log.flatMap(({ value, isDone }) => (isDone ? [value] : [])).sort((a, b) => a - b);

async function setUp() {
  const server = await startServer();
  const zk = await connect(server.connectString);
  onTestFinished(() => zk.close());
  const dir = tempDir();
  const waiting = async (): Promise<number> => (await zk.exists('/jobs/items'))!.numChildren;
  return {
    jobs: queue<number>(zk, '/jobs'),
    down: join(dir, 'down'),
    waiting,
    async launch(this: void, file: string): Promise<ChildProcess> {
      const stopBy = file === worker ? 'drain' : 'signal';
      const child = start(process.execPath, ['--no-warnings', file, server.connectString, dir, stopBy], {
        stdio: ['ignore', 'pipe', 'inherit'],
      });
      onTestFinished(() => stop(child, 'SIGKILL'));
      await Promise.race([once(child.stdout!, 'data'), once(child, 'exit')]);
      expect(child.exitCode).toBeNull();
      return child;
    },
    async drained(this: void): Promise<Attempt[]> {
      await until(async () => (await waiting()) === 0);
      return readFileSync(join(dir, 'log'), 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line) as Attempt);
    },
  };
}

it.each([0, 10])(
  'five workers finish 10,000 jobs through 50 restarts, 5 s of failures and %d kills',
  { timeout: 600_000 },
  async (kills) => {
    const { jobs, down, waiting, launch, drained } = await setUp();
    const all = range(10_000);
    const workers = await Promise.all(range(5).map(() => launch(worker)));
    let outage = Promise.resolve();
    // Each restart gets its share of the jobs, so that it interrupts work on a machine of any speed.
    for (const round of range(50)) {
      await jobs.putAll(all.slice(round * 200, (round + 1) * 200));
      if (round === 20) {
        writeFileSync(down, '');
        outage = sleep(5000).then(() => rmSync(down));
      }
      await sleep(100);
      expect(await waiting()).toBeGreaterThan(0);
      const [stopped, killed] = [round % 5, (round + 2) % 5];
      const isKilling = round % 5 === 0 && round / 5 < kills;
      if (isKilling) await stop(workers[killed], 'SIGKILL');
      await stop(workers[stopped]);
      expect(workers[stopped].exitCode).toBe(0);
      for (const at of isKilling ? [stopped, killed] : [stopped]) workers[at] = await launch(worker);
    }
    await outage;
    const log = await drained();
    const failures = log.filter(({ isDone }) => !isDone);
    console.log(
      `${completed(log).length} completions and ${failures.length} failures in ${new Set(log.map(({ pid }) => pid)).size} processes`,
    );
    expect(failures).not.toEqual([]);
    expect(await jobs.deadLetters()).toEqual([]);
    expect(kills === 0 ? completed(log) : [...new Set(completed(log))]).toEqual(all);
    const failed = new Set(failures.map(({ value }) => value));
    const interrupted = log.filter(({ value, attempts }) => attempts > 1 && !failed.has(value));
    expect(interrupted.length > 0, 'only a kill uses up an attempt').toBe(kills > 0);
  },
);

it.each(releases)(
  'a worker of release %s shares the queue and respects the backoff',
  { timeout: 600_000 },
  async (commit) => {
    const { jobs, launch, drained } = await setUp();
    const earlier = await onRelease(commit, worker);
    await jobs.put(0, { key: 'k' });
    const loop = jobs.consume({ retryDelay: 2000 });
    const { value: message } = await loop.next();
    const old = await launch(earlier);
    const failedAt = Date.now();
    await message!.fail(new Error('first\nsecond line'));
    await loop.return();
    const [retried] = await drained();
    expect(retried).toMatchObject({ value: 0, attempts: 2, pid: old.pid });
    expect(retried.at - failedAt).toBeGreaterThan(1500);

    const current = await launch(worker);
    await jobs.putAll(range(400).slice(1));
    const log = await drained();
    expect(completed(log)).toEqual(range(400));
    expect(new Set(log.slice(1).map(({ pid }) => pid))).toEqual(new Set([old.pid, current.pid]));
  },
);
