// Locks, elections, read/write locks and semaphores, contended by processes of all languages at the same time.

import { expect, test } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { Ledger } from './ledger.ts';
import { waitForContenders, languages } from './partners.ts';
import type { Language, Mixed } from './partners.ts';

const rounds = 10;

interface Line {
  readonly path: string;
  /** Recipes of each language. */
  readonly contenders: Readonly<Partial<Record<Language, readonly string[]>>>;
}

/** Each contender runs twice. Curator's LeaderSelector is a lock with a callback. */
const lines: Readonly<Record<string, Line>> = {
  'a lock with the names of Curator': {
    path: '/mixed/lock',
    contenders: { curator: ['lock', 'selector'], kazoo: ['curator lock'], corral: ['lock'] },
  },
  'a lock with the names of kazoo': {
    path: '/mixed/kazoo-lock',
    contenders: { kazoo: ['lock'], corral: ['kazoo lock'] },
  },
  'an election with the names of Curator': {
    path: '/mixed/election',
    contenders: { curator: ['election'], kazoo: ['curator election'], corral: ['election'] },
  },
  'an election with the names of kazoo': {
    path: '/mixed/kazoo-election',
    contenders: { kazoo: ['election'], corral: ['kazoo election'] },
  },
  'a read/write lock with the names of Curator': {
    path: '/mixed/rw',
    contenders: { curator: ['reader', 'writer'], corral: ['reader', 'writer'] },
  },
  'a read/write lock with the names of kazoo': {
    path: '/mixed/kazoo-rw',
    contenders: { kazoo: ['reader', 'writer'], corral: ['kazoo reader', 'kazoo writer'] },
  },
  'a semaphore of Curator': { path: '/mixed/semaphore', contenders: { curator: ['semaphore'], corral: ['semaphore'] } },
};

export function exclusion(): void {
  for (const [name, { path, contenders }] of Object.entries(lines)) {
    const all = languages.flatMap((who) =>
      (contenders[who] ?? []).flatMap((recipe) => [0, 1].map(() => ({ who, recipe }))),
    );
    const isShared = all.some(({ recipe }) => /reader|semaphore/.test(recipe));
    test<Mixed>(`${name} keeps ${Object.keys(contenders).join(', ')} apart`, async (context) => {
      const ledger = Ledger.create(tempDir());
      const gate = isShared ? undefined : contenders.corral?.[0];
      await contend({ path, all, ledger, gate }, context);
      const writers = all.filter(({ recipe }) => !/reader|semaphore/.test(recipe));
      expect(ledger.number).toEqual(writers.length * rounds);
      expect(ledger.entries.length).toEqual(all.length * rounds);
      if (!isShared) inOrder(ledger, contenders);
    });
  }
}

interface Contest {
  readonly path: string;
  readonly all: readonly { readonly who: Language; readonly recipe: string }[];
  readonly ledger: Ledger;
  /** The recipe that blocks all contenders until they are queued. */
  readonly gate: string | undefined;
}

/** Runs all contenders concurrently. An initial holder blocks them until all are queued. */
async function contend({ path, all, ledger, gate }: Contest, { partners, zk }: Mixed): Promise<void> {
  if (gate) await partners.corral.do('take', { recipe: gate, path });
  const task = ({ who, recipe }: Contest['all'][number]) =>
    partners[who].do('contend', { recipe, path, rounds, ledger: ledger.dir });
  const settled = Promise.allSettled(all.map(task));
  try {
    if (gate) await waitForContenders(zk, path, 1 + all.length);
  } finally {
    if (gate) await partners.corral.do('give', { path });
    await settled;
  }
  const failed = (await settled).find((each) => each.status === 'rejected');
  if (failed) throw failed.reason;
}

/** Checks that holders acquired in the order of their czxids, and that the languages interleaved. */
function inOrder({ entries }: Ledger, contenders: Line['contenders']): void {
  const known = entries.filter(({ czxid }) => czxid > 0n);
  expect(known.length > 0, 'no holder reported its czxid').toBe(true);
  known.forEach(({ who, czxid }, at) => {
    if (at > 0)
      expect(czxid > known[at - 1].czxid, `${who} was let in after ${known[at - 1].who}, who came later`).toBe(true);
  });
  // All were queued at the start, so no language can finish before every other has acquired once.
  const firsts = Object.keys(contenders).map((who) => entries.findIndex((entry) => entry.who === who));
  const lasts = Object.keys(contenders).map((who) => entries.findLastIndex((entry) => entry.who === who));
  expect(Math.max(...firsts) < Math.min(...lasts), 'one language was done before another one was let in').toBe(true);
}
