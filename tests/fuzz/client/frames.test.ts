// Mutated frames and handshakes must not crash the server, leak resources, disturb a client or change protected data.

import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { startServer } from '../../harness/fixtures.ts';
import { Random } from '../../harness/random.ts';
import type { Server } from '../../harness/server.ts';
import { isFull, kindUnderTest as kind, seed, sized } from '../../harness/tier.ts';
import { readTree } from '../../harness/tree.ts';
import { openAcl } from '../../harness/wire/jute.ts';
import { Wire, body, op } from '../../harness/wire/wire.ts';
import { Bystander, leakCheck } from '../bystander.ts';
import { secured, threaded } from '../secured.ts';
import { Attacker } from './attacker.ts';
import { Seeds, plant } from './seeds.ts';

const frames = sized('FUZZ_FRAMES', { ci: 3000, full: 20_000 });
const credential = 'super:fuzz-campaign';
const settings = {
  'DigestAuthenticationProvider.superDigest': `super:${createHash('sha1').update(credential).digest('base64')}`,
  'auth.failuresPerMinute': 0,
};

async function asSuper(server: Server, work: (wire: Wire) => Promise<void>): Promise<void> {
  const wire = await Wire.open(server.port, { timeout: 40_000 });
  await wire.call(op.auth, body.auth('digest', credential));
  await work(wire);
  await wire.close();
}

/** Read-only nodes, which no frame can change legitimately. */
async function createProtected(wire: Wire): Promise<void> {
  const acl = [{ perms: 1, scheme: 'world', id: 'anyone' }];
  const paths = Array.from({ length: 50 }, (_, at) => [`/control/n${at}`, `/control/n${at}/child`]).flat();
  for (const path of ['/control', ...paths]) await wire.call(op.create, body.create(path, Buffer.from(path), 0, acl));
}

/** Removes what the frames have created, and restores the nodes that they aim at. */
async function reset(wire: Wire): Promise<void> {
  const clear = async (parent: string): Promise<void> => {
    for (const name of (await wire.call(op.getChildren, body.pathWatch(parent || '/'))).names()) {
      const path = `${parent}/${name}`;
      if (/^\/(control|zookeeper|bystander-.*)$/.test(path)) continue;
      // An ephemeral node may disappear meanwhile.
      await clear(path).catch(() => {});
      await wire.request(op.delete, body.pathVersion(path));
    }
  };
  await wire.call(op.setAcl, body.setAcl('/', openAcl));
  for (const parent of ['', '/zookeeper/quota']) await clear(parent);
  await plant(wire);
}

const onThreads = await threaded();
const variants = [
  { name: 'plain', count: frames },
  { name: "with Keeper's extensions", count: frames / 2, hasKeeper: true },
  { name: 'with threads', count: frames / 4, threads: 2 },
  { name: 'behind TLS, with SASL and the audit log', count: frames / 4, isSecure: true },
  {
    name: "with Keeper's extensions, threads and the audit log",
    count: frames / 4,
    threads: 2,
    isSecure: true,
    hasKeeper: true,
  },
];

test.each(isFull ? variants : variants.slice(0, 2))('$count frames: $name', async (variant) => {
  const { count, threads, isSecure, hasKeeper } = variant;
  const security = isSecure ? await secured() : undefined;
  const server = await startServer({
    kind,
    settings: { ...settings, ...(threads && onThreads), 'keeper.extensions': hasKeeper, ...security?.settings },
  });
  const port = (await security?.tunnel(server.port)) ?? server.port;
  await asSuper(server, createProtected);
  await asSuper(server, reset);
  const before = await readTree(server, '/control');
  const bystander = new Bystander(server, { pauseMs: 100 });
  await bystander.check();

  const attackers = Array.from({ length: 10 }, (_, index) => {
    const random = new Random((seed + (threads ?? 0)) * 1000 + index);
    const seeds = new Seeds(random, kind === 'corral' ? [] : [op.createTtl], hasKeeper);
    return new Attacker({ port, random, seeds, protectedSession: bystander.sessionId });
  });
  const sum = (key: keyof Attacker['stats']) => attackers.reduce((total, { stats }) => total + stats[key], 0);
  const send = async (wanted: number) => {
    const goal = sum('frames') + wanted;
    await Promise.all(attackers.map((attacker) => attacker.run(() => sum('frames') >= goal || !server.running)));
    // Their sessions expire.
    await sleep(4000);
    await bystander.check();
    await asSuper(server, reset);
  };

  await send(count / 20);
  const expectNoLeak = leakCheck([server]);
  await send(count);
  expect(sum('accepted'), 'frames that were executed').toBeGreaterThan(0);
  expect(sum('early'), 'responses that overtook the handshake').toBe(0);
  expect(await readTree(server, '/control')).toEqual(before);
  await expectNoLeak();
  await bystander.check();
});
