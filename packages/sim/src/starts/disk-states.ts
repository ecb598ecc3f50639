// The states in which a voter may find its disk. All come from one history, which the real core writes.

import { dataDir } from '../base/addresses.ts';
import { SimClient } from '../clients/clients.ts';
import { Auditor } from '../checkers/auditor.ts';
import { Cluster } from '../cluster/cluster.ts';
import type { SimNode } from '../cluster/node.ts';
import { plainKnobs } from '../knobs/knobs.ts';
import { reseededMemberKind } from '../machine/member-machine.ts';

export const diskStates = [
  'intact',
  'behind',
  'tail',
  'empty',
  'lostEpoch',
  'olderCopy',
  'damaged',
  'standalone',
] as const;
export type DiskState = (typeof diskStates)[number];

/** The files of a disk, by path. */
type Image = ReadonlyMap<string, Uint8Array>;
export type Images = Readonly<Record<DiskState, Image>>;

/** Every voter has logged the first node, all but those `behind` the second, and only a `standalone` one the third. */
export const written = { early: '/early', late: '/late', alone: '/alone' } as const;

const waitMsMax = 30_000;
const ignore = (): void => undefined;

/** The rules of Zab assume that a quorum keeps its disks. Only rule 42, no halt without a fault, holds without that. */
class HaltAuditor extends Auditor {
  override started = ignore;
  override stopped = ignore;
  override stepped = ignore;
  override appending = ignore;
  override truncatedTo = ignore;
}

export function uncheckedCluster(seed: number, note?: (line: string) => void, knobs = plainKnobs): Cluster {
  const auditor = new HaltAuditor();
  const cluster = new Cluster({ kind: reseededMemberKind, seed, knobs, auditor, ...(note && { note }) });
  cluster.network.watcher = undefined;
  for (const { disk } of cluster.nodes.values()) disk.watcher = undefined;
  return cluster;
}

export function install({ disk }: SimNode, image: Image): void {
  disk.wipe();
  for (const [path, bytes] of image) {
    disk.create(path);
    disk.write(path, 0, bytes);
    disk.sync(path);
  }
  disk.syncDir(dataDir);
  disk.primitives = 0;
}

const imageOf = ({ disk }: SimNode): Image =>
  new Map([...disk.names].map(([path, file]) => [path, file.read(0, file.size)]));

/** Creates a node through `node`, and returns that server's files. `before` runs once the client is connected. */
function write(cluster: Cluster, node: SimNode, path: string, before: () => void = ignore): Image {
  const client = new SimClient(cluster, cluster.queue.now + 1, [node.sid], waitMsMax);
  client.start();
  if (!cluster.runUntil(() => client.isConnected, waitMsMax)) throw new Error(`no server accepts the write of ${path}`);
  before();
  client.submit({ kind: 'create', path, value: path });
  cluster.run(100);
  client.stop();
  return imageOf(node);
}

export function makeImages(seed: number): Images {
  const cluster = uncheckedCluster(seed);
  const restart = (): SimNode => {
    for (const node of cluster.members) node.kill();
    cluster.startAll();
    cluster.runUntil(() => cluster.isConverged, waitMsMax);
    return cluster.leaders[0];
  };
  const older = write(cluster, restart(), written.early);
  const leader = restart();
  const sameEpoch = write(cluster, leader, '/between');
  const intact = write(cluster, leader, written.late);
  const tail = write(cluster, leader, '/unacknowledged', () => cluster.network.isolate(leader.sid, 'later'));
  leader.kill();
  install(leader, intact);
  leader.isStandalone = true;
  leader.start();
  const isHistory = ([path]: [string, Uint8Array]): boolean => /\/(log|snapshot)\./.test(path);
  const [log, bytes] = [...intact].findLast(([path]) => path.includes('/log.'))!;
  return {
    intact,
    behind: seed % 2 === 0 ? older : sameEpoch,
    tail,
    empty: new Map(),
    lostEpoch: new Map([...intact].filter(([path]) => !path.endsWith('/currentEpoch'))),
    olderCopy: new Map([...[...intact].filter((file) => !isHistory(file)), ...[...older].filter(isHistory)]),
    // The offset is inside the first record.
    damaged: new Map(intact).set(log, bytes.with(40, ~bytes[40])),
    standalone: write(cluster, leader, written.alone),
  };
}
