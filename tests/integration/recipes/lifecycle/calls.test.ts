// A new recipe object for each call, on real servers: nodes, watches and heap must not grow with the number of calls.

import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { connect } from '@corral/client';
import { beforeAll, describe, expect, it } from 'vitest';
import { closeAfterSuite, noAdmin } from '../../../compat/suite.ts';
import { Server } from '../../../harness/server.ts';
import { isFull, isLong, kindUnderTest, sized } from '../../../harness/tier.ts';
import { eventually } from '../../../harness/wait.ts';
import { callOnce, subjects } from './subjects.ts';

const calls = sized('CALLS', { ci: 12, full: 12, long: 20_000 });
/** Callers of one session, each below its own path. */
const callers = isLong ? 50 : 1;
const nodesPerCallerMax = 10;
/** In the soak, that is 100 bytes per measured call. */
const heapGrowthMax = 1_500_000;

function heapUsed(): number {
  setFlagsFromString('--expose-gc');
  // A few calls cannot show a leak, so they do not pay for a collection.
  if (isLong) (runInNewContext('gc') as () => void)();
  return process.memoryUsage().heapUsed;
}

describe.each(isFull ? ['corral', 'apache'] : [kindUnderTest])('on %s', (kind) => {
  let server: Server;
  closeAfterSuite(() => server);
  beforeAll(async () => void (server = await Server.start({ kind, settings: noAdmin })));
  const count = async (what: string): Promise<number> =>
    Number(new RegExp(`^zk_${what}_count\\s+(\\d+)`, 'm').exec(await server.word('mntr'))![1]);

  it.each(Object.entries(subjects))(`%s leaves nothing behind in ${calls} calls`, async (name, subject) => {
    await using zk = await connect(server.connectString, { sessionTimeout: 40_000, callTimeout: Infinity });
    const { signal } = new AbortController();
    const roots = Array.from({ length: callers }, (_, n) => `/${name}-${n}`);
    await Promise.all(roots.map((root) => zk.create(root)));
    const call = (times: number): Promise<unknown> =>
      Promise.all(
        roots.map(async (root) => {
          for (let n = 0; n < times / callers; n++) await callOnce(subject, zk.scope(root), signal);
        }),
      );

    const nodes = await count('znode');
    // A WeakMap's table grows with the calls between two collections, so each reading follows the same number.
    const heaps: number[] = [];
    for (let quarter = 0; quarter < 4; quarter++) {
      await call(calls / 4);
      heaps.push(heapUsed());
    }
    await zk.sync('/');
    expect((await count('znode')) - nodes).toBeLessThanOrEqual(nodesPerCallerMax * callers);
    const receipts = name.startsWith('queue') ? callers : 0;
    await eventually(async () => expect([await count('ephemerals'), await count('watch')]).toEqual([receipts, 0]), {
      timeoutMs: 30_000,
    });
    if (isLong) expect(heapUsed() - heaps[0]).toBeLessThan(heapGrowthMax);
  });
});
