// The bytes that a tracing client sends to servers that take trace contexts and to those that do not.

import { traceContext } from '@corral/protocol';
import { describe, expect, it } from 'vitest';
import { FakeEnsemble } from '../testing/fake-ensemble.ts';
import { FakeTree } from '../testing/fake-tree.ts';
import { start } from '../testing/setup.ts';
import type { Transport } from '../transport/transport.ts';
import { untraced } from './tracer.ts';
import type { Tracer } from './tracer.ts';

const traceparent = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`;
const mark = Buffer.from('otl1');

const tracer: Tracer = {
  ...untraced,
  connect: (trace, run) => ((trace.propagates = true), run()),
  request: (trace, run) => (trace.path === '/unsampled' || (trace.traceparent = traceparent), run()),
};

/** Connection number i leads to a Corral server that traces if `takesContext[i]`, else to a server like Apache's. */
async function connected(takesContext: readonly boolean[], using = tracer) {
  const ensemble = new FakeEnsemble();
  const tree = new FakeTree();
  for (const path of ['/a', '/unsampled']) tree.write(path, '');
  ensemble.handler = tree.handler;
  const sent: Buffer[][] = [];
  const transport: Transport = {
    resolve: (host) => ensemble.resolve(host),
    open(target, events) {
      const frames: Buffer[] = [];
      let isAgreeing = takesContext[sent.push(frames) - 1];
      const received = (bytes: Uint8Array): void => {
        const frame = Buffer.concat(isAgreeing ? [bytes, mark] : [bytes]);
        if (isAgreeing) frame.writeInt32BE(frame.length - 4);
        isAgreeing = false;
        events.received(frame);
      };
      const link = ensemble.open(target, { ...events, received });
      const send = (bytes: Uint8Array): void => {
        frames.push(Buffer.from(bytes));
        if (frames.at(-1)!.readInt32BE(8) !== traceContext.opcode) link.send(bytes);
      };
      return { send, close: () => link.close() };
    },
  };
  const setup = start(ensemble, 'a:1', { transport, tracer: using });
  await setup.clock.settle();
  return { ...setup, sent };
}

describe('a client that traces', () => {
  it('differs only in the handshake if the server does not accept trace contexts', async () => {
    const [traced, plain] = [await connected([false]), await connected([false], untraced)];
    for (const { client } of [traced, plain]) await Promise.all([client.get('/a'), client.delete('/a')]);
    expect(traced.sent[0].slice(1)).toEqual(plain.sent[0].slice(1));
    expect(traced.sent[0][0].subarray(4)).toEqual(Buffer.concat([plain.sent[0][0].subarray(4), mark]));
  });

  it('sends the context of a sampled request ahead of it, under an xid that marks it', async () => {
    const { client, sent } = await connected([true]);
    await Promise.all([client.delete('/a'), client.delete('/unsampled')]);
    const frames = sent[0].slice(1).map((frame) => [frame.readInt32BE(4), frame.includes(traceparent)]);
    const marked = traceContext.firstXid + 1;
    expect(frames).toEqual([
      [marked, true],
      [marked, false],
      [2, false],
    ]);
  });

  it('negotiates with each server, also for a retried read', async () => {
    const { client, ensemble, clock, sent } = await connected([true, false, true]);
    for (let moves = 0; moves < 2; moves++) {
      ensemble.link.isUnresponsive = true;
      const repeated = client.get('/a');
      ensemble.link.fail();
      await clock.advance(2000);
      await repeated;
    }
    const isMarked = (frame: Buffer): boolean => frame.readInt32BE(4) >= traceContext.firstXid;
    expect(sent.map((frames) => frames.some((frame) => frame.includes(traceparent)))).toEqual([true, false, true]);
    expect(sent.map((frames) => frames.some(isMarked))).toEqual([true, false, true]);
    expect(sent[1].filter((frame) => frame.includes('/a'))).toHaveLength(2);
  });
});
