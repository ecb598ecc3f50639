// Round values for the axes of a chart.

const secondSteps = [1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21_600, 43_200];

/** Two to five whole numbers at equal distances, from 0 to at least `peak`. */
export function valueTicks(peak: number): number[] {
  const least = Math.max(1, peak / 4);
  const power = 10 ** Math.floor(Math.log10(least));
  const step = power * ([1, 2, 5].find((factor) => factor * power >= least) ?? 10);
  return Array.from({ length: Math.max(1, Math.ceil(peak / step)) + 1 }, (_, index) => index * step);
}

/** Round times of the local clock between `from` and `to`, which divide that span into at most `parts` steps. */
export function timeTicks(from: number, to: number, parts: number): number[] {
  const least = (to - from) / Math.max(1, parts);
  const step = secondSteps.map((seconds) => seconds * 1000).find((ms) => ms >= least) ?? least;
  const zone = new Date(to).getTimezoneOffset() * 60_000;
  const first = Math.ceil((from - zone) / step) * step + zone;
  return Array.from({ length: Math.floor((to - first) / step) + 1 }, (_, index) => first + index * step);
}
