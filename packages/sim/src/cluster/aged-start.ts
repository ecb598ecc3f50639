// Gives stopped servers the snapshot and log of an old installation, and makes that history known to the checkers.

import {
  SnapshotReader,
  SnapshotWriter,
  appendRecord,
  logFileHeader,
  logFileName,
  snapshotFileName,
  snapshotOf,
  treeDigestVersion,
} from '@corral/core';
import type { RestoredState, Txn } from '@corral/core';
import { JuteWriter, openAcl, perms, zxidZero } from '@corral/protocol';
import type { Acl, SessionId, Zxid } from '@corral/protocol';
import { dataDir } from '../base/addresses.ts';
import type { Ghost } from '../ghost/ghost.ts';
import { formerUser, oldPath, privatePath } from '../knobs/age.ts';
import type { Knobs } from '../knobs/knobs.ts';
import { digestOf } from '../machine/credentials.ts';
import { addWornNode } from '../machine/member-machine.ts';
import type { Cluster } from './cluster.ts';
import type { SimNode } from './node.ts';

const headerAt = (zxid: number) => ({ clientId: 0n as SessionId, cxid: 0, zxid: zxid as Zxid, time: 0 });

function createOf(path: string, acl: readonly Acl[]): Txn {
  return { kind: 'create', code: 1, path, data: null, acl, ephemeral: false, ttlMs: 0, parentCversion: -1 };
}

export function startAged({ kind, knobs, auditor }: Cluster, nodes: readonly SimNode[]): void {
  const { ghost } = auditor;
  const state = kind.emptyState(1, knobs);
  addOldNodes(ghost, state, knobs);
  // To the checkers, all that the snapshot holds is one transaction that changes nothing.
  ghost.commitGiven(headerAt(knobs.agedZxid), { kind: 'closeSession', paths: [] });
  const files = new Map([[snapshotFileName(knobs.agedZxid as Zxid), agedSnapshot(state, knobs)]]);
  if (knobs.agedTxns > 0) files.set(logFileName((knobs.agedZxid + 1) as Zxid), agedLog(ghost, state, knobs));
  ghost.loggedAlone = ghost.lastCommitted;
  for (const { sid, disk } of nodes)
    auditor.restored(sid, () => {
      for (const [name, bytes] of files) {
        disk.create(`${dataDir}/${name}`);
        disk.write(`${dataDir}/${name}`, 0, bytes);
        disk.sync(`${dataDir}/${name}`);
      }
      disk.syncDir(dataDir);
      disk.primitives = 0;
    });
}

function addOldNodes(ghost: Ghost, state: RestoredState, knobs: Knobs): void {
  const { tree } = state;
  const version = knobs.agedVersion | 0;
  const txns: Txn[] = [
    createOf(privatePath, [{ perms: perms.all, id: { scheme: 'digest', id: digestOf(formerUser) } }]),
    createOf(oldPath, openAcl),
    { kind: 'setData', code: 5, path: oldPath, data: null, version },
    { kind: 'setAcl', path: oldPath, acl: openAcl, version },
  ];
  tree.addSystemNodes();
  if (knobs.sequencesLeft > 0) addWornNode(state, knobs.sequencesLeft);
  for (const txn of txns) {
    state.apply(headerAt(zxidZero), txn);
    ghost.sizes.proposed(txn, 0);
  }
  tree.setCreates(tree.find('/'), 0, 0);
  tree.setCreates(tree.find(oldPath), knobs.agedCreates, 0);
  tree.digest.settle();
}

/** Copies the state's own snapshot, and replaces the id of the ACL of `privatePath`. */
function agedSnapshot(state: RestoredState, { agedZxid, agedAclId, agedAclCut }: Knobs): Uint8Array {
  const zxid = agedZxid as Zxid;
  const writer = new SnapshotWriter();
  const acls = state.tree.acls.entries();
  const [ownId] = acls.find(([, acl]) => acl[0].id.scheme === 'digest')!;
  writer.begin(
    [],
    acls.map(([id, acl]) => [id === ownId ? agedAclId : id, acl]),
  );
  const reader = new SnapshotReader({
    session: () => undefined,
    acl: () => undefined,
    node: (node) => {
      if (node.aclId === ownId) node.aclId = agedAclCut > 0 ? agedAclId | 0 : agedAclId;
      writer.node(node);
    },
  });
  const source = snapshotOf(state, { digestEnabled: false, serializeLastZxid: false });
  for (let chunk = source.next(); chunk !== null; chunk = source.next()) reader.push(chunk);
  writer.finish({ zxid, digest: state.tree.digest.value, lastZxid: zxid });
  const bytes = new JuteWriter(1024);
  for (let chunk = writer.drain(); chunk !== undefined; chunk = writer.drain()) bytes.raw(chunk);
  return bytes.toBytes();
}

function agedLog(ghost: Ghost, state: RestoredState, { agedZxid, agedTxns }: Knobs): Uint8Array {
  const log = new JuteWriter(1024);
  const { digest } = state.tree;
  log.raw(logFileHeader());
  for (let count = 1; count <= agedTxns; count++) {
    const [header, txn] = [headerAt(agedZxid + count), createOf(`/aged${count}`, openAcl)];
    state.apply(header, txn);
    appendRecord(log, header, txn, digest.halves);
    ghost.commitGiven(header, txn, { version: treeDigestVersion, value: digest.value });
  }
  return log.toBytes();
}
