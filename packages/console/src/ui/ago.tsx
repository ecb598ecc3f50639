// A point in time as its age, which is easier to read than a timestamp.

import { useEffect, useState } from 'preact/hooks';
import { formatAge, formatTime } from '../format.ts';

const refreshMs = 30_000;

/** Shows `time`, in milliseconds since 1970, as 5 min ago. The tooltip has the timestamp. */
export function Ago({ time }: { readonly time: number }) {
  const [, render] = useState({});
  useEffect(() => {
    const timer = setInterval(() => render({}), refreshMs);
    return () => clearInterval(timer);
  }, []);
  const age = Date.now() - time;
  // A time in the future means that the clocks of browser and server differ.
  const hasAge = time !== 0 && age > -refreshMs;
  return (
    <span class="one-line" title={formatTime(time)}>
      {hasAge ? formatAge(age) : formatTime(time)}
    </span>
  );
}
