// Limits the bandwidth from the leader to one member, for the duration of a test.

import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import { freePort } from '../../harness/ports.ts';
import type { Server } from '../../harness/server.ts';

export class SlowLink {
  bytesPerSecond = Infinity;

  /** From its next start, `member` reaches the quorum port of `voter` through this link. */
  async route(member: Server, { address, ports }: Server): Promise<void> {
    const relay = createServer((near) => {
      const far = connect(ports.leader, address);
      pipeline(near, far, () => near.destroy());
      pipeline(this.#paced(far), near, () => far.destroy());
    });
    const port = await freePort();
    await once(relay.listen(port, address), 'listening');
    onTestFinished(() => void relay.close());
    member.lines = member.lines.map((line) => line.replace(`:${ports.leader}:`, `:${port}:`));
  }

  async *#paced(chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    for await (const chunk of chunks) {
      await sleep((1000 * chunk.length) / this.bytesPerSecond);
      yield chunk;
    }
  }
}
