import { expect, it } from 'vitest';
import { writeInSteps } from '../../../../packages/member/src/net/write-in-steps.ts';
import { socketPair } from '../../../harness/scoped.ts';

function* endless(): Generator<string> {
  for (;;) yield 'x'.repeat(1 << 23);
}

it('a caller that hangs up in the middle of a long answer ends the answer, not the server', async () => {
  const [socket, caller] = await socketPair();
  socket.on('error', () => socket.destroy());
  caller.once('data', () => caller.resetAndDestroy());
  await expect(writeInSteps(socket, endless())).resolves.toBeUndefined();
});
