// Connections that flood the server or stall. When they close, the server must release what they took.

import { describe, test } from 'vitest';
import { until } from '../../harness/wait.ts';
import { int } from '../../harness/wire/jute.ts';
import { body, connectRequest, op } from '../../harness/wire/wire.ts';
import { leakCheck } from '../bystander.ts';
import { hold, silent, unreadRequests } from './attacker.ts';
import { Campaign } from './campaign.ts';
import type { Form } from './form.ts';
import { threaded } from '../secured.ts';

const announcement = Buffer.concat([int(1_048_575), Buffer.alloc(10)]);

const forms: Form[] = [
  { what: '2,000 unread responses of 1 MB', run: ({ port }) => hold(port, 4, unreadRequests, 3000), grownMb: 300 },
  {
    what: '200 frames of 1 MB that never arrive',
    run: ({ port }) => hold(port, 200, announcement, 1500),
    grownMb: 100,
  },
  {
    what: '20,000 pipelined creates all succeed',
    async run({ open, fresh }) {
      const wires = await Promise.all([open(), open(), open(), open()]);
      const create = (at: number) => wires[at % 4].call(op.create, body.create(`/many/${fresh()}`, Buffer.alloc(20)));
      await Promise.all(Array.from({ length: 20_000 }, (_, at) => create(at)));
      await Promise.all(wires.map((wire) => wire.close()));
    },
  },
  {
    what: '25,000 watches',
    async run({ a }) {
      await a.burst(20_000, op.exists, (at) => body.pathWatch(`/missing/${at}`, true));
      await a.burst(5000, op.addWatch, (at) => Buffer.concat([body.path(`/w/${at}`), int(1)]));
    },
  },
  {
    what: 'incomplete handshakes are closed',
    run({ port }) {
      const sockets = Array.from({ length: 20 }, (_, at) =>
        silent(port, connectRequest().subarray(0, at * 2)).resume(),
      );
      return until(() => sockets.every(({ closed }) => closed), { timeoutMs: 60_000 });
    },
  },
];

describe.each([{ threads: 0 }, await threaded()])('with threads=$threads', (settings) => {
  const campaign = new Campaign(1, settings);
  test.each(forms)('$what', async (form) => {
    const expectNoLeak = leakCheck([campaign.server]);
    await campaign.run(form);
    await expectNoLeak();
  });
});
