import { JuteWriter, errorCodes, opcodes, writeExpectedCzxid } from '@corral/protocol';
import { describe, expect, test } from 'vitest';
import { MemoryPipelines } from '../../testing/memory-pipelines.ts';
import { encodeRequest, open } from '../../testing/test-client.ts';

const path = '/n';

function expecting(record: Uint8Array, czxid: number): Uint8Array {
  const to = new JuteWriter();
  to.raw(record);
  writeExpectedCzxid(to, czxid);
  return to.toBytes();
}

describe.each(['setData', 'setACL', 'delete'] as const)('%s with an expected czxid', (op) => {
  const record = encodeRequest(op, { path, data: null, acl: open, version: 0 });

  test.each([
    ['leader', 'committed'],
    ['leader', 'in flight'],
    ['follower', 'committed'],
    ['follower', 'in flight'],
  ])('at the %s notices a replacement that is %s', (where, state) => {
    const world = new MemoryPipelines();
    const other = world.leader.connect();
    const client = (where === 'leader' ? world.leader : world.learners[0]).connect();
    const { zxid } = other.create(path);
    world.isHeld = state === 'in flight';
    other.submit('delete', { path, version: -1 });
    other.submit('create', { path, data: null, acl: open, flags: 0 });
    world.settle();
    for (const czxid of [zxid, zxid + 2]) client.submitRaw(opcodes[op], expecting(record, czxid));
    world.settle();
    world.isHeld = false;
    world.settle();
    expect(client.take()).toMatchObject([{ err: errorCodes.BadVersion }, { err: errorCodes.Ok }]);
  });

  test('ignores other bytes after the record, as ZooKeeper does', () => {
    const client = new MemoryPipelines().leader.connect();
    client.create(path);
    expect(client.callRaw(opcodes[op], Uint8Array.of(...record, ...new Uint8Array(12))).err).toBe(errorCodes.Ok);
  });
});
