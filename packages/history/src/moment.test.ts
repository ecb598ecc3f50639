import { afterEach, expect, it, vi } from 'vitest';
import { readMoment, readTime, readZxid } from './moment.ts';

const now = Date.UTC(2026, 0, 31, 12);

afterEach(() => void vi.unstubAllEnvs());

it.each([
  'now',
  '2026-01-31T13:00+01:00',
  '2026-01-31 20:00:00.000000+0800',
  '2026-01-31T12:00:00,000000000+00:00',
  '2026-01-31 12:00:00 UTC',
  '2026-01-31 12:00:00 +0000\n',
  '20260131T120000Z',
  '2026-01-31T12-00-00-000Z',
  'Sat Jan 31 12:00:00 UTC 2026',
  'Sat Jan 31 20:00:00 GMT+8 2026',
  'Sat Jan 31 17:30:00 GMT+05:30 2026',
  'Sat Jan 31 09:00:00 -03 2026',
  'Sun Feb  1 01:00:00 NZDT 2026',
  'Sun Feb  1 12:00:00 AM +12 2026',
  'Sat Jan 31 12:00:00 PM UTC 2026',
  'Sat 31 Jan 2026 01:00:00 PM CET',
  'Sat 31 Jan 12:00:00 GMT 2026',
  'Sat, 31 Jan 2026 08:30:00 -0330',
  'Sat Jan 31 2026 13:00:00 GMT+0100 (Central European Standard Time)',
  '2026年 01月 31日 星期六 20:00:00 HKT',
  '1769860800',
  '@1769860800',
  '1769860800.0',
  '1769860800000',
])('reads the time %j', (text) => expect(readMoment(text, now)).toEqual({ time: now }));

it.each([
  ['1d', 86_400_000],
  ['500ms', 500],
  ['1.5 minutes ago', 90_000],
  ['5 min ago', 300_000],
  ['1h30m', 5_400_000],
  ['1w', 604_800_000],
  ['1769860799.75', 250],
])('reads %s as %d ms ago', (text, ms) => expect(readMoment(text, now)).toEqual({ time: now - ms }));

it.each([
  ['Asia/Shanghai', '2026-01-31 20:00:00', now],
  ['Asia/Shanghai', 'Sat Jan 31 20:00:00 CST 2026', now],
  ['Asia/Manila', 'Sat Jan 31 20:00:00 PST 2026', now],
  ['America/St_Johns', '2026-01-31 08:30:00,123', now + 123],
  ['Europe/Berlin', '2025-07-01', Date.UTC(2025, 5, 30, 22)],
  ['UTC', 'Sat Jan 31 12:00:00 2026', now],
])('in %s, refuses %s and suggests a valid argument', (zone, text, time) => {
  vi.stubEnv('TZ', zone);
  const [, corrected] = /time zone.*: write (\S+)/.exec(String(readTime(text, now)))!;
  expect(readTime(corrected, now)).toBe(time);
});

it.each([
  ['0x1D', 29],
  ['1d', 29],
  ['7', 7],
  ['0000000000000020', 32],
  ['100000005', 0x1_0000_0005],
  ['4294967301', 0x1_0000_0005],
  ['20', 'the zxid 20 is ambiguous: write 0x20 if it is hexadecimal, or 0x14 if it is decimal'],
  ['4300000005', expect.stringMatching(/0x4300000005 .* 0x1004ccb05 /)],
  ['0xffffffffffffffff', expect.stringContaining('is not a zxid')],
])('reads the zxid %s', (text, zxid: unknown) => expect(readZxid(text)).toEqual(zxid));

it.each(['0x10000001d', '10000001d', '4294967325'])('reads the moment %s as a zxid', (text) =>
  expect(readMoment(text, now)).toEqual({ zxid: 0x1_0000_001d }),
);

it.each([
  ...['', '5', '10', '1f', '0x', '-5m', '1.2.3s', '1 month', '1h30', '99999999999d', '1000000005'],
  ...['2026-02-30T12:00Z', '2026-13-01T12:00Z', '2026-01-31T12:00+25:00', '2026-01-31 13:00 PM UTC', '01/02/2026'],
])('refuses the moment "%s"', (text) => expect(readMoment(text, now)).toContain(text));
