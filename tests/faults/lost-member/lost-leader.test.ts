// Unchanged clients of the other members do not notice that the leader is lost: no connection closes, each pipelined
// create is applied once and in order, and Curator's LeaderLatch stays the leader.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createAuthority, issue, keyStoreOf } from '@corral/authority';
import { cProgram, goProgram, javaProgram, kazooProgram } from '../../compat/clients/install.ts';
import { curatorClasspath } from '../../harness/curator.ts';
import { Network } from '../../harness/network.ts';
import { program } from '../../harness/places.ts';
import { tempDir } from '../../harness/scoped.ts';
import type { Command, Settings } from '../../harness/server.ts';
import { sampled } from '../../harness/tier.ts';
import type { Loss } from './pipelines.ts';
import { play } from './play.ts';

const java = (): Promise<Command> => javaProgram('clients/pipelines/Pipelined.java', curatorClasspath());
const libraries: Record<string, () => Command | Promise<Command>> = {
  corral: () => [process.execPath, [program('tests/compat/clients/pipelines/pipelined-worker.ts')]],
  kazoo: () => kazooProgram('clients/pipelines/pipelined.py'),
  java,
  curator: java,
  go: () => goProgram('clients/go/pipelined/main.go'),
  c: () => cProgram('clients/pipelines/pipelined.c'),
};

async function programsFor(hasTls: boolean): Promise<Record<string, Command>> {
  const programs: Record<string, Command> = {};
  // Debian builds the C client without TLS.
  for (const name of sampled(Object.keys(libraries), 2))
    if (!hasTls || name !== 'c') programs[name] = await libraries[name]();
  return programs;
}

/** Mutual TLS for clients and between the members, with one certificate for all. */
async function tlsSettings(stores: string): Promise<Settings> {
  const network = new Network(3);
  const hosts = network.ids.map((sid) => network.address(sid));
  const authority = await createAuthority(1);
  writeFileSync(join(stores, 'ca.pem'), authority.cert);
  writeFileSync(join(stores, 'own.pem'), keyStoreOf(await issue(authority, { name: 'all', hosts, days: 1 })));
  const files = ['ssl', 'ssl.quorum'].flatMap((prefix): [string, string][] => [
    [`${prefix}.keyStore.location`, join(stores, 'own.pem')],
    [`${prefix}.trustStore.location`, join(stores, 'ca.pem')],
  ]);
  return { secureClientPort: 2281, sslQuorum: true, ...Object.fromEntries(files) };
}

const losses: Loss[] = ['frozen', 'killed', 'dark', 'cut off'];
const variants = ['three voters', 'TLS', 'an observer', 'a busy writer'] as const;
const cases = variants.flatMap((variant) => losses.map((loss) => [loss, variant] as const));

test.for(sampled(cases))('pipelined creates go on when the leader is %s, with %s', async ([loss, variant], context) => {
  const stores = variant === 'TLS' ? tempDir() : undefined;
  const cast = { hasObserver: variant === 'an observer', settings: stores ? await tlsSettings(stores) : {} };
  const programs = await programsFor(variant === 'TLS');
  const script = { loss, programs, stores, isBusy: variant === 'a busy writer' };
  const { troubles, pipelines } = await play(context, cast, 'pipelinesThroughLoss', script);

  expect([...new Set(troubles)]).toEqual([]);
  expect(pipelines).toHaveLength(Object.keys(programs).length * (cast.hasObserver ? 3 : 2));
  for (const { parent, sent, answered, stored } of pipelines) {
    // A parent has only one writer, so the server counts as the client does, unless a create is lost, repeated or overtaken.
    const names = Array.from({ length: sent }, (_, at) => `${at}-${String(at).padStart(10, '0')}`).sort();
    expect(answered.toSorted(), parent).toEqual(names);
    for (const children of stored) expect(children.toSorted(), parent).toEqual(names);
  }
});
