// The local time that a Java process would log.

/** Minutes east of UTC for Java's custom zones, such as GMT+8 and GMT-03:30. */
function fixedOffset(zone: string): number | undefined {
  const match = /^GMT([+-])([01]?\d|2[0-3])(?::?([0-5]\d))?$/.exec(zone);
  if (match === null) return undefined;
  const minutes = 60 * Number(match[2]) + Number(match.at(3) ?? 0);
  return match[1] === '-' ? -minutes : minutes;
}

function offsetIn(timeZone: string): (time: Date) => number {
  if (timeZone === '') return (time) => -time.getTimezoneOffset();
  const fixed = fixedOffset(timeZone);
  if (fixed !== undefined) return () => fixed;
  try {
    const format = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
    return (time) => fixedOffset(format.format(time).replace(/^.*(?=GMT)/, '')) ?? 0;
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return () => 0; // Java takes an unknown zone for GMT.
  }
}

/** Shifts times so that their UTC fields are local ones. `zone` is Java's `user.timezone`, by default the system's. */
export function localClock(zone = ''): (time: Date) => Date {
  const minutesAt = offsetIn(zone);
  return (time) => new Date(time.getTime() + minutesAt(time) * 60_000);
}
