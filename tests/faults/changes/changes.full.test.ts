// The change stream of an ensemble against a list of the acknowledged writes, through kills, TRUNC, SNAP, purges and
// large session closes. One reader follows throughout, and others replay from random positions on each member.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { changes, connect } from '@corral/client';
import type { Client } from '@corral/client';
import { logFilesIn, snapshotsIn } from '@corral/core';
import { Purger } from '@corral/storage';
import { expect, onTestFinished, test } from 'vitest';
import type { Ensemble } from '../../harness/ensemble.ts';
import { startEnsemble, step } from '../../harness/fixtures.ts';
import { Random } from '../../harness/random.ts';
import type { Server } from '../../harness/server.ts';
import { seed, sized } from '../../harness/tier.ts';
import { until } from '../../harness/wait.ts';
import { changeLines, linesOf } from '../../integration/server/api/change-lines.ts';

const urlOf = ({ adminPort }: Server): string => `http://127.0.0.1:${adminPort}`;
const dirOf = ({ dataDir }: Server): string => join(dataDir, 'version-2');
const clientAt = ({ connectString }: Server): Promise<Client> =>
  connect(connectString, { timeout: 120_000, sessionTimeout: 40_000 });

class Campaign {
  readonly random = new Random(seed);
  readonly ensemble: Ensemble;
  /** The events below /a that the acknowledged writes must cause. */
  readonly expected: string[] = [];
  readonly followed: { line: string; position: string; zxid: bigint }[] = [];
  readonly outcomes = new Set<string>();
  readonly #nodes = new Set<string>();

  constructor(ensemble: Ensemble) {
    this.ensemble = ensemble;
  }

  async write(count = 10 + this.random.below(40)): Promise<void> {
    await this.ensemble.whole();
    await using zk = await clientAt(this.random.pick(this.ensemble.running));
    await Promise.all(Array.from({ length: count }, () => this.#writeOne(zk)));
  }

  #writeOne(zk: Client): Promise<unknown> {
    const { random, expected } = this;
    const [path, data] = [`/a/${random.below(8)}`, `v${expected.length}`];
    if (random.chance(0.1))
      return zk
        .multi()
        .set('/a', 'failed')
        .delete('/missing')
        .commit()
        .catch(() => undefined);
    if (random.chance(0.1)) return zk.set('/ab', data);
    if (!this.#nodes.has(path)) {
      this.#nodes.add(path);
      expected.push(`create ${path} ${data}, setData /a ${data}`);
      return zk.multi().create(path, data).set('/ab', data).set('/a', data).commit();
    }
    const isDelete = random.chance(0.3) && this.#nodes.delete(path);
    expected.push(isDelete ? `delete ${path}` : `setData ${path} ${data}`);
    return isDelete ? zk.delete(path) : zk.set(path, data);
  }

  /** A member may refuse a position only if its log begins later. */
  async replay(member: Server): Promise<void> {
    const at = this.random.below(this.followed.length);
    const { position: after, zxid } = this.followed[at];
    // The ACLs before the oldest snapshot are unknown, so only the superuser sees those values.
    const hasAcls = snapshotsIn(readdirSync(dirOf(member)))[0].zxid <= zxid;
    const options = hasAcls ? { after } : { after, authorization: 'digest super:test' };
    const found = await changeLines([urlOf(member)], '/a', options).catch((error: unknown) => error);
    const isRetained = logFilesIn(readdirSync(dirOf(member)))[0].zxid <= zxid;
    if (Array.isArray(found) || isRetained) expect(found).toEqual(this.expected.slice(at + 1));
    else expect(found).toMatchObject({ code: 'Compacted' });
    this.outcomes.add(Array.isArray(found) ? 'replayed' : 'compacted');
  }
}

const faults: Record<string, (campaign: Campaign, leader: Server) => Promise<unknown>> = {
  async kill(campaign) {
    const victim = campaign.random.pick(campaign.ensemble.members);
    await campaign.write();
    await victim.stop('SIGKILL');
    await campaign.write();
    await victim.start();
  },
  async trunc(campaign, leader) {
    const others = campaign.ensemble.others(leader);
    const zk = await clientAt(leader);
    await Promise.all(others.map((member) => member.freeze()));
    zk.set('/a', 'never committed').catch(() => undefined);
    await sleep(500);
    await campaign.ensemble.stop('SIGKILL');
    await zk.close();
    await Promise.all(others.map((member) => member.start()));
    // After a write in the new epoch, the former leader would get a SNAP instead.
    await leader.start();
    if ((await campaign.ensemble.leader()).logText().includes('TRUNC')) campaign.outcomes.add('TRUNC');
  },
  async snap(campaign, leader) {
    const victim = campaign.random.pick(campaign.ensemble.others(leader));
    await victim.stop('SIGKILL');
    await campaign.write(1500);
    await victim.start();
    if (victim.logText().includes('snapshot installed')) campaign.outcomes.add('SNAP');
  },
  async purge(campaign) {
    for (let i = 0; i < 4; i++) await campaign.write(400);
    const dir = dirOf(campaign.random.pick(campaign.ensemble.members));
    if ((await new Purger({ snapDir: dir, logDir: dir, keep: 3 }).run()).length > 0) campaign.outcomes.add('purged');
  },
  async close({ expected }, leader) {
    for (const count of [1, 100]) {
      await using zk = await clientAt(leader);
      const paths = Array.from({ length: count }, (_, at) => `/a/${at}`.padEnd(1000, 'e'));
      await Promise.all(paths.map((path) => zk.create(path, '', { mode: 'ephemeral' })));
      expected.push(...paths.map((path) => `create ${path}`), count === 1 ? `delete ${paths[0]}` : 'reset sessionEnd');
    }
  },
};

test(`every reader gets exactly the committed changes, or is told of the gap (SEED=${seed})`, async () => {
  const superuser = { 'DigestAuthenticationProvider.superDigest': 'super:D/InIHSb7yEEbrWz8b9l71RjZJU=' };
  const ensemble = await startEnsemble(3, { settings: { snapCount: 400, commitLogCount: 500, ...superuser } });
  const campaign = new Campaign(ensemble);
  const { expected, followed, random } = campaign;
  const ended = new AbortController();
  onTestFinished(() => ended.abort());
  const following = (async () => {
    for await (const event of changes(ensemble.members.map(urlOf), '/a', { after: 0n, signal: ended.signal }))
      followed.push(...linesOf(event).map((line) => ({ line, ...event })));
  })();
  const zk = await clientAt(await ensemble.whole());
  await zk.multi().create('/a', '').create('/ab', '').commit();
  await zk.close();
  expected.push('create /a');
  const left = Array.from({ length: sized('CHANGE_ROUNDS', { ci: 1, full: 4 }) }, () => Object.keys(faults)).flat();
  while (left.length > 0) {
    const [name] = left.splice(random.below(left.length), 1);
    await step(name, async () => {
      await faults[name](campaign, await ensemble.whole());
      await campaign.write();
      await Promise.race([following, until(() => followed.length >= expected.length)]);
      expect(followed.map(({ line }) => line)).toEqual(expected);
      await Promise.all([...ensemble.members, ...ensemble.members].map((member) => campaign.replay(member)));
    });
  }
  expect([...campaign.outcomes].sort()).toEqual(['SNAP', 'TRUNC', 'compacted', 'purged', 'replayed']);
});
