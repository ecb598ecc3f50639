import { expect, test } from 'vitest';
import { ProtocolError } from '../base/errors.ts';
import type { Zxid } from '../base/zxid.ts';
import { JuteWriter } from '../jute/writer.ts';
import { notificationEnd, readNotification, writeNotification } from './notification.ts';
import { hasRunoffMark, readRunoffReport, writeRunoffMark, writeRunoffReport } from './runoff-report.ts';

const history = { zxid: 0x300000007 as Zxid, peerEpoch: 3 };

test('a runoff report is read as written, and a truncated or unknown one is rejected', () => {
  const report = {
    ...history,
    isSeeking: true,
    standing: 'viable',
    support: 'chosen',
    reach: 2,
    place: 4,
    lastPlace: 5,
  } as const;
  const out = new JuteWriter();
  writeRunoffReport(out, report);
  const message = out.toBytes().subarray(4);
  expect(readRunoffReport(message)).toEqual(report);
  for (let length = 4; length < message.length; length++)
    expect(() => readRunoffReport(message.subarray(0, length))).toThrow(ProtocolError);
  message[8] = 4;
  expect(() => readRunoffReport(message)).toThrow('unknown standing 4');
});

test('the runoff mark does not change what a notification says', () => {
  const out = new JuteWriter();
  writeNotification(out, { ...history, state: 'looking', leader: 1, round: 1, config: 'version=0' });
  const plain = out.toBytes().subarray(4);
  writeRunoffMark(out);
  const marked = out.toBytes().subarray(4);
  expect(notificationEnd(out.bytes, 0, out.length)).toBe(out.length);
  expect([plain, marked].map(hasRunoffMark)).toEqual([false, true]);
  expect(readNotification(marked)).toEqual(readNotification(plain));
  expect(readRunoffReport(marked)).toBeUndefined();
});

test.each([{}, { wasOnlyVoter: true }])('the mark does not change the summary before it: %j', (flag) => {
  const summary = { zxid: history.zxid, digest: 5, currentEpoch: 3, isWaiting: false, ...flag };
  const out = new JuteWriter(64);
  writeNotification(out, { ...history, state: 'looking', leader: 1, round: 1, config: '', summary });
  writeRunoffMark(out);
  expect(readNotification(out.toBytes().subarray(4)).summary).toEqual(summary);
});
