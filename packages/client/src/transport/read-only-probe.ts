// Sends the four-letter word `isro` on a separate connection. The server replies `rw` or `ro`.

import type { Clock } from '../lib/clock.ts';
import type { Link, Target, Transport } from './transport.ts';

const question = new Uint8Array([0x69, 0x73, 0x72, 0x6f]); // isro

/** True if the server replies `rw`; false on any error or timeout. */
export function isWritable(transport: Transport, clock: Clock, target: Target, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    let answer = '';
    const finish = (outcome: boolean): void => {
      cancel();
      link.close();
      resolve(outcome);
    };
    const link: Link = transport.open(target, {
      opened: () => link.send(question),
      received(bytes) {
        answer += String.fromCharCode(...bytes.subarray(0, 2));
        if (answer.length >= 2) finish(answer.startsWith('rw'));
      },
      closed: () => finish(false),
    });
    const cancel = clock.after(timeoutMs, () => finish(false), 'released');
  });
}
