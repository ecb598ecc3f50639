// The end of a random run: everything is healed, and the ensemble has to come together. Then all that its clients were told
// and all that its disks hold is compared.

import { PlainFiles, recover } from '@corral/core';
import { checkHistories, checkMultis } from '../clients/history-check.ts';
import { checkConfigs } from '../checkers/configs.ts';
import { checkEphemerals, checkIdle } from '../checkers/sessions.ts';
import { checkRestart } from '../checkers/state.ts';
import { twin } from '../clients/clients.ts';
import type { SimClient } from '../clients/clients.ts';
import { heldConfigs } from '../cluster/cluster.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Crowd } from './workload.ts';
import type { SimNode } from '../cluster/node.ts';
import { historyDirs } from '../base/addresses.ts';

/** Simulated time a healed ensemble gets to come together. */
const convergenceMs = 60_000;
const epochStep = 64;
const readerId = 99;
/** Simulated time for one read on the slowest network. */
const readMs = 1000;

/** Everything works again: does the ensemble? */
export function comeTogether(cluster: Cluster, crowd: Crowd): void {
  const { queue, network, nodes } = cluster;
  cluster.note('everything is healed');
  for (const client of crowd.everyClient) client.servers = [...nodes.keys()];
  const deadline = queue.now + convergenceMs + catchUpMs(cluster);
  cluster.heal();
  // An operator who reads that a member has another history replaces its data.
  for (const node of nodes.values()) {
    if (cluster.auditor.ghost.server(node.sid).isForeign !== true) continue;
    cluster.startAll();
    cluster.run(cluster.knobs.initLimitMs);
    node.wipe();
  }
  for (const node of nodes.values()) node.process?.releaseDisk();
  while (queue.now < deadline && cluster.violation === undefined) {
    // The slowest disks need longer than the shortest syncLimit for a new log file, and no leader can last on those.
    if (deadline - queue.now < convergenceMs / 2) cluster.scheduler.endStalls?.();
    network.release();
    network.heal();
    cluster.startAll();
    cluster.run(200);
    const isComplete = cluster.members.every(({ state }) => state === 'up');
    if (crowd.isIdle && cluster.isConverged && isComplete) return;
  }
  if (cluster.violation === undefined) cluster.auditor.ghost.fail(43, 'liveness', describe(cluster, crowd));
}

/** A voter that has promised an epoch far ahead of another's is let in by steps, with long pauses (epoch-claims.ts). */
function catchUpMs({ auditor, knobs }: Cluster): number {
  const promised = [...auditor.ghost.servers.values()].map(({ history }) => history.acceptedEpoch);
  return Math.max(...promised) - Math.min(...promised) >= epochStep ? 500 * knobs.initLimitMs : 0;
}

function describe(cluster: Cluster, crowd: Crowd): string {
  const servers = [...cluster.nodes.values()].map((node) => {
    const machine = node.process?.machine;
    if (machine === undefined) return `${node.name} ${node.state} (${node.ending?.reason ?? 'never started'})`;
    const serving = machine.isServing ? 'serving' : 'not serving';
    return `${node.name} ${machine.role} epoch ${machine.epoch} at ${machine.applied} ${serving}`;
  });
  const clients = crowd.everyClient.map((client) => `client ${client.id} ${client.isIdle ? 'idle' : 'waits'}`);
  return `${convergenceMs} ms after everything was healed: ${[...servers, ...clients].join('; ')}`;
}

/** `isLeft`: in the end all clients go without a word, and their sessions have to end. */
export function finalChecks(cluster: Cluster, crowd: Crowd, isLeft: boolean): void {
  const { auditor, nodes, members } = cluster;
  const { ghost } = auditor;
  const histories = crowd.everyClient.map(({ history }) => history);
  const expected = checkHistories(ghost, histories);
  if (ghost.violation !== undefined) return;
  readBack(cluster, crowd, expected);
  crowd.visits.finish(convergenceMs);
  crowd.visits.stop();
  if (cluster.violation !== undefined) return;
  cluster.runUntil(() => auditor.wire.unacknowledged() === undefined, convergenceMs);
  const owed = auditor.wire.unacknowledged();
  if (owed !== undefined) ghost.fail(46, 'acknowledgements', owed);
  if (isLeft) expectIdleSessionsToEnd(cluster, crowd);
  for (const node of nodes.values()) scanDisk(cluster, node);
  cluster.runUntil(() => members.every(({ process }) => process?.isDiskIdle === true), convergenceMs);
  if (cluster.violation === undefined) checkConfigs(ghost, heldConfigs(cluster));
}

