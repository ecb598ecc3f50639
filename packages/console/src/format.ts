// Numbers, sizes and times as people read them.

import { language } from './preferences.ts';

export { byteText as formatBytes } from '@corral/protocol';

/** 1234567 as 1,234,567; a fraction keeps at most two digits. */
export const formatCount = (count: number): string => count.toLocaleString('en', { maximumFractionDigits: 2 });

const short = (value: number): string => String(Math.abs(value) >= 100 ? Math.round(value) : +value.toPrecision(3));

const units = [
  [86_400_000, 'd', '天'],
  [3_600_000, 'h', '小时'],
  [60_000, 'min', '分钟'],
  [1000, 's', '秒'],
  [1, 'ms', '毫秒'],
] as const;

const inUnit = (count: number, unit: number): string =>
  `${short(count)} ${units[unit][language.value === 'en' ? 1 : 2]}`;

/** Milliseconds as 1.79 s, and from a minute on in two whole units: 163000 as 2 min 43 s. */
export function formatDuration(ms: number): string {
  const rounded = Math.round(ms / 1000) * 1000;
  if (rounded < 60_000) return Math.abs(ms) < 1000 ? inUnit(ms, 4) : inUnit(ms / 1000, 3);
  const unit = units.findIndex(([size]) => rounded >= size);
  const [[large], [small]] = units.slice(unit);
  const rest = Math.floor((rounded % large) / small);
  return inUnit(Math.floor(rounded / large), unit) + (rest > 0 ? ` ${inUnit(rest, unit + 1)}` : '');
}

/** Milliseconds since 1970 in the user's time zone, as 2026-01-31 17:05:09. The nodes that a server starts with have the time 0. */
export const formatTime = (ms: number): string => (ms === 0 ? '–' : new Date(ms).toLocaleString('sv'));

/** An age in its largest unit, as 5 min ago. */
export function formatAge(ms: number): string {
  const isEnglish = language.value === 'en';
  if (ms < 60_000) return isEnglish ? 'just now' : '刚刚';
  const unit = units.findIndex(([size]) => ms >= size);
  return inUnit(Math.floor(ms / units[unit][0]), unit) + (isEnglish ? ' ago' : '前');
}

/** The time of day alone, as 17:05:09. */
export const formatClock = (ms: number): string => formatTime(ms).slice(11);
