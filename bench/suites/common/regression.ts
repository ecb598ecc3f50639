// The one rule for regressions: a case fails if it takes 15 % more CPU time per operation, and again in one repeat.

/** A shared machine cannot resolve less. */
export const cpuRatioMax = 1.15;

/** By the name of a case: its CPU time per operation, divided by that of its control. */
export type CpuRatios = Readonly<Record<string, number>>;

/** False for NaN, so that a failed measurement cannot pass. */
const isWithinLimit = (ratio: number): boolean => ratio < cpuRatioMax;

/** Measures the cases that lost once more, and returns those that lose again. */
export async function regressionsIn(
  first: CpuRatios,
  repeat: (names: readonly string[]) => Promise<CpuRatios>,
  log: (line: string) => void = console.error,
): Promise<string[]> {
  const suspects = Object.keys(first).filter((name) => !isWithinLimit(first[name]));
  if (suspects.length === 0) return [];
  log(`repeating ${suspects.join('; ')}`);
  const second = await repeat(suspects);
  const confirmed = suspects.filter((name) => !isWithinLimit(second[name]));
  for (const name of suspects) {
    const ratios = `${first[name].toFixed(2)}, then ${second[name].toFixed(2)} times the CPU time per operation`;
    log(`${name}: ${ratios}; the limit is ${cpuRatioMax}: ${confirmed.includes(name) ? 'SLOWER' : 'not confirmed'}`);
  }
  return confirmed;
}
