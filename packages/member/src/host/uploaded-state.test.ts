import { Readable } from 'node:stream';
import { RestoredState, snapshotOf } from '@corral/core';
import { SharedMemory } from '@corral/history';
import { ProtocolError, openAcl } from '@corral/protocol';
import type { Acl, SessionId, Zxid } from '@corral/protocol';
import { expect, it } from 'vitest';
import { MemoryReplica, plainOptions as options } from '../../../core/src/testing/memory-replica.ts';
import { NoRoomForSnapshot, readState } from './uploaded-state.ts';

const mebibyte = 1 << 20;
/** Two trees may take 40 MiB, and their ACLs 30. */
const memory = { container: 160 * mebibyte, heap: 80.5 * mebibyte };
const roomy = { ...memory, container: 512 * mebibyte };
const value = new Uint8Array(mebibyte);
const empty = RestoredState.fresh(options);

function stateOf(nodes: number, data: Uint8Array, aclOf: (at: number) => readonly Acl[] = () => openAcl) {
  const state = RestoredState.fresh(options);
  for (let at = 1; at <= nodes; at++) {
    const fields = { path: `/${at}`, data, acl: aclOf(at), ephemeral: false, parentCversion: -1, ttlMs: 0 };
    state.apply(
      { clientId: 1n as SessionId, cxid: 0, zxid: at as Zxid, time: 0 },
      { kind: 'create', code: 1, ...fields },
    );
  }
  return state;
}

/** Each node's ACL counts 1 MiB. */
const withAcls = (nodes: number, filler: string): RestoredState =>
  stateOf(nodes, new Uint8Array(0), (at) => [
    { perms: 1, id: { scheme: 'ip', id: `${at}`.padEnd(mebibyte / 2, filler) } },
  ]);

function* chunksOf(state: RestoredState): Generator<Uint8Array> {
  const source = snapshotOf(state, options);
  const chunks: Uint8Array[] = [];
  for (let chunk = source.next(); chunk !== null; chunk = source.next()) chunks.push(chunk);
  for (const chunk of chunks)
    for (let at = 0; at < chunk.length; at += 1 << 16) yield chunk.subarray(at, at + (1 << 16));
}

function restore(upload: Readable, serving: RestoredState, available = memory, shared = new SharedMemory()) {
  const { replica } = new MemoryReplica({}, serving);
  return shared.restore((claim) => readState(upload, { live: () => replica.inspect(), options, claim }, available));
}

const uploadOf = (state: RestoredState): Readable => Readable.from(chunksOf(state));

it('a snapshot that fits an empty server is refused beside a large tree, after the whole upload', async () => {
  const large = stateOf(22, value);
  expect((await restore(uploadOf(large), empty)).tree.digest.value).toBe(large.tree.digest.value);
  const upload = uploadOf(large);
  await expect(restore(upload, large)).rejects.toThrow(
    /more memory than the .* MB that are left.*empty data directory/,
  );
  expect(upload.readableEnded).toBe(true);
  expect(large.tree.data(large.tree.find('/22'))).toHaveLength(mebibyte);
});

it('ACLs count toward the heap, unless the serving tree has the same', async () => {
  const serving = withAcls(20, 'a');
  const { tree } = await restore(uploadOf(serving), serving, roomy);
  expect(tree.acl(tree.find('/20'))).toBe(serving.tree.acl(serving.tree.find('/20')));
  await expect(restore(uploadOf(withAcls(20, 'b')), serving, roomy)).rejects.toThrow('more heap for its ACLs');
});

it('sessions count toward the heap', async () => {
  const state = RestoredState.fresh(options);
  for (let id = 1n; id < 100_000n; id++) state.session(id as SessionId, 1000);
  await expect(restore(uploadOf(state), empty, roomy)).rejects.toThrow(NoRoomForSnapshot);
});

it('a damaged length does not fill the memory', async () => {
  const bytes = Buffer.concat([...chunksOf(stateOf(1, value))]);
  const lengthAt = bytes.indexOf('\0\0\0\x02/1') + 6;
  bytes.writeInt32BE(200 * mebibyte, lengthAt);
  const upload = Readable.from([bytes, ...Array.from({ length: 100 }, () => value)]);
  await expect(restore(upload, empty)).rejects.toThrow(NoRoomForSnapshot);
});

it('a corrupt upload is refused at once', async () => {
  const upload = Readable.from([value, value]);
  await expect(restore(upload, empty)).rejects.toThrow(ProtocolError);
  expect([upload.readableEnded, upload.destroyed]).toEqual([false, true]);
});

it('of eight restores that fit only alone, one succeeds and the others learn why not', async () => {
  const [chunks, shared] = [[...chunksOf(stateOf(22, value))], new SharedMemory()];
  const results = await Promise.allSettled(
    Array.from({ length: 8 }, () => restore(Readable.from(chunks), empty, memory, shared)),
  );
  const reasons = results.flatMap((result) => (result.status === 'rejected' ? [String(result.reason)] : []));
  expect(reasons).toEqual(Array.from({ length: 7 }, () => expect.stringContaining('other restores, history')));
});

it('an upload must fit beside the tree that another restore has installed meanwhile', async () => {
  const large = stateOf(22, value);
  let serving = new MemoryReplica({}, empty);
  const live = () => serving.replica.inspect();
  const loading = new SharedMemory().restore((claim) => readState(uploadOf(large), { live, options, claim }, memory));
  serving = new MemoryReplica({}, large);
  await expect(loading).rejects.toThrow(NoRoomForSnapshot);
});
