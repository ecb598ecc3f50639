// An operator's actions on the files of a stopped in-memory ensemble.

import { recover } from '../log/recovery.ts';
import { RestoredState } from '../state/restored-state.ts';
import { MemoryCluster, tickMs } from './memory-cluster.ts';
import type { ClusterNode } from './memory-cluster.ts';
import { plainOptions } from './memory-replica.ts';

type Copy = readonly (readonly [path: string, bytes: Uint8Array])[];

const dataFiles = /^\/data\/(snapshot|log)\./;

export function stoppedCluster(voters: number, observers = 0): MemoryCluster {
  const cluster = new MemoryCluster(voters, observers);
  for (const node of cluster.nodes.values()) node.maySetAside = voters > 2;
  return cluster;
}

export function stopAll(cluster: MemoryCluster): void {
  for (const node of cluster.nodes.values()) node.stop();
}

export function create(cluster: MemoryCluster, ...paths: string[]): void {
  const client = cluster.elect().connect();
  for (const path of paths) client.create(path);
  cluster.pass(tickMs);
}

export const copyFiles = (node: ClusterNode, pattern = dataFiles): Copy =>
  [...node.files.content].filter(([path]) => pattern.test(path)).map(([path, bytes]) => [path, bytes.slice()]);

export function replaceFiles(node: ClusterNode, copy: Copy, pattern = dataFiles): void {
  for (const [path] of copyFiles(node, pattern)) node.files.remove(path);
  for (const [path, bytes] of copy) node.files.writeDurably(path, bytes);
}

export const asideDirs = (node: ClusterNode): string[] => [
  ...new Set([...node.files.content.keys()].flatMap((path) => /^\/data\/[^/]+(?=\/)/.exec(path) ?? [])),
];

/** True if a server that starts on `dir` has this node. */
export function holds(node: ClusterNode, dir: string, path: string): boolean {
  const options = { snapDir: dir, logDir: dir, readOnly: true };
  return recover(node.files, options, () => new RestoredState(plainOptions)).target.tree.find(path) >= 0;
}
