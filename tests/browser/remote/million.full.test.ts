// The cost of `corral console` on a tree of a million nodes. SERVER=apache measures it on Apache ZooKeeper.

import { readFileSync } from 'node:fs';
import { connect } from '@corral/client';
import { expect, test } from 'vitest';
import { startServer } from '../../harness/fixtures.ts';
import { kindUnderTest } from '../../harness/tier.ts';
import { requestsTo, startConsole } from './console.ts';

test.each([1, 1000])(
  'with %i parents, the first page and a search stay cheap',
  { timeout: 3_600_000 },
  async (parents) => {
    const settings = { 'admin.enableServer': false, snapCount: 1e7, forceSync: 'no', 'digest.enabled': false };
    const server = await startServer({
      kind: kindUnderTest,
      settings,
      jvmFlags: ['-Xms1g', '-Xmx1g', '-XX:+UseSerialGC'],
    });
    const zk = await connect(server.connectString, { sessionTimeout: 40_000, callTimeout: 120_000 });
    for (let batch = 0; batch < 1000; batch++) {
      const multi = zk.multi();
      if (batch < parents) multi.create(`/p${batch}`);
      for (let at = 0; at < 1000; at++) multi.create(`/p${batch % parents}/node-${batch * 1000 + at}`);
      await multi.commit();
    }
    await zk.close();
    const atStart = await requestsTo(server);
    const { open, json, child } = await startConsole(['-s', server.connectString, '--scan-rate', '1000000']);
    const tab = await open('');
    const atOverview = await requestsTo(server);
    await tab.visit('tree');
    await tab.sees('p0', '[role=tree]');
    const requests = { overview: atOverview - atStart, tree: (await requestsTo(server)) - atOverview };
    await tab.visit('tree?path=/p0');
    await tab.sees('node-0', '[role=tree]');
    await tab.page.close();

    const found: unknown[] = [];
    for (let cursor = ''; cursor !== '&cursor=null';) {
      const { matches, next } = await json(`GET /search?glob=node-99999?${cursor}`);
      found.push(...matches);
      cursor = `&cursor=${next}`;
    }
    const peakMb = (Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))![1]) * 1024) / 1e6;
    console.log({ parents, requests, peakMb });
    expect(found).toHaveLength(10);
    expect(Math.max(requests.overview, requests.tree)).toBeLessThanOrEqual(100);
    expect(peakMb).toBeLessThan(300);
  },
);
