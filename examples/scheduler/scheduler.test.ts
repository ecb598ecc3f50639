// The scheduler in memory, by a virtual clock: its leader is killed, the leader of the ensemble is killed, settings change.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { Client } from '@corral/client';
import { startEnsemble, startServer } from '@corral/testing';
import type { TestEnsemble, TestServer } from '@corral/testing';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { runMember } from './member.js';
import { openSettings } from './settings.js';
import { sleep } from './sleep.js';

interface Job {
  readonly kind: string;
  readonly due: number;
  readonly by: string;
  readonly token: bigint;
  readonly from: number;
  to: number | null;
}

/** Members, and what they did. */
class Scheduler {
  readonly jobs: Job[] = [];
  readonly log: string[] = [];
  readonly #stop = new AbortController();
  readonly #running: Promise<void>[] = [];
  readonly #place: TestServer | TestEnsemble;

  constructor(place: TestServer | TestEnsemble) {
    this.#place = place;
  }

  get #clock() {
    return this.#place.clock;
  }

  async addMember(id: string): Promise<Client> {
    const zk = await this.#place.connect({ sessionTimeout: 10_000 });
    const member = runMember(zk, {
      id,
      now: () => this.#clock.wall(),
      log: (text) => void this.log.push(`${id} ${text}`),
      signal: this.#stop.signal,
      handler: async ({ kind, due, token }, signal) => {
        const job: Job = { kind, due, by: id, token, from: this.#clock.now(), to: null };
        this.jobs.push(job);
        await sleep(zk, 1500, signal);
        job.to = this.#clock.now();
      },
    });
    this.#running.push(member);
    await this.#clock.until(() => this.log.some((line) => line.startsWith(`${id} settings:`)));
    return zk;
  }

  leader(): string | undefined {
    return this.log.findLast((line) => line.includes(' leads, term '))?.split(' ')[0];
  }

  done(kind: string): Job[] {
    return this.jobs.filter((job) => job.kind === kind && job.to !== null);
  }

  async close(): Promise<void> {
    this.#stop.abort();
    await this.#clock.until(Promise.allSettled(this.#running));
  }
}

/**
 * Checks that runs do not overlap or repeat, and that their tokens increase. Only a run that the partitioned member
 * `silent` could not record may repeat.
 */
function expectOneAtATime(jobs: readonly Job[], silent?: string): void {
  for (const [at, job] of jobs.entries()) {
    if (at === 0) continue;
    const before = jobs[at - 1];
    expect(job.from).toBeGreaterThanOrEqual(before.to!);
    expect(job.token).toBeGreaterThan(before.token);
    if (before.by === silent && job.due === before.due) continue;
    expect(job.due).toBeGreaterThan(before.due);
  }
}

const closing: (() => Promise<void>)[] = [];
let server: TestServer;
let scheduler: Scheduler;

beforeEach(async () => {
  server = await startServer({ clock: 'virtual', leaks: 'ignore' });
  scheduler = new Scheduler(server);
  closing.push(
    () => server.close(),
    () => scheduler.close(),
  );
});
afterEach(async () => {
  for (const close of closing.splice(0).reverse()) await close();
});

it('does every job when it is due, once, on any of the workers', async () => {
  for (const id of ['one', 'two', 'three']) await scheduler.addMember(id);
  await server.clock.advance('2m');
  const reports = scheduler.done('report');
  expect(reports.length).toBeGreaterThanOrEqual(11);
  expectOneAtATime(reports);
  for (const [at, { due }] of reports.entries()) if (at > 0) expect(due - reports[at - 1].due).toBe(10_000);
  expect(scheduler.done('mail').length).toBeGreaterThanOrEqual(28);
  expectOneAtATime(scheduler.done('mail'));
  expect(new Set(scheduler.jobs.map(({ by }) => by)).size).toBeGreaterThan(1);
});

it('elects another leader when the leader is partitioned, and tolerates its return', async () => {
  const clients = new Map<string, Client>();
  for (const id of ['one', 'two', 'three']) clients.set(id, await scheduler.addMember(id));
  await server.clock.advance('30s');
  const silent = scheduler.leader()!;
  // Partition it in the middle of a job, so that its next write times out.
  await server.clock.until(() => scheduler.jobs.some(({ by, to }) => by === silent && to === null));
  server.cutOff(clients.get(silent)!);
  await server.clock.until(() => scheduler.leader() !== silent);
  const leader = scheduler.leader()!;
  const before = scheduler.done('report').length;
  await server.clock.advance('1m');
  expect(scheduler.done('report').length).toBeGreaterThanOrEqual(before + 5);
  expect(scheduler.log).toContain(`${leader} ${leader} is here, one of 2`);

  server.heal();
  await server.clock.until(() => scheduler.log.includes(`${leader} ${silent} is here, one of 3`));
  await server.clock.advance('1m');
  expect(scheduler.leader()).toBe(leader);
  expect(scheduler.log).toContain(`${silent} leads no more`);
  for (const kind of ['report', 'mail']) expectOneAtATime(scheduler.done(kind), silent);
});

it('applies new settings at run time, and ignores invalid ones', async () => {
  await scheduler.addMember('one');
  const admin = await server.connect();
  await server.clock.until(() => scheduler.jobs.length > 0);
  await admin.set('/scheduler/settings', '{"jobs":{"report":{"everyMs":-1}}}');
  await server.clock.settle();
  expect(scheduler.log.some((line) => line.includes('settings ignored'))).toBe(true);
  await admin.set('/scheduler/settings', '{"jobs":{"backup":{"everyMs":5000,"takesMs":10}}}');
  await server.clock.until(() => scheduler.done('backup').length >= 3);
  const others = scheduler.jobs.filter(({ kind }) => kind !== 'backup').length;
  await server.clock.advance('1m');
  expect(scheduler.jobs.filter(({ kind }) => kind !== 'backup').length).toBe(others);
  await admin.close();
});

it('goes on when the leader of the ensemble is killed', async () => {
  const ensemble = await startEnsemble({ clock: 'virtual', leaks: 'ignore' });
  const staff = new Scheduler(ensemble);
  closing.push(
    () => ensemble.close(),
    () => staff.close(),
  );
  for (const id of ['one', 'two']) await staff.addMember(id);
  await ensemble.clock.advance('20s');
  const former = ensemble.leader;
  await former.kill();
  await ensemble.waitForLeader({ not: former });
  const before = staff.done('report').length;
  await ensemble.clock.advance('1m');
  expect(staff.done('report').length).toBeGreaterThanOrEqual(before + 5);
  for (const kind of ['report', 'mail']) expectOneAtATime(staff.done(kind));
});

it('runs as a process, and shuts down gracefully', async () => {
  const real = await startServer({ tcp: true });
  closing.push(() => real.close());
  const zk = await real.connect();
  const settings = await openSettings(zk, {});
  const env = { ...process.env, CORRAL_SERVER: real.connectString };
  const file = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
  const member = spawn(process.execPath, [file('main.js'), 'one'], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  let output = '';
  while (!/one \w+ of .* begins/.test(output)) output += String((await once(member.stdout, 'data'))[0]);
  const status = spawn(process.execPath, [file('status.js')], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  const printed = (await status.stdout.toArray()).join('');
  expect(printed).toContain('leader   one');
  member.kill('SIGTERM');
  expect(await once(member, 'exit')).toEqual([0, null]);
  await settings.close();
  await zk.close();
});
