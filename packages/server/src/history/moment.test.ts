import { expect, it } from 'vitest';
import { parseMoment } from './moment.ts';

const now = Date.UTC(2026, 0, 31, 12);

it.each([
  ['0x1D', { zxid: 29 }],
  ['1d', { time: now - 86_400_000 }],
  ['500ms', { time: now - 500 }],
  ['1.5 minutes ago', { time: now - 90_000 }],
  ['now', { time: now }],
  ['2026-01-31T13:00+01:00', { time: now }],
  ['2026-01-31 20:00:00.000000+0800', { time: now }],
])('parses %s', (text, moment) => expect(parseMoment(text, now)).toEqual(moment));

it.each([
  '',
  '10',
  '0x',
  '-5m',
  '1.2.3s',
  '99999999999d',
  '2026-01-31T12:00:00',
  '2026-02-30T12:00Z',
  '2026-13-01T12:00Z',
])('rejects "%s"', (text) => expect(parseMoment(text, now)).toBeUndefined());
