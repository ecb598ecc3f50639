// Random histories in which sessions delete so often that their runs are merged.

import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import type { Archive } from '../archive.ts';
import { Directory } from '../testing/directory.ts';
import { rangeText } from './ranges.ts';
import { recoveryOf } from './recovery.ts';
import type { Recovery } from './recovery.ts';
import { roomMin } from './timeline.ts';
import { isFull } from '../../../../tests/harness/tier.ts';

/** Draws numbers below a limit. The record of the defaults depends on this sequence. */
function drawing(seed: number): (limit: number) => number {
  let count = 0;
  return (limit) => createHash('md5').update(`${seed} ${count++}`).digest().readUInt32BE() % limit;
}

function directoryOf(...paths: readonly string[]): Directory {
  const directory = new Directory();
  // In the future, the last transaction counts as the present.
  directory.time = Date.now() + 86_400_000;
  for (const path of paths) directory.write(path);
  return directory;
}

/** Creates the nodes, and lets the session delete them at once, in reverse. */
function pass(directory: Directory, session: bigint, paths: readonly string[]): void {
  for (const path of paths) directory.write(path, false, 99n);
  for (const path of paths.toReversed()) directory.write(path, true, session);
}

type Shape = 'leaves' | 'items' | 'subtree';
const shapes: readonly Shape[] = ['leaves', 'items', 'subtree'];

function pathsOf(shape: Shape, id: number, size: number): string[] {
  const numbers = Array.from({ length: size }, (_, at) => 100 * id + at);
  if (shape === 'leaves') return numbers.map((number) => `/a/leaves/n${number}`);
  if (shape === 'items') return numbers.toReversed().map((number) => `/a/items/n${String(number).padStart(10, '0')}`);
  return numbers.map((number, at) => (at === 0 ? `/a/tree${id}` : `/a/tree${id}/n${number}`));
}

async function historyOf(seed: number): Promise<{ archive: Archive; middle: number; recreated: string[] }> {
  const draw = drawing(seed);
  const directory = directoryOf('/a', '/a/leaves', '/a/items');
  const habits = Array.from({ length: 1 + draw(2) }, () => shapes[draw(3)]);
  const recreated: string[] = [];
  let middle = 0;
  for (let id = 12 + draw(30); id > 0; id--) {
    const at = draw(habits.length);
    const paths = pathsOf(draw(12) === 0 ? shapes[draw(3)] : habits[at], id, 1 + draw(draw(8) === 0 ? 15 : 3));
    pass(directory, BigInt(1 + at), paths);
    if (id === 8) middle = directory.states.at(-1)!.zxid;
    if (draw(10) === 0) {
      directory.write(paths[0], false, 99n);
      recreated.push(paths[0]);
    }
    directory.time += draw(40) === 0 ? 4_000_000 : [0, 1500, 5000, 60_000][draw(4)];
  }
  const session = BigInt(1 + draw(3));
  const ending = draw(3);
  if (ending === 1) pass(directory, session, pathsOf('subtree', 0, 5));
  if (ending === 2) {
    const { values } = directory.states.at(-1)!;
    const left = Object.keys(values).filter((path) => values[path] !== undefined);
    for (const path of left.sort().reverse()) directory.write(path, true, session);
  }
  return { archive: await directory.open(), middle, recreated };
}

const seeds = Array.from({ length: 100 }, (_, seed) => seed);

const decisionOf = ({ deletion, deleters, targets, unclear, needsChoice, leftOut, missing }: Recovery) => ({
  deletion,
  reverted: deleters.map(rangeText),
  paths: [...targets.keys()],
  unclear,
  needsChoice,
  inDoubt: leftOut.filter(({ doubt }) => doubt !== undefined).map(rangeText),
  missing,
});

