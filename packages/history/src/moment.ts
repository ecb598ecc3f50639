// The one parser for the times and zxids that users give (docs/reference/times.md). A `read` function returns the
// value, or a message for the user.

import { readTimestamp } from './timestamp.ts';

/** A transaction, or a time in Unix milliseconds. */
export type Moment = { readonly zxid: number } | { readonly time: number };

const dayMs = 86_400_000;
const yearMs = 365 * dayMs;
const unitMs: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: dayMs, w: 7 * dayMs };
const durationPart = /(\d+(?:\.\d+)?) ?(ms|(?:second|sec|minute|min|hour|hr|day|week)s?|[smhdw]) ?/gy;

const timeForms = 'a timestamp with a time zone such as 2026-01-31T12:00:00Z, or an age such as 5m';

/** Parses `500ms`, `1h30m` or `2 days` into milliseconds. */
export function durationMs(text: string): number | undefined {
  const parts = [...text.matchAll(durationPart)];
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== text) return undefined;
  return Math.ceil(parts.reduce((ms, [, count, unit]) => ms + Number(count) * (unitMs[unit] ?? unitMs[unit[0]]), 0));
}

/** Unix seconds or milliseconds. Without `@`, a number counts only from 2001 to a year from now. */
function unixTime(text: string, now: number): number | undefined {
  if (!/^@?\d{1,13}(\.\d{1,9})?$/.test(text)) return undefined;
  const [whole, fraction = ''] = text.replace('@', '').split('.');
  const time = Number(whole.length === 13 ? whole : whole + fraction.padEnd(3, '0').slice(0, 3));
  return text.startsWith('@') || (time >= 1e12 && time <= now + yearMs) ? time : undefined;
}

function timeIn(text: string, now: number): number | string | undefined {
  if (text === 'now') return now;
  const age = durationMs(text.replace(/ ago$/, ''));
  return age !== undefined && age <= now ? now - age : (unixTime(text, now) ?? readTimestamp(text));
}

/** Reads `now`, an age, a Unix time or a timestamp, as Unix milliseconds. */
export const readTime = (text: string, now: number): number | string =>
  timeIn(text.trim(), now) ?? `"${text}" is not ${timeForms}`;

/** True if the zxid has an epoch and a small counter. Digits that are read in the wrong base rarely give one. */
const isEarlyInEpoch = (zxid: number): boolean => zxid >= 2 ** 32 && zxid % 2 ** 32 < 2 ** 24;

/** Reads a zxid. zkCli and file names have it in hexadecimal, but kazoo and Java's Stat in decimal. */
export function readZxid(given: string): number | string {
  const text = given.trim();
  const hex = /^(0x)?[0-9a-f]{1,16}$/i.test(text) ? Number.parseInt(text, 16) : NaN;
  const decimal = /^[1-9]\d+$/.test(text) ? Number(text) : NaN;
  const readings = [hex, decimal].filter((zxid) => Number.isSafeInteger(zxid));
  if (readings.length === 0) return `"${text}" is not a zxid such as 0x1f`;
  const plausible = readings.length === 1 ? readings : readings.filter(isEarlyInEpoch);
  if (plausible.length === 1) return plausible[0];
  return `the zxid ${text} is ambiguous: write 0x${text} if it is hexadecimal, or 0x${decimal.toString(16)} if it is decimal`;
}

/** Reads a zxid or a time. A short zxid needs its 0x here, because `1d` is an age and `5` may lack its unit. */
export function readMoment(given: string, now: number): Moment | string {
  const text = given.trim();
  // An oversized zxid passes, so that the caller reports it as lying in the future.
  if (/^0x[0-9a-f]{1,16}$/i.test(text)) return { zxid: Number(text) };
  const [time, zxid] = [timeIn(text, now), readZxid(text)];
  const isZxid = typeof zxid === 'number' && isEarlyInEpoch(zxid);
  if (typeof time === 'string') return time;
  if (time !== undefined) {
    if (!isZxid || Math.abs(now - time) < yearMs) return { time };
    return `${text} is ambiguous: write @${text} for a Unix time, or 0x${zxid.toString(16)} for a zxid`;
  }
  if (isZxid) return { zxid };
  if (typeof zxid === 'number') return `"${text}" is ambiguous: write 0x${zxid.toString(16)} for a zxid, ${timeForms}`;
  return /^\d+$/.test(text) ? `${zxid}; an age needs a unit, as in 5m` : `${zxid}, ${timeForms}`;
}