function readBack(
  cluster: Cluster,
  crowd: Crowd,
  expected: readonly { readonly path: string; readonly value: string | null }[],
): void {
  const { ghost } = cluster.auditor;
  const multis = crowd.everyClient.flatMap(({ history }) => history.filter(({ op }) => op.kind === 'multi'));
  const reader = crowd.addClient(readerId);
  // A global session begins with a transaction, which brings its server up to date. A local one does not.
  if (cluster.knobs.localSessions > 0) reader.insistOn(ghost.lastDecided);
  const all = [...expected.map(({ path }) => path), ...multis.flatMap(({ op }) => [op.path, op.path + twin])];
  // A leader that makes room for a new epoch may come between.
  for (let attempt = 0; attempt < 5; attempt++) {
    for (const path of all) if (valueIn(reader, path) === 'unreadable') reader.submit({ kind: 'get', path });
    // A long run leaves thousands of nodes, which are read one by one.
    cluster.runUntil(() => reader.isIdle, convergenceMs + readMs * all.length);
    // An ensemble may have come together on disks that are too slow for any leader to last.
    if (!reader.isIdle || all.some((path) => valueIn(reader, path) === 'unreadable')) cluster.scheduler.endStalls?.();
  }
  for (const { path, value } of expected) {
    const found = valueIn(reader, path);
    if (found !== value) ghost.fail(16, 'committed durability', `${path} should be ${value}, it is ${found}`);
  }
  checkMultis(ghost, multis, (path) => valueIn(reader, path));
}

/** The value that a client has read last; null: there was no such node. */
function valueIn(reader: SimClient, path: string): string | null {
  const read = reader.history.findLast((done) => done.op.path === path && done.outcome !== 'unknown');
  if (read === undefined) return 'unreadable';
  return read.outcome === 'ok' ? (read.value ?? null) : null;
}

/** Every client leaves without a word. A leader that begins meanwhile gives every session its full time again. */
function expectIdleSessionsToEnd(cluster: Cluster, crowd: Crowd): void {
  const { ghost } = cluster.auditor;
  crowd.stop();
  // The end has to be decided as well, on disks and links that may still be slow.
  const idleMs = 2 * crowd.sessionMs + convergenceMs;
  const left = (): SimNode | undefined =>
    cluster.members.find(({ process }) => process?.machine === undefined || process.machine.sessions.length > 0);
  for (let leaders = -1; leaders !== ghost.established.size && left() !== undefined;) {
    leaders = ghost.established.size;
    cluster.runUntil(() => left() === undefined, idleMs);
  }
  const late = left();
  if (late === undefined) ghost.mark('idle sessions end');
  else checkIdle(ghost, late.sid, late.process?.machine?.sessions ?? [], idleMs);
}

/** A restart would find the state that the server has in memory (20, 21). */
function scanDisk({ kind, knobs, auditor, violation }: Cluster, node: SimNode): void {
  const machine = node.process?.machine;
  if (machine === undefined || violation !== undefined) return;
  const files = new PlainFiles(node.disk);
  const options = { ...historyDirs, readOnly: true };
  const { target, lastZxid } = recover(files, options, () => kind.emptyState(node.sid, knobs));
  checkEphemerals(auditor.ghost, node.sid, target);
  // Of transactions behind which the tree was another than their leader had said.
  const { digestMismatches } = target;
  if (digestMismatches > 0)
    auditor.ghost.fail(20, 'recovery', `server ${node.sid}: ${digestMismatches} recorded digests are not the tree's`);
  target.finish();
  checkRestart(auditor.ghost, node.sid, lastZxid, target.tree.digest.value);
}
