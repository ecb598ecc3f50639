import { expect, test } from 'vitest';
import { localClock } from './local-time.ts';

test.each([
  ['Asia/Shanghai', '20:00', '20:00'],
  ['PRC', '20:00', '20:00'],
  ['Europe/London', '12:00', '13:00'],
  ['America/St_Johns', '08:30', '09:30'],
  ['GMT+8', '20:00', '20:00'],
  ['GMT+08', '20:00', '20:00'],
  ['GMT+0530', '17:30', '17:30'],
  ['GMT-3:30', '08:30', '08:30'],
  ['UTC+8', '12:00', '12:00'],
])('in %s, noon UTC is %s in January and %s in July', (zone, ...expected) => {
  const times = ['01', '07'].map((month) => localClock(zone)(new Date(`2026-${month}-15T12:00Z`)));
  expect(times.map((time) => time.toISOString().slice(11, 16))).toEqual(expected);
});
