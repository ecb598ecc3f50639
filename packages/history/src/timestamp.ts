// Parses calendar timestamps. Date.parse is no substitute: it guesses missing zones and rolls February 30 into March.

const hourMs = 3_600_000;
const months = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');

/** Hours east of UTC. Names with several common meanings, such as CST and IST, are left out. */
const zoneHours: Readonly<Record<string, number | undefined>> = {
  ...{ z: 0, ut: 0, utc: 0, gmt: 0, wet: 0, west: 1, bst: 1, cet: 1, cest: 2, eet: 2, eest: 3, msk: 3, idt: 3 },
  ...{ est: -5, edt: -4, cdt: -5, mst: -7, mdt: -6, pst: -8, pdt: -7, akst: -9, akdt: -8, hst: -10, hdt: -9 },
  ...{ adt: -3, nst: -3.5, ndt: -2.5, brt: -3, art: -3, wat: 1, cat: 2, sast: 2, eat: 3, trt: 3, pkt: 5, npt: 5.75 },
  ...{ ict: 7, wib: 7, wita: 8, wit: 9, hkt: 8, sgt: 8, myt: 8, pht: 8, jst: 9, kst: 9 },
  ...{ awst: 8, acst: 9.5, acdt: 10.5, aest: 10, aedt: 11, nzst: 12, nzdt: 13 },
};
/** Rare second meanings, in the Philippines and Cuba. They make a name ambiguous only on a machine with that offset. */
const rareHours: Readonly<Record<string, number | undefined>> = { pst: 8, cdt: -4 };

const year = String.raw`(?<year>\d{4})`;
const day = String.raw`(?<day>\d\d?)`;
const month = `(?<month>${months.join('|')})`;
const weekday = '(?:(?:mon|tue|wed|thu|fri|sat|sun),? )?';
const clock = String.raw`(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d{1,9}))?)?(?: ?(?<half>[ap]m))?`;
const zone = String.raw`(?: ?(?:(?:gmt|utc)?(?<sign>[+-])(?<hours>\d\d?)(?::?(?<minutes>[0-5]\d))?|(?<name>[a-z]{1,5})))?`;

const layouts: readonly RegExp[] = [
  // ISO 8601, log lines and Python.
  String.raw`${year}-(?<month>\d\d)-${day}(?:[t ]${clock}${zone})?`,
  // The names of backups and of data that was set aside.
  String.raw`${year}-?(?<month>\d\d)-?(?<day>\d\d)t(?<hour>\d\d)-?(?<minute>\d\d)-?(?<second>\d\d)(?:-(?<fraction>\d{3}))?(?<name>z)`,
  // zkCli, HTTP, JavaScript, and `date` in English and Chinese locales.
  `${weekday}${month} ${day} ${clock}${zone} ${year}`,
  `${weekday}${day} ${month} ${clock}${zone} ${year}`,
  `${weekday}${day} ${month} ${year},? ${clock}${zone}`,
  String.raw`${weekday}${month} ${day} ${year} ${clock}${zone}(?: \(.+\))?`,
  String.raw`${year}年 ?(?<month>\d\d?)月 ?${day}日 (?:星期. )?${clock}${zone}`,
].map((layout) => new RegExp(`^${layout}$`));

type Fields = Readonly<Record<string, string | undefined>>;

/** Unix milliseconds; a message with the corrected text if the zone is in doubt; undefined if it is no timestamp. */
export function readTimestamp(text: string): number | string | undefined {
  const normalized = text.toLowerCase().replaceAll(/\s+/g, ' ');
  const fields: Fields | undefined = layouts.map((layout) => layout.exec(normalized)?.groups).find(Boolean);
  const wall = fields && wallClockOf(fields);
  if (fields === undefined || wall === undefined) return undefined;
  const { sign, hours, minutes = '0', name = '' } = fields;
  const asUtc = Date.parse(`${wall}Z`);
  if (sign !== undefined) {
    const offsetMs = Number(hours) * hourMs + Number(minutes) * 60_000;
    return offsetMs < 24 * hourMs ? asUtc - (sign === '+' ? offsetMs : -offsetMs) : undefined;
  }
  const localHours = -new Date(wall).getTimezoneOffset() / 60;
  const named = rareHours[name] === localHours ? undefined : zoneHours[name];
  if (named !== undefined) return asUtc - named * hourMs;
  const fault = name === '' ? 'no time zone' : `the ambiguous or unknown time zone ${name.toUpperCase()}`;
  const choices =
    localHours === 0
      ? `${wall}Z for UTC, or give the offset, as in ${wall}+08:00`
      : `${wall}${offsetText(localHours)} for local time, or ${wall}Z for UTC`;
  return `"${text}" has ${fault}: write ${choices}`;
}

const twoDigits = (value: number | string = 0): string => String(value).padStart(2, '0');

const offsetText = (hours: number): string =>
  (hours < 0 ? '-' : '+') + new Date(Math.abs(hours) * hourMs).toISOString().slice(11, 16);

/** The date and time in ISO 8601, without a zone. Undefined if the calendar has no such time. */
function wallClockOf({ year, month = '', day, hour, minute, second, fraction, half }: Fields): string | undefined {
  if (half !== undefined && Number(hour) > 12) return undefined;
  const hour24 = half === undefined ? hour : (Number(hour) % 12) + (half === 'pm' ? 12 : 0);
  const date = `${year}-${twoDigits(months.indexOf(month) + 1 || month)}-${twoDigits(day)}`;
  const ms = fraction === undefined ? '' : `.${fraction.padEnd(3, '0').slice(0, 3)}`;
  const wall = `${date}T${twoDigits(hour24)}:${twoDigits(minute)}:${twoDigits(second)}${ms}`;
  return !Number.isNaN(Date.parse(`${wall}Z`)) && new Date(date).toISOString().startsWith(date) ? wall : undefined;
}
