// A member that lost a file either still has its accepted epoch and all acknowledged transactions, or may not vote.

import { describe, expect, test } from 'vitest';
import { bootMember } from '../hosting/boot.ts';
import { writeEpochFile } from '../log/epoch-files.ts';
import { RecoveryRefused } from '../log/recovery-refused.ts';
import { MemoryFiles } from '../log/testing/memory-files.ts';
import { RestoredState } from '../state/restored-state.ts';
import { MemoryCluster, tickMs } from '../testing/memory-cluster.ts';
import { plainOptions } from '../testing/memory-replica.ts';

type Content = Map<string, Uint8Array>;
const dir = '/data';

function filesOf(content: Content) {
  const files = new MemoryFiles();
  for (const [path, bytes] of content) files.content.set(path, bytes.slice());
  return files;
}

function boot(files: MemoryFiles, digestEnabled = true) {
  const aside = { maySetAside: false, asideName: 'aside', settingAside: () => undefined };
  const options = { snapDir: dir, logDir: dir, initializeFile: `${dir}/initialize`, digestEnabled, ...aside };
  try {
    const { epochs, noVote, result, state } = bootMember(files, options, () => new RestoredState(plainOptions));
    const knows = [epochs.accepted, epochs.current, result.lastZxid, state.tree.digest.value, state.sessions.size];
    return { votes: noVote.length === 0, knows, log: result.notes.join('\n') };
  } catch (error) {
    if (!(error instanceof RecoveryRefused)) throw error;
    return { votes: false, log: `${error.facts.file} ${error.message}` };
  }
}

/** Server 1 after a SNAP and some more epochs. Most transactions only open sessions, which no digest shows. */
function history(epochs: number, data = 'right') {
  const cluster = new MemoryCluster(3);
  const node = cluster.node(1);
  for (const each of cluster.nodes.values()) each.ensemble = { commitLogCount: 1, readOnlyEnabled: true };
  cluster.start();
  cluster.elect().connect();
  const early = filesOf(node.files.content).content;
  node.stop();
  cluster.leader!.connect().create('/a', { data });
  for (let i = 0; i < 3; i++) cluster.leader!.connect();
  node.start();
  cluster.pass(5 * tickMs);
  for (let i = 0; i < epochs; i++) {
    for (const each of cluster.nodes.values()) each.restart();
    cluster.elect().connect();
  }
  node.stop();
  return { cluster, node, early };
}

describe.each([0, 1, 3])('%i epochs after a SNAP', (epochs) => {
  const { node, early } = history(epochs);
  writeEpochFile(node.files, dir, 'acceptedEpoch', 9);
  const { content } = node.files;
  const intact = boot(filesOf(content));
  const cases = [...content.keys()].flatMap((path) => [
    { path, loss: 'missing', bytes: undefined },
    { path, loss: 'empty', bytes: new Uint8Array(0) },
    ...(early.has(path) ? [{ path, loss: 'stale', bytes: early.get(path) }] : []),
  ]);

  test('an intact directory votes', () => expect(intact.votes).toBe(true));

  test.each(cases)('$path is $loss', ({ path, bytes }) => {
    const files = filesOf(content);
    if (bytes === undefined) files.content.delete(path);
    else files.content.set(path, bytes);
    const first = boot(files);
    if (first.votes) expect(first.knows).toEqual(intact.knows);
    else expect(first.log).toContain(path);
    expect(boot(files).votes, 'after another restart').toBe(first.votes);
  });
});

test.each([[['acceptedEpoch', 'acceptedEpoch.copy', 'currentEpoch.copy']], [['acceptedEpoch', 'currentEpoch']]])(
  'without %j, only a synchronization returns the vote',
  (names) => {
    const { cluster, node } = history(1);
    for (const name of names) node.files.remove(`${dir}/${name}`);
    expect(boot(node.files)).toMatchObject({ votes: false, log: expect.stringContaining('Epoch is missing') });
    expect(boot(node.files).votes).toBe(false);
    node.start();
    cluster.pass(5 * tickMs);
    expect(boot(filesOf(node.files.content)).votes).toBe(true);
  },
);

test('a history id does not outlive its history', () => {
  const { files } = history(0).node;
  for (const name of files.list(dir)) if (name !== 'historyId') files.remove(`${dir}/${name}`);
  boot(files);
  expect(files.list(dir)).toEqual([]);
});

test('a tree that does not match the digests is neither elected nor served until a leader has replaced it', () => {
  const { cluster, node } = history(1);
  for (const [path, bytes] of history(1, 'wrong').node.files.content)
    if (path.includes('snapshot.')) node.files.content.set(path, bytes);
  expect(boot(filesOf(node.files.content), false).votes).toBe(true);
  cluster.node(3).stop();
  node.start();
  cluster.pass(50 * tickMs);
  expect([cluster.leader, node.zab.isReadOnly]).toEqual([undefined, false]);
  cluster.node(3).start();
  cluster.pass(50 * tickMs);
  expect(new TextDecoder().decode(node.connect().getData('/a').result.data!)).toBe('right');
});
