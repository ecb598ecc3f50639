import { encodeText, epochMax } from '@corral/protocol';
import { expect, test } from 'vitest';
import { started } from '../../testing/started-cluster.ts';

test('after the last epoch no server leads, and the log names the remedy', () => {
  const { cluster, leader, others } = started();
  leader.connect().create('/a');
  for (const node of cluster.nodes.values()) {
    node.stop();
    for (const name of ['acceptedEpoch', 'acceptedEpoch.copy'])
      node.files.writeDurably(`/data/${name}`, encodeText(`${node === leader ? epochMax : epochMax - 1}`));
  }
  cluster.start(leader.sid, others[0].sid);
  cluster.pass(3000);
  expect(cluster.leader).toBeUndefined();
  expect(leader.zab.local.epochs.accepted).toBe(epochMax);
  expect(leader.notes).toContainEqual(
    expect.objectContaining({
      level: 'error',
      message: expect.stringMatching(/^no epoch is left: lower acceptedEpoch/),
    }),
  );
});
