import { expect, test } from 'vitest';
import { Liveness } from './liveness.ts';

/** Sends a request every 100 ms for five timeouts. Pings are answered at once, and requests after `replyMs`. */
function pingsOfBusyClient(replyMs: number): number {
  const liveness = new Liveness(6000);
  let pings = 0;
  for (let now = 0; now < 30_000; now += 100) {
    liveness.sent(now);
    liveness.answered(now - replyMs);
    if (now >= liveness.pingAt) {
      pings++;
      liveness.pinged(now);
      expect(liveness.pingAt).toBeGreaterThan(now);
      liveness.ponged();
    }
    expect(liveness.deadline).toBeGreaterThan(now);
  }
  return pings;
}

test('a client that keeps sending pings only if its replies are late, and so knows that its session lives', () => {
  expect([100, 20_000].map(pingsOfBusyClient)).toEqual([0, 9]);
});
