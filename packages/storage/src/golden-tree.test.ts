// Data directories of real standalone servers, restored to the tree that Corral serves, from the clients' view.

import { cpSync, mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import * as path from 'node:path';
import { fileURLToPath } from 'node:url';
import { JuteReader, JuteWriter, formatSessionId, records } from '@corral/protocol';
import { RestoredState, recover, snapshotsIn } from '@corral/core';
import { describe, expect, test } from 'vitest';
import { suiteDir } from '../../platform/src/testing/temp-dirs.ts';
import { NodeFiles } from './node-files.ts';

const golden = fileURLToPath(new URL('../test-data/golden', import.meta.url));
const folders = readdirSync(golden).filter((name) => /^apache-.*(standalone|gz|snappy)$/.test(name));
const scratch = suiteDir();

interface Expected {
  readonly zxid: string;
  readonly nodes: readonly {
    readonly path: string;
    readonly data: string | null;
    readonly acl: readonly { perms: number; scheme: string; id: string }[];
    readonly stat: Readonly<Record<string, number>>;
  }[];
  readonly sessions: readonly { id: string; timeout: number }[];
}

const expectedOf = (directory: string): Expected =>
  JSON.parse(readFileSync(path.join(golden, directory, 'expected.json'), 'utf8')) as Expected;

/** Recovers a copy of a directory, without the snapshots that `without` names. */
function load(directory: string, without: readonly string[] = []): RestoredState {
  const dir = mkdtempSync(path.join(scratch, 'data-'));
  cpSync(path.join(golden, directory, 'version-2'), dir, { recursive: true });
  for (const name of without) rmSync(path.join(dir, name));
  const options = { tickMs: 1000, extendedTypes: true, emulate353: false, seed: 42 };
  const { target } = recover(new NodeFiles(), { snapDir: dir, logDir: dir }, () => new RestoredState(options));
  target.finish();
  return target;
}

/** Every node as a client would be shown it. */
function shown({ tree }: RestoredState): Expected['nodes'] {
  const nodes: Expected['nodes'][number][] = [];
  for (const node of tree.all()) {
    if (tree.path(node) === '/zookeeper/config') continue;
    const w = new JuteWriter();
    tree.writeStat(node, w);
    const stat = records.statRecord.read(new JuteReader(w.toBytes()));
    const data = tree.data(node);
    nodes.push({
      path: tree.path(node),
      data: data === null ? null : Buffer.from(data).toString('base64'),
      acl: tree.acl(node).map(({ perms, id }) => ({ perms, scheme: id.scheme ?? '', id: id.id ?? '' })),
      stat: Object.fromEntries(Object.entries(stat).map(([name, value]) => [name, Number(value)])),
    });
  }
  return nodes.sort(byPath);
}

const byPath = (a: { path: string }, b: { path: string }): number => (a.path < b.path ? -1 : 1);

function expectSame(state: RestoredState, expected: Expected): void {
  const wanted = expected.nodes.filter((node) => node.path !== '/zookeeper/config').sort(byPath);
  expect(shown(state)).toEqual(wanted);
  const sessions = [...state.sessions.values()].map(({ id, timeoutMs }) => ({
    id: formatSessionId(id),
    timeout: timeoutMs,
  }));
  const byId = (a: { id: string }, b: { id: string }): number => (a.id < b.id ? -1 : 1);
  expect(sessions.sort(byId)).toEqual([...expected.sessions].sort(byId));
  expect(state.digestMismatches).toBe(0);
}

describe('the data of a real server', () => {
  test('is there', () => expect(folders).toHaveLength(4));

  test.each(folders)(
    '%s becomes the tree that it served, to the last field, and every recorded digest matches',
    (directory) => {
      expectSame(load(directory), expectedOf(directory));
    },
  );

  test('becomes the same tree from each of its snapshots', () => {
    const directory = 'apache-3.8.0-standalone';
    const names = snapshotsIn(new NodeFiles().list(path.join(golden, directory, 'version-2'))).map(({ name }) => name);
    expect(names).toHaveLength(4);
    for (const [i] of names.entries()) expectSame(load(directory, names.slice(i + 1)), expectedOf(directory));
  });
});
