// Collectors that are dead, slow or hostile.

import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { ServerResponse } from 'node:http';
import { expect, it, onTestFinished } from 'vitest';
import { Counter } from '../../../../packages/member/src/metrics/registry.ts';
import { Collector, collectorLimits } from '../../../../packages/member/src/tracing/collector.ts';
import { otlpCodec } from '../../../../packages/member/src/tracing/otlp.ts';
import { childOf, sharedIds } from '../../../../packages/member/src/tracing/span.ts';
import { until } from '../../../harness/wait.ts';
import { listening } from '../../../harness/scoped.ts';

const spans = (length: number) => Array.from({ length }, () => childOf(sharedIds(1), 'apply', 1, 2));

/** `answer` receives the 1-based request number. */
async function collectorOf(
  answer: (to: ServerResponse, n: number) => void,
  limits: Partial<typeof collectorLimits> = {},
) {
  const seen = { requests: 0, log: '' };
  const server = createServer((from, to) => from.resume().on('end', () => answer(to, ++seen.requests)));
  const [exported, dropped] = [new Counter(), new Counter()];
  const collector = new Collector(
    {
      url: `http://${await listening(server)}/v1/traces`,
      headers: { authorization: 'Bearer hunter2' },
      codec: otlpCodec({}),
      request,
      logger: { warn: (fields, message) => (seen.log += `${JSON.stringify(fields)} ${message}\n`) },
      exported,
      dropped,
    },
    { ...collectorLimits, interval: 1, intervalMax: 4, stop: 20, request: 300_000, ...limits },
  );
  onTestFinished(() => collector.stop());
  return { collector, server, seen, counts: () => [exported.value, dropped.value] };
}

it('a collector that never answers gets one request, the queue stays bounded, and the stop cuts it off', async () => {
  const { collector, seen, counts } = await collectorOf(() => undefined);
  const trace = spans(16);
  for (let i = 0; i < 100_000; i++) collector.add(trace);
  expect(counts()).toEqual([0, 1_600_000 - collectorLimits.queuedSpans]);
  await until(() => seen.requests > 0);
  await collector.stop();
  expect([seen.requests, ...counts()]).toEqual([1, 0, 1_600_000]);
  expect(seen.log.trim().split('\n')).toHaveLength(1);
});

it('spans outlast a collector that is busy, hangs up, trickles, and then recovers', async () => {
  const { collector, counts } = await collectorOf(
    (to, n) => {
      if (n === 1) to.writeHead(503).end();
      else if (n === 2) to.destroy();
      else if (n === 3) to.writeHead(200).write('.');
      else to.end();
    },
    { request: 500 },
  );
  collector.add(spans(600));
  await until(() => counts()[0] === 600);
  expect(counts()).toEqual([600, 0]);
});

it('a collector that is not there is named in the log', async () => {
  const { collector, server, seen } = await collectorOf(() => undefined);
  await once(server.close(), 'close');
  collector.add(spans(1));
  await until(() => seen.log !== '');
  expect(seen.log).toMatch(/v1\/traces.*ECONNREFUSED/);
});

it('refused spans are not sent again, and the log has no header although the collector repeats it', async () => {
  const { collector, seen, counts } = await collectorOf((to) => to.writeHead(401, 'hunter2').end('hunter2'));
  collector.add(spans(3));
  await until(() => counts()[1] === 3);
  expect([seen.requests, seen.log.includes('status 401'), seen.log.includes('hunter2')]).toEqual([1, true, false]);
});

it('an endless or malformed answer is not read, and a partial success is counted', async () => {
  const twoRejected = Buffer.from([0x0a, 2, 0x08, 2]);
  const { collector, counts } = await collectorOf((to, n) => {
    if (n === 1) to.write(Buffer.alloc(1 << 20));
    else to.end(n === 2 ? Buffer.alloc(99, 0xff) : twoRejected);
  });
  collector.add(spans(600));
  await until(() => counts()[1] > 0);
  expect(counts()).toEqual([598, 2]);
});

it('the stop sends what is left', async () => {
  const { collector, counts } = await collectorOf((to) => to.end(), { interval: 1e6, stop: 300_000 });
  collector.add(spans(600));
  await collector.stop();
  expect(counts()).toEqual([600, 0]);
});

it.each(['120', new Date('2999-01-01').toUTCString()])(
  'Retry-After: %s delays the next attempt, up to a limit',
  async (value) => {
    const times: number[] = [];
    const answer = (to: ServerResponse, n: number): void => {
      times.push(performance.now());
      to.writeHead(n === 1 ? 429 : 200, { 'retry-after': value }).end();
    };
    const { collector, counts } = await collectorOf(answer, { retryAfterMax: 400 });
    collector.add(spans(1));
    await until(() => counts()[0] === 1);
    expect(times[1] - times[0]).toBeGreaterThan(200);
  },
);
