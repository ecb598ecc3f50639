// Parses the points in time that users name. It has no imports, so that the CLI can use it while it parses options.

/** A transaction, or a time in Unix milliseconds. */
export type Moment = { readonly zxid: number } | { readonly time: number };

const unitMs: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };

export const timeForms =
  'a timestamp with a time zone, such as 2026-01-31T12:00:00Z or 2026-01-31T13:00+01:00, or an age such as 5m';

/** Parses `now`, an age or a timestamp. A timestamp needs a zone, so that it means the same on every machine. */
export function parseTime(text: string, now: number): number | undefined {
  if (text === 'now') return now;
  const age = /^(\d+(?:\.\d+)?) ?(ms|s|m|h|d|(?:second|minute|hour|day)s?)(?: ago)?$/.exec(text);
  if (age !== null) {
    const ms = Math.ceil(Number(age[1]) * (unitMs[age[2]] ?? unitMs[age[2][0]]));
    return ms <= now ? now - ms : undefined;
  }
  const day = /^(\d{4}-\d\d-\d\d)[T ]\d\d:\d\d(:\d\d(\.\d{1,9})?)?(Z|[+-]\d\d:?\d\d)$/.exec(text)?.[1];
  const time = Date.parse(text.replace(' ', 'T'));
  // Date.parse rolls February 30 over into March.
  return day !== undefined && !Number.isNaN(time) && new Date(day).toISOString().startsWith(day) ? time : undefined;
}

/** Parses a zxid or a time. A zxid needs its 0x, because `1d` is also a hexadecimal number. */
export function parseMoment(text: string, now: number): Moment | undefined {
  if (/^0x[0-9a-f]{1,16}$/i.test(text)) return { zxid: Number(text) };
  const time = parseTime(text, now);
  return time === undefined ? undefined : { time };
}
