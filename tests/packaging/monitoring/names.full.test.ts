// The relabeling rules for ZooKeeper 3.10's names, in a real Prometheus. A real 3.10 says which metrics it has; its
// Prometheus provider ends those that are counters in `_total`.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from '@corral/client';
import { expect, onTestFinished, test } from 'vitest';
import { startServer, tempDir } from '../../harness/fixtures.ts';
import { asset } from '../../harness/places.ts';
import { freePort } from '../../harness/ports.ts';
import { start, stop } from '../../harness/process.ts';
import type { Server } from '../../harness/server.ts';
import { eventually } from '../../harness/wait.ts';
import { installPrometheus, prometheus } from './prometheus.ts';

const matches = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, name]) => name);

/** A quota's counter exists only once it has refused a write. */
async function startWithRefusal(kind: string): Promise<Server> {
  const server = await startServer({ kind, settings: { enforceQuota: true } });
  await using zk = await connect(server.connectString, { sessionTimeout: 40_000 });
  await zk.create('/q');
  await zk.create('/zookeeper/quota/q');
  await zk.create('/zookeeper/quota/q/zookeeper_limits', 'count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=1');
  await zk.create('/zookeeper/quota/q/zookeeper_stats', 'count=1,bytes=0');
  await expect(zk.create('/q/more')).rejects.toMatchObject({ code: 'QuotaExceeded' });
  return server;
}

/** The names that Prometheus stores for a server, without the rules and with them. */
async function storedNames({ adminPort }: Server): Promise<string[][]> {
  await installPrometheus();
  const dir = tempDir();
  const address = `127.0.0.1:${await freePort()}`;
  const rules = readFileSync(asset('deploy/monitoring/zookeeper-3.10-names.yml'), 'utf8').replaceAll(/^/gm, '  ');
  const job = (name: string): string => `- job_name: ${name}\n  static_configs: [targets: ['127.0.0.1:${adminPort}']]`;
  const config = ['global: { scrape_interval: 2s }', 'scrape_configs:', job('plain'), job('renamed'), rules];
  writeFileSync(join(dir, 'prometheus.yml'), config.join('\n'));
  const flags = [
    '--log.level=warn',
    '--config.file=prometheus.yml',
    '--storage.tsdb.path=data',
    `--web.listen-address=${address}`,
  ];
  const child = start(prometheus, flags, { cwd: dir, stdio: ['ignore', 'ignore', 'inherit'] });
  onTestFinished(async () => void (await stop(child, 'SIGKILL')));
  const namesOf = async (name: string): Promise<string[]> => {
    // A query sees whole scrapes. The list of label values would also show the first part of one that is being stored.
    const query = new URLSearchParams({ query: `count by (__name__) ({job="${name}"})` });
    const answer = await fetch(`http://${address}/api/v1/query?${query.toString()}`);
    const { data } = (await answer.json()) as { data: { result: { metric: Record<string, string> }[] } };
    const names = data.result.map(({ metric }) => metric['__name__']);
    expect(names).toContain('znode_count');
    return names;
  };
  return eventually(() => Promise.all(['plain', 'renamed'].map(namesOf)));
}

test('the rules rename each counter that ZooKeeper 3.10 has too, and nothing else', async () => {
  const [corral, apache] = await Promise.all(['corral', 'apache310'].map(startWithRefusal));
  const metrics = await (await fetch(`http://127.0.0.1:${corral.adminPort}/metrics`)).text();
  const counters = matches(metrics, /^# TYPE (\w+) counter$/gm).filter((name) => !name.endsWith('_total'));
  // mntr puts the namespace in front of the name.
  const theirs = matches(await apache.word('mntr'), /^zk_(?:q_)?(\w+)/gm);
  const spelled = (name: string): string => name.replace('_a_c_l', '_acl');
  const shared = counters.filter((name) => theirs.includes(spelled(name)));
  expect(shared.length).toBeGreaterThan(70);

  const [plain, renamed] = await storedNames(corral);
  const expected = plain.map((name) => (shared.includes(name) ? `${spelled(name)}_total` : name));
  expect(renamed.toSorted()).toEqual(expected.toSorted());
});
