// Node fires a timer immediately if its delay exceeds 2^31 - 1 ms, which makes a periodic timer spin.

const timerMsMax = 2 ** 31 - 1;

/** Clamps a delay to about 24 days. A caller with a later deadline must check it again when the timer fires. */
export const timerMs = (ms: number): number => Math.min(Math.max(0, Math.ceil(ms)), timerMsMax);

/** Waits for `work`, but at most `ms`. */
export async function within(ms: number, work: Promise<void>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  await Promise.race([work, new Promise<void>((resolve) => (timer = setTimeout(resolve, ms)))]);
  clearTimeout(timer);
}
