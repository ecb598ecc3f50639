// Background indexing of real files in virtual time: each record takes some work, and each slice waits for a turn.

import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { appendRecord, logFileHeader, logFileName } from '@corral/core';
import { timeShare } from '@corral/platform';
import { JuteWriter } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { FilterBuilder, LogReader, indexFileOf, readIndex } from '@corral/storage';
import { expect, it, onTestFinished, vi } from 'vitest';
import { tempDir } from '../../../platform/src/testing/temp-dirs.ts';
import { Indexing } from './log-indexing.ts';

const recordsPerLog = 2000;
const keyMs = 0.01;

/** `turnMs` is the wait for each slice. Without it, no requests arrive. */
function serverWith(turnMs?: number) {
  const dir = tempDir();
  const clock = { now: 0, workMs: 0 };
  const { add } = Object.getOwnPropertyDescriptors(FilterBuilder.prototype);
  vi.spyOn(performance, 'now').mockImplementation(() => clock.now);
  vi.spyOn(timeShare, 'isIdle', 'get').mockReturnValue(turnMs === undefined);
  vi.spyOn(timeShare, 'slice').mockImplementation(() => Promise.resolve(void (clock.now += turnMs ?? 0)));
  // A spy would record every call.
  FilterBuilder.prototype.add = function (key) {
    clock.now += keyMs;
    clock.workMs += keyMs;
    add.value!.call(this, key);
  };
  onTestFinished(() => {
    FilterBuilder.prototype.add = add.value!;
    vi.restoreAllMocks();
  });
  const reader = new LogReader({ snapDir: dir, logDir: dir }, 'write');
  const warn = vi.fn();
  const logs: string[] = [];
  let last = 0;
  const indexing = new Indexing({ reader: () => reader, lastLogged: () => last }, { warn });
  const append = (count: number): void => {
    const writer = new JuteWriter();
    for (let at = 0; at < count; at++) {
      const header = { clientId: 1n as SessionId, cxid: 0, zxid: ++last as Zxid, time: 0 };
      appendRecord(writer, header, { kind: 'setData', code: 5, path: '/a', data: new Uint8Array(400), version: last });
    }
    writeFileSync(logs.at(-1)!, writer.view(), { flag: 'a' });
  };
  const roll = (count = recordsPerLog): void => {
    logs.push(join(dir, logFileName((last + 1) as Zxid)));
    writeFileSync(logs.at(-1)!, logFileHeader());
    append(count);
  };
  const run = async (ms: number, betweenRounds?: () => unknown): Promise<void> => {
    for (const end = clock.now + ms; clock.now < end; await betweenRounds?.()) {
      const pauseMs = await indexing.round();
      clock.now += pauseMs;
    }
  };
  const indexed = (): Promise<boolean[]> =>
    Promise.all(logs.slice(0, -1).map(async (log) => (await readIndex(log))?.stamp !== undefined));
  return { dir, clock, reader, warn, logs, append, roll, run, indexed };
}

function withLogs(finished: number, turnMs?: number) {
  const server = serverWith(turnMs);
  for (let count = 0; count < finished; count++) server.roll();
  server.roll(1);
  return server;
}

it('an idle server indexes all its logs in one round', async () => {
  const { run, indexed } = withLogs(4);
  await run(1);
  expect(await indexed()).toEqual([true, true, true, true]);
});

it.each([0.1, 2, 10])('with turns of %d ms, a busy server gives about 5 % of its time to a backlog', async (turnMs) => {
  const { clock, run, indexed } = withLogs(12, turnMs);
  await run(5000);
  expect(await indexed()).toContain(false);
  expect(clock.workMs / clock.now).toBeGreaterThan(0.035);
  expect(clock.workMs / clock.now).toBeLessThanOrEqual(0.05);
  await run(60_000);
  expect(await indexed()).not.toContain(false);
});

it('writes that outrun the indexing keep no begun log from being completed', async () => {
  const { run, roll, indexed } = withLogs(1, 2);
  await run(8000, () => roll());
  expect((await indexed()).filter(Boolean).length).toBeGreaterThanOrEqual(3);
});

it('the growing log waits for the finished ones', async () => {
  const { run, append, indexed } = withLogs(2, 2);
  await run(8000, () => append(recordsPerLog));
  expect(await indexed()).toEqual([true, true]);
});

it.each([
  ['are written', false],
  ['cannot be written', true],
])('no record is indexed twice if the cache expires between rounds, and index files %s', async (_, isBlocked) => {
  const idle = withLogs(2);
  idle.append(recordsPerLog + 20);
  await idle.run(1);
  const { workMs } = idle.clock;
  const { clock, reader, logs, append, run } = withLogs(2, 2);
  if (isBlocked) for (const log of logs) mkdirSync(indexFileOf(log));
  append(recordsPerLog);
  for (let count = 0; count < 40; count++) {
    if (count >= 20) append(1);
    await run(1);
    clock.now += 60_000;
    reader.fileReader.trim();
  }
  expect(clock.workMs).toBeCloseTo(workMs);
});

it('a damaged log is indexed once', async () => {
  const { clock, logs, warn, append, run, indexed } = withLogs(3, 2);
  writeFileSync(logs[0], readFileSync(logs[0]).fill(7, 300_000, 301_000));
  writeFileSync(logs[1], readFileSync(logs[1]).subarray(0, 500_001));
  await run(20_000);
  expect(await indexed()).toEqual([true, true, true]);
  const { workMs } = clock;
  await run(100_000, () => append(1));
  expect(clock.workMs - workMs).toBeLessThan(5);
  expect(warn).not.toHaveBeenCalled();
});

it('an unreadable log holds up no other, is tried ever more rarely, and is indexed once it can be read', async () => {
  const { clock, logs, warn, run, indexed } = withLogs(3, 2);
  const content = readFileSync(logs[1]);
  rmSync(logs[1]);
  mkdirSync(logs[1]);
  await run(86_400_000, () => (clock.now += 600_000));
  expect(await indexed()).toEqual([true, false, true]);
  expect(warn.mock.calls[0][0]).toMatchObject({ file: logs[1] });
  expect(warn.mock.calls.length).toBeLessThan(12);
  rmSync(logs[1], { recursive: true });
  writeFileSync(logs[1], content);
  await run(2 * 86_400_000, () => (clock.now += 3_600_000));
  expect(await indexed()).toEqual([true, true, true]);
});

it('the index of a purged log is deleted, and one that cannot be deleted stops nothing', async () => {
  const { dir, run, indexed } = withLogs(1);
  mkdirSync(join(dir, 'index.fffe'));
  writeFileSync(join(dir, 'index.ffff'), '');
  await run(1);
  expect([await indexed(), existsSync(join(dir, 'index.ffff'))]).toEqual([[true], false]);
});
