// Crashed holders. One process of each language holds a lock, leads and is registered, and is then killed. The waiters
// of the other languages must acquire in order, and see the instance disappear.

import { expect, onTestFinished, test } from 'vitest';
import { step } from '../../harness/fixtures.ts';
import { directions, sees, services } from './discovery.ts';
import { waitForContenders, killPartners, languages, startPartners } from './partners.ts';
import type { Language, Mixed, Partner, Partners } from './partners.ts';

const victimTimeoutMs = 10_000;

type Kind = 'lock' | 'election';

/** Curator's node names, which all three libraries support. */
const recipes: Readonly<Record<Kind, Readonly<Record<Language, string>>>> = {
  lock: { curator: 'lock', kazoo: 'curator lock', corral: 'lock' },
  election: { curator: 'election', kazoo: 'curator election', corral: 'election' },
};

export function loss(): void {
  test<Mixed>('locks, leadership and instances are released after kill -9', async ({ partners, hosts, zk }) => {
    const victims = await startPartners(hosts, victimTimeoutMs);
    onTestFinished(() => killPartners(victims));
    const killed = languages.flatMap((who) =>
      (['lock', 'election'] as const).map((kind) => ({ who, kind, path: `/mixed/loss/${kind}-${who}` })),
    );
    const lines = await Promise.all(killed.map((each) => enqueue(each, { victims, partners, zk })));
    for (const { name, waiting } of lines) for (const { isIn } of waiting) expect(isIn, `${name} is alive`).toBe(false);
    await Promise.all(directions.map(({ from, to }) => register(victims[from], partners[to])));
    await killPartners(victims);
    for (const line of lines) await step(`${line.name} is killed`, () => succession(line, partners));
    for (const { from, to } of directions) await sees(partners[to], `lost-${from}`, {}, 'no instance');
  });
}

async function register(victim: Partner, other: Partner): Promise<void> {
  const service = `lost-${victim.language}`;
  await victim.do('register', { path: services, service, name: 'one', port: 1, payload: null });
  await sees(other, service, ['127.0.0.1:1', null, true, true], 'the instance', ({ one }) => one);
}

interface Taken {
  /** The czxid of the holder's node; 0 if unknown. */
  readonly czxid: number;
}

interface Contender {
  readonly who: Language;
  readonly taken: Promise<Taken>;
  isIn: boolean;
}

interface Line {
  readonly name: string;
  readonly path: string;
  readonly held: Taken;
  readonly waiting: readonly Contender[];
}

/** The victim holds, the others wait behind it, in a known order. */
async function enqueue(
  { who, kind, path }: { who: Language; kind: Kind; path: string },
  { victims, partners, zk }: Pick<Mixed, 'partners' | 'zk'> & { victims: Partners },
): Promise<Line> {
  const recipe = recipes[kind];
  const held = await victims[who].do<Taken>('take', { recipe: recipe[who], path });
  const waiting: Contender[] = [];
  for (const other of languages.filter((each) => each !== who)) {
    const taken = partners[other].do<Taken>('take', { recipe: recipe[other], path });
    const one: Contender = { who: other, taken, isIn: false };
    taken.then(() => (one.isIn = true)).catch(() => {});
    waiting.push(one);
    await waitForContenders(zk, path, 1 + waiting.length);
  }
  const name = `${kind === 'lock' ? 'a holder' : 'a leader'} of ${who}`;
  return { name, path, held, waiting };
}

async function succession({ path, held, waiting: [first, second] }: Line, partners: Partners): Promise<void> {
  const next = await first.taken;
  expect(next.czxid > held.czxid || next.czxid === 0, `${first.who} came after the one who was killed`).toBe(true);
  expect(!second.isIn, `${second.who} was let in beside ${first.who}`).toBe(true);
  await partners[first.who].do('give', { path });
  const last = await second.taken;
  expect([next.czxid, last.czxid].toSorted((a, b) => a - b)[0]).toEqual(next.czxid);
  await partners[second.who].do('give', { path });
}
