import { LogScanner, appendRecord, logFileHeader, readTxnPayload } from '@corral/core';
import type { LogRecord, SingleTxn, Txn } from '@corral/core';
import { Pace } from '@corral/member';
import { JuteWriter, errorCodes, openAcl, xids } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { describe, expect, it, vi } from 'vitest';
import { aclEntriesMax, outcomeOf, outlineOf, partOf, pathOf } from './txn-outline.ts';

const header = { clientId: -5n as SessionId, cxid: 7, zxid: 9 as Zxid, time: 1234 };
const data = Uint8Array.of(1, 2, 3);
const node = {
  kind: 'create',
  path: '/界',
  data,
  acl: openAcl,
  ephemeral: false,
  parentCversion: 1,
  ttlMs: 0,
} as const;
const singles: SingleTxn[] = [
  ...([1, 15, 19, 21] as const).map((code) => ({ ...node, code })),
  ...([2, 20] as const).map((code) => ({ kind: 'delete' as const, code, path: '/a' })),
  { kind: 'setData', code: 5, path: '/a', data, version: 3 },
  { kind: 'setData', code: 16, path: '/a', data: null, version: 4 },
  { kind: 'setAcl', path: '/a', acl: openAcl, version: 1 },
  { kind: 'check', path: '/a', version: 1 },
];
const failure = (code: number): SingleTxn => ({ kind: 'error', code });

function recordOf(txn: Txn, digest?: { high: number; low: number }, cxid = header.cxid): LogRecord {
  const log = new JuteWriter();
  log.raw(logFileHeader());
  appendRecord(log, { ...header, cxid }, txn, digest);
  const bytes = log.view();
  return new LogScanner({ size: bytes.length, read: (at, length) => bytes.subarray(at, at + length) }).next()!;
}

function outcome(record: LogRecord, pace = new Pace()) {
  const steps = outcomeOf(outlineOf(record), pace);
  for (let pauses = 0; ; pauses++) {
    const step = steps.next();
    if (step.done === true) return { ...step.value, pauses };
  }
}

const partsOf = (record: LogRecord) => Array.from(outlineOf(record).parts(), (raw) => partOf(raw, pathOf(raw)));

describe.each([undefined, { high: 4, low: 0x2f616263 }])('with the digest %j, an outline', (digest) => {
  it.each<Txn>([
    ...singles,
    { kind: 'multi', parts: singles },
    { kind: 'multi', parts: [] },
    { kind: 'createSession', timeoutMs: 1 },
    ...[null, [], ['/abc'], ['/a', '/b']].map((paths) => ({ kind: 'closeSession' as const, paths })),
  ])('agrees with the core about $kind (%#)', (written) => {
    const record = recordOf(written, digest);
    const { txn } = readTxnPayload(record.bytes, record.start, record.payloadEnd);
    const deletes = txn.kind === 'closeSession' && (txn.paths ?? []).map((path) => ({ kind: 'delete', path }));
    const parts = deletes || (txn.kind === 'multi' ? txn.parts : txn.kind === 'createSession' ? [] : [txn]);
    expect(outlineOf(record)).toMatchObject({ kind: txn.kind, clientId: -5n, zxid: 9, time: 1234 });
    expect(parts).toMatchObject(partsOf(record));
    expect(outcome(record)).toEqual({ count: parts.length, pauses: 0 });
  });

  it('tells a resumed session from a write that has failed because its session had moved', () => {
    const moved = failure(errorCodes.SessionMoved);
    const [resumed, failed] = [recordOf(moved, digest, xids.ping), recordOf(moved, digest)];
    expect([outlineOf(resumed).kind, outcome(resumed)]).toEqual(['resumeSession', { count: 0, pauses: 0 }]);
    expect([outlineOf(failed).kind, outcome(failed).error]).toEqual(['error', errorCodes.SessionMoved]);
  });

  it.each<[Txn, number]>([
    [failure(-101), -101],
    [{ kind: 'multi', parts: [singles[0], failure(0), failure(-110), failure(-2)] }, -110],
    [{ kind: 'multi', parts: [singles[0], failure(0)] }, errorCodes.RuntimeInconsistency],
  ])('reports the first error and no changes (%#)', (txn, error) => {
    expect(outcome(recordOf(txn, digest))).toMatchObject({ count: 0, error });
  });
});

it('can pause after each part', () => {
  const pace = new Pace();
  vi.spyOn(pace, 'isDue').mockReturnValue(true);
  const paths = Array.from({ length: 100 }, (_, i) => `/${i}`);
  expect(outcome(recordOf({ kind: 'closeSession', paths }), pace)).toEqual({ count: 100, pauses: 100 });
});

it('reads only the beginning of a long ACL', () => {
  const acl = Array.from({ length: aclEntriesMax + 1 }, (_, i) => ({ perms: 1, id: { scheme: 'sasl', id: `${i}` } }));
  expect(partsOf(recordOf({ ...node, code: 1, acl }))).toMatchObject([{ acl: acl.slice(0, -1) }]);
});
