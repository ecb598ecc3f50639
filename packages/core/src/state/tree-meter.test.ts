import { openAcl, zxidZero } from '@corral/protocol';
import type { SessionId } from '@corral/protocol';
import { expect, test } from 'vitest';
import { TreeMeter } from './tree-meter.ts';

const header = { clientId: 0n as SessionId, cxid: 0, zxid: zxidZero, time: 0 };
const create = { kind: 'create', code: 1, acl: openAcl, ephemeral: false, parentCversion: 0, ttlMs: 0 } as const;
const pathOf = (at: number): string => `/é${String(at).padStart(7, '0')}`;

test('the meter follows a queue, and keeps room only for the items in it', () => {
  let most = 0;
  const meter = new TreeMeter(1, (nodes) => (most = Math.max(most, nodes)));
  for (let at = 0; at < 20_000; at++) {
    meter.txn(header, { ...create, path: pathOf(at), data: new Uint8Array(at % 50) });
    meter.txn(header, { kind: 'setData', code: 5, path: pathOf(at), data: new Uint8Array(5), version: 1 });
    meter.txn(header, { kind: 'delete', code: 2, path: pathOf(at - 1000) });
  }
  expect(meter.sizeBytes).toBe(1000 * (200 + 10 + 5));
  expect(most).toBeLessThanOrEqual(1001);
});
