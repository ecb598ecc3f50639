// The choice of the windows whose waits are pooled. One window in which the hypervisor withholds a tenth of a core has
// enough slow requests to decide the p99 of all. So windows are chosen by the withheld time, and never by their waits.

import type { Played } from './round.ts';

/** Stricter than the comparison's `quietCoresMax`, because a tail suffers long before a rate does. */
export const stealCoresMax = 0.05;
/** Bounds the repetitions on a machine that stays noisy. */
const requestsFactorMax = 1.5;

export const isDisturbed = ({ result }: Played): boolean => result.stealCores > stealCoresMax;

const requestsOf = (windows: readonly Played[]): number => windows.reduce((sum, { waits }) => sum + waits.length, 0);

export const lacksWindows = (windows: readonly Played[], requests: number): boolean =>
  requestsOf(windows.filter((window) => !isDisturbed(window))) < requests &&
  requestsOf(windows) < requestsFactorMax * requests;

/** The least disturbed windows that have this many requests together. */
export function quietest(windows: readonly Played[], requests: number): Played[] {
  const chosen: Played[] = [];
  for (const window of windows.toSorted((a, b) => a.result.stealCores - b.result.stealCores))
    if (requestsOf(chosen) < requests) chosen.push(window);
  return chosen;
}
