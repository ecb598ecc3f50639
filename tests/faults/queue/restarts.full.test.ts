// Three worker processes pass `message.signal` to fetch, and are restarted while their requests are open.

import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { connect } from '@corral/client';
import { queue } from '@corral/recipes';
import { expect, it, onTestFinished } from 'vitest';
import { releases } from '../../compat/releases/gate.ts';
import { startServer } from '../../harness/fixtures.ts';
import { program } from '../../harness/places.ts';
import { start, stop } from '../../harness/process.ts';
import { until } from '../../harness/wait.ts';
import { onRelease } from './earlier-release.ts';

const worker = program('tests/faults/queue/fetch-worker.ts');
const all = [...Array(3000).keys()];
const restarts = 30;
const share = all.length / restarts;

/** Answers after 20 ms, or when `gate` opens. A job is finished only if its caller is still there. */
async function startService() {
  const service = {
    url: '',
    gate: Promise.resolve(),
    requests: 0,
    callers: new Set<number>(),
    finished: new Set<number>(),
  };
  const http = createServer((request, response) => {
    const [, pid, job] = request.url!.split('/').map(Number);
    service.requests++;
    service.callers.add(pid);
    const answer = (): void => {
      if (!request.socket.destroyed) service.finished.add(job);
      response.end();
    };
    void service.gate.then(() => setTimeout(answer, 20));
  });
  await once(http.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void http.close());
  service.url = `http://127.0.0.1:${(http.address() as AddressInfo).port}`;
  return service;
}

it.each([
  { stopBy: 'drain', signal: 'SIGTERM', earlier: [] },
  { stopBy: 'signal', signal: 'SIGTERM', earlier: [] },
  { stopBy: 'drain', signal: 'SIGKILL', earlier: [] },
  { stopBy: 'drain', signal: 'SIGTERM', earlier: releases },
] as const)(
  '3,000 jobs survive 30 restarts with $stopBy and $signal, beside $earlier',
  async ({ stopBy, signal, earlier }) => {
    const { connectString } = await startServer();
    const service = await startService();
    const launch = (file = worker, option: string = stopBy): ChildProcess => {
      const child = start(process.execPath, ['--no-warnings', file, connectString, service.url, option], {
        stdio: 'inherit',
      });
      onTestFinished(() => stop(child, 'SIGKILL'));
      return child;
    };
    const others: ChildProcess[] = [];
    for (const commit of earlier) others.push(launch(await onRelease(commit, worker), 'signal'));
    const workers = [launch(), launch(), launch()];
    await using zk = await connect(connectString);
    const jobs = queue<number>(zk, '/jobs');
    const isGraceful = stopBy === 'drain' && signal === 'SIGTERM';

    for (let round = 0; round < restarts; round++) {
      const stopped = workers.shift()!;
      let open = (): void => undefined;
      service.gate = new Promise((resolve) => (open = resolve));
      service.callers.clear();
      await jobs.putAll(all.slice(round * share, (round + 1) * share));
      await until(() => [stopped, ...others].every(({ pid }) => service.callers.has(pid!)));
      const stopping = stop(stopped, signal);
      if (isGraceful) open();
      await stopping;
      open();
      expect(stopped.exitCode).toBe(signal === 'SIGTERM' ? 0 : null);
      workers.push(launch());
      await until(() => service.requests >= (round + 1) * share);
    }

    await until(async () => (await jobs.size()) === 0, { intervalMs: 250 });
    console.log(`${service.requests} requests for ${service.finished.size} finished jobs`);
    expect([service.finished, await jobs.deadLetters()]).toEqual([new Set(all), []]);
    if (isGraceful) expect(service.requests).toBe(all.length);
    else expect(service.requests).toBeGreaterThanOrEqual(all.length + restarts);
  },
);
