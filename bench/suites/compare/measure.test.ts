import { expect, onTestFinished, test, vi } from 'vitest';
import { Ensemble } from '../../../tests/harness/ensemble.ts';
import { run } from '../../../tests/harness/process.ts';
import { tlsSuiteOf } from './cases.ts';
import { measureCase } from './measure.ts';
import { Servers } from './servers.ts';

vi.mock('../../../tests/harness/process.ts', async (original) => ({ ...(await original()), run: vi.fn() }));

/** Runs "get amid handshakes" in virtual time, and returns when each generator ended. */
async function measure({ setupSeconds = 0, failing = '' }) {
  vi.useFakeTimers({ now: 0 });
  onTestFinished(() => void vi.useRealTimers());
  const ends = {};
  vi.mocked(run).mockImplementation((_, [, json], { signal }) => {
    const { workload, seconds } = JSON.parse(json);
    return new Promise((resolve, reject) => {
      if (workload === failing) reject(new Error('bad reply'));
      signal?.addEventListener('abort', () => reject(new Error('killed')));
      setTimeout(() => resolve('{}'), (seconds + (workload === 'get' ? setupSeconds : 0)) * 1000);
    }).finally(() => (ends[workload] = Date.now()));
  });
  const servers = new Servers({ kind: 'apache' }, new Ensemble('', []));
  vi.spyOn(servers, 'targets').mockResolvedValue({});
  const one = tlsSuiteOf(1).cases.find(({ handshakesPerMinute }) => handshakesPerMinute);
  await Promise.all([measureCase(servers, one, { seconds: 2, warmupSeconds: 0 }), vi.runAllTimersAsync()]);
  return ends;
}

test('the handshakes last until the measured load ends, even if its setup is slow', async () => {
  expect(await measure({ setupSeconds: 30 })).toEqual({ get: 32_000, connectChurn: 32_000 });
});

test('a failure of the handshakes fails the case', async () => {
  await expect(measure({ failing: 'connectChurn' })).rejects.toThrow('connectChurn against apache failed');
});
