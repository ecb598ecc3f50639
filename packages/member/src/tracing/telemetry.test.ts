// Timings that are hard to reproduce in real servers.

import { LiveSettings, loadSettings } from '@corral/config';
import type { AnsweredRead, Caller, ZabNode } from '@corral/core';
import { Logger } from '@corral/platform';
import { opcodes } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Metrics } from '../metrics/registry.ts';
import { requestLatency } from '../metrics/replica-metrics.ts';
import { prometheusText } from '../metrics/text-format.ts';
import { allNames } from '../status/shown-names.ts';
import { fakeStatus } from '../status/testing/fake-status.ts';
import { Collector } from './collector.ts';
import { RoleSpans } from './role-spans.ts';
import { Telemetry } from './telemetry.ts';

it('each failed attempt to join gets a separate trace', () => {
  const roles = new RoleSpans();
  const step = (now: number, state: string, phase?: string) =>
    roles.stepped({ state, isServing: false, role: phase && { phase } } as unknown as ZabNode, now);
  expect([step(1, 'looking'), step(2, 'looking'), step(5, 'following', 'connecting')].filter(Boolean)).toEqual([]);
  expect(step(9, 'looking')).toMatchObject([
    { name: 'join', start: 1, end: 9, parentId: undefined, error: 'the role ended during discovery' },
    { name: 'election', start: 1, end: 5 },
    { name: 'discovery', start: 5, end: 9 },
  ]);
  expect(step(12, 'leaving')).toMatchObject([{ name: 'join', start: 9 }, { name: 'election' }]);
});

it('a write applied before the local fsync is traced after it, with the append span', async () => {
  const added = vi.spyOn(Collector.prototype, 'add').mockReturnValue();
  onTestFinished(() => added.mockRestore());
  const loaded = loadSettings({ dataDir: '/d', clientPort: 1, 'otel.endpoint': 'http://unused', 'otel.sampleRate': 1 });
  const logger = new Logger({ level: 'fatal', format: 'json', destination: process.stderr, now: Date.now });
  const telemetry = new Telemetry(new LiveSettings(loaded), new Metrics(), logger, () => undefined);
  await telemetry.start();
  const { probe } = telemetry;
  const now = performance.now();
  const header = { clientId: 1n as SessionId, cxid: 1, zxid: 7 as Zxid, time: 0 };
  const times = { receivedAt: now, admittedAt: now, preparedAt: now };
  probe.applying!(header);
  probe.wrote!({ connection: undefined, opcode: opcodes.delete, header, txn: { kind: 'error', code: -101 }, ...times });
  probe.appended!(1, 5 as Zxid, 2);
  telemetry.stepped(now);
  expect(added).not.toHaveBeenCalled();
  probe.appended!(1, 7 as Zxid, 3);
  telemetry.stepped(now);
  expect(added.mock.calls.map(([spans]) => spans.map(({ name }) => name))).toEqual([['prepare', 'append', 'apply']]);
  await telemetry.stop();
});

it('quantiles forget values after ten minutes, and the count does not', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const facts = fakeStatus();
  const logger = new Logger({ level: 'fatal', format: 'json', destination: process.stderr, now: Date.now });
  const telemetry = new Telemetry(
    new LiveSettings(loadSettings({ dataDir: '/d', clientPort: 1 })),
    facts.metrics,
    logger,
    () => undefined,
  );
  await telemetry.start();
  const latency = facts.metrics.advanced('updatelatency');
  const p99After = (minutes: number): string => {
    vi.advanceTimersByTime(minutes * 60_000);
    return /^updatelatency\{quantile="0.99"\} (.*)/m.exec(prometheusText(facts, allNames))![1];
  };
  latency.record(2, 5000);
  expect(p99After(9)).toBe('2');
  latency.record(1000, 20);
  expect([p99After(1), p99After(9), latency.count]).toEqual(['1000', 'NaN', 5020]);
  facts.metrics.reset();
  latency.record(7);
  expect([p99After(0), latency.count]).toEqual(['7', 5021]);
  await telemetry.stop();
});

it('latency includes the step that runs a request, and short requests add up', () => {
  const clock = vi.spyOn(performance, 'now');
  onTestFinished(() => clock.mockRestore());
  const metrics = new Metrics();
  const logger = new Logger({ level: 'fatal', format: 'json', destination: process.stderr, now: Date.now });
  const settings = new LiveSettings(loadSettings({ dataDir: '/d', clientPort: 1 }));
  const telemetry = new Telemetry(settings, metrics, logger, () => undefined);
  const add = vi.fn<Caller['latency']['add']>();
  const connection = { latency: { add } } as unknown as Caller;
  const step = (from: number, to: number): void => {
    clock.mockReturnValue(to);
    telemetry.stepped(from);
  };
  const read = { connection, opcode: opcodes.getChildren } as AnsweredRead;
  for (let at = 0; at < 2; at += 0.25) {
    telemetry.probe.read!(read, 0, 0, 0);
    step(at, at + 0.25);
  }
  expect(requestLatency(metrics)).toEqual({ min: 0, avg: 0.25, max: 1 });

  metrics.reset();
  add.mockClear();
  telemetry.probe.read!(read, 3, 0, 0);
  telemetry.probe.read!(read, 3, 0, 0);
  const header = { clientId: 1n as SessionId, cxid: 1, zxid: 7 as Zxid, time: 0 };
  const txn = { kind: 'error', code: -101 } as const;
  telemetry.probe.wrote!({ connection, opcode: opcodes.delete, header, txn, receivedAt: 94, admittedAt: 0 });
  step(100, 120);
  expect(requestLatency(metrics)).toEqual({ min: 23, avg: 24, max: 26 });
  expect(metrics.advanced('read_commitproc_time_ms').max).toBe(3);
  expect(add.mock.calls.flat()).toEqual([23, 2, 26, 1]);
});
