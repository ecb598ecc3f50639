import { expect, it } from 'vitest';
import { intervalHours } from './value-types.ts';

it.each([
  ['0', 0, '0'],
  ['-1', 0, '0'],
  ['-5m', 0, '0'],
  ['0s', 0, '0'],
  ['24', 86_400_000, '24'],
  ['0x1d', 104_400_000, '29'],
  ['2147483647', 2_147_483_647 * 3_600_000, '2147483647'],
  ['30d', 2_592_000_000, '720'],
  ['2H', 7_200_000, '2'],
  ['10m', 600_000, '10m'],
  ['+90S', 90_000, '90s'],
  ['1001MS', 1001, '1001ms'],
  ['10ms', 1000, '1s'],
])('the interval %s is %d ms, and is shown as %s', (text, ms, shown) => {
  const { value } = intervalHours.parse(text)!;
  expect(Math.round(value * 3_600_000)).toBe(ms);
  expect(intervalHours.format!(value)).toBe(shown);
  expect(intervalHours.parse(shown)).toEqual({ value });
});

it.each(['', 'm', '1.5', '1.5h', '10 m', '10min', '1h30m', '1w', '1e3s', '2147483648', '2147483647d'])(
  '%j is no interval',
  (text) => expect(intervalHours.parse(text)).toBeUndefined(),
);
