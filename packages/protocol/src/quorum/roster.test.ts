import { expect, test } from 'vitest';
import { crc32 } from '../checksums/crc32.ts';
import { encodeText } from '../jute/text.ts';
import { emptyRoster, formatRoster, parseRoster } from './roster.ts';

const key = 'ab'.repeat(32);
const withChecksum = (text: string): string => `${text} ${crc32(encodeText(text))}`;
const parse = (text: string): unknown => parseRoster(encodeText(text));

test('a roster is written without fields, so that release 8e65f7d reads it', () => {
  expect(formatRoster({ key, corral: [1, 2] })).toBe(withChecksum(`${key} 1 2`));
});

test.each([emptyRoster, { key: '', corral: [0] }, { key, corral: [] }])('roster %# is read back', (roster) => {
  expect(parse(formatRoster(roster))).toEqual(roster);
});

test.each(['', ' format=1', ' zone=a', ' format=1 next='])('the fields "%s" are ignored', (fields) => {
  expect(parse(withChecksum(`${key} 1 2${fields}`))).toEqual({ key, corral: [1, 2] });
});

test.each([' format=2', ' zone=a format=10', ' zone', ' NaN', ' 03'])('"%s" is rejected', (fields) => {
  expect(parse(withChecksum(`${key} 1 2${fields}`))).toBeUndefined();
});

test('the checksum covers unknown fields', () => {
  expect(parse(withChecksum(`${key} 1 zone=a`).replace('=a', '=b'))).toBeUndefined();
});