it('the defaults and doubts of seeded histories change only on purpose', async () => {
  const digest = createHash('sha256');
  const outcomes: Record<string, number> = {};
  for (const seed of seeds) {
    const { archive, middle } = await historyOf(seed);
    for (const deletion of [undefined, middle]) {
      const decision = decisionOf(await recoveryOf(archive, { path: '/a', deletion }));
      digest.update(JSON.stringify(decision));
      const outcome = decision.unclear ?? (decision.inDoubt.length > 0 ? 'doubts' : 'clear');
      if (deletion === undefined) outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
    }
  }
  // Another default makes `restore -y` write other nodes, so a new record needs a change note.
  expect([outcomes, digest.digest('hex')]).toEqual([
    {
      clear: 22,
      doubts: 17,
      'several sessions removed subtrees': 23,
      'the last subtree may have been consumed by the application': 27,
      'the latest deletes removed no subtree': 11,
    },
    '28476d1ecc7cfada68c742eb405c9419b1f41e602396dc2db92dedfe80b596f0',
  ]);
});

it('each missing node is in one entry, and the range of an entry reverts just its nodes', async () => {
  for (const seed of seeds.slice(0, isFull ? 100 : 8)) {
    const { archive, recreated } = await historyOf(seed);
    const { leftOut } = await recoveryOf(archive, { path: '/a', noDefault: true });
    const all = leftOut.flatMap(({ paths }) => paths);
    expect(new Set(all).size).toBe(all.length);
    for (const entry of leftOut) {
      expect(entry.paths).toHaveLength(entry.nodes);
      const { targets } = await recoveryOf(archive, { path: '/a', noDefault: true, include: [rangeText(entry)] });
      // A plan also has the parents of its nodes, and a recreated node may have been deleted in two entries.
      const returning = all.filter((path) => targets.has(path) && /\/n\d+$/.test(path) && !recreated.includes(path));
      expect(entry.paths, `seed ${seed}`).toEqual(expect.arrayContaining(returning));
      expect(entry.paths.filter((path) => !targets.has(path))).toEqual([]);
    }
  }
});

it('the largest delete has its own entry in the shortest timeline, however much its session deletes', async () => {
  for (const seed of seeds.slice(0, isFull ? 100 : 20)) {
    const draw = drawing(seed);
    const directory = directoryOf('/a', '/a/leaves', '/a/items');
    const shape = shapes[draw(3)];
    const passes = 12 + draw(60);
    const accident = draw(passes);
    for (let id = 0; id < passes; id++) {
      pass(directory, 1n, pathsOf(shape, id, id === accident ? 12 : 1 + draw(4)));
      if (draw(3) === 0) pass(directory, BigInt(100 + id), [`/a/other${id}`]);
      directory.time += 5000;
    }
    const { leftOut } = await recoveryOf(await directory.open(), { path: '/a', noDefault: true });
    const shown = leftOut.filter(({ rank, merged }) => rank < roomMin && !merged).map(({ paths }) => paths);
    // The top of a subtree may begin the next run.
    expect(shown, `seed ${seed}`).toContainEqual(expect.arrayContaining(pathsOf(shape, accident, 12).slice(1)));
  }
});

it('a slow delete that is all in one merged entry is in the shortest timeline', async () => {
  const directory = directoryOf('/a', '/a/leaves');
  for (let id = 0; id < 60; id++) {
    pass(directory, 1n, pathsOf('leaves', id, 1));
    directory.time += 5000;
  }
  const { leftOut } = await recoveryOf(await directory.open(), { path: '/a' });
  expect(leftOut.filter(({ rank }) => rank < roomMin).map(({ nodes }) => nodes)).toContain(51);
});

it('a merged run in doubt is one question, and ranks by its largest delete', async () => {
  const directory = directoryOf('/a', '/a/leaves', '/a/items');
  for (let id = 0; id < 40; id++) {
    pass(directory, 1n, pathsOf('leaves', id, id === 3 ? 12 : 1));
    pass(directory, 2n, pathsOf('items', id, 3));
    directory.time += 5000;
  }
  const deletion = directory.states.at(-7)!.zxid;
  const { leftOut } = await recoveryOf(await directory.open(), { path: '/a', deletion });
  const merged = leftOut.filter((entry) => entry.merged && entry.doubt !== undefined);
  expect(merged).toMatchObject([{ nodes: 42, rank: 1 }]);
});
