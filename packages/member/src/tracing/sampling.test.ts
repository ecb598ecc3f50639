import { traceContext } from '@corral/protocol';
import type { SessionId, Zxid } from '@corral/protocol';
import { describe, expect, it } from 'vitest';
import { Sampler } from './sampling.ts';
import type { SamplingOptions } from './sampling.ts';

const { firstXid } = traceContext;
const sampler = (options: Partial<SamplingOptions> = {}): Sampler =>
  new Sampler({ rate: 0.01, perSecond: 1e9, trustsClients: true, skipped: () => undefined, ...options });
const header = (counter: number, cxid = 1, time = 0) => ({
  clientId: 1n as SessionId,
  cxid,
  zxid: (3 * 2 ** 32 + counter) as Zxid,
  time,
});
const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i);
const traceparent = (n: number): string => `00-${'a'.repeat(32)}-${(n + 1).toString(16).padStart(16, '0')}-01`;
const caller = () => ({ id: 1, address: '127.0.0.1', session: undefined });

describe('sampling', () => {
  it('takes the share that is set, of reads and of writes, and never a ping', () => {
    const one = sampler();
    for (const choose of [(i: number) => one.write(header(i)), (i: number) => !one.skipsRead(i) && one.read(i)]) {
      const share = upTo(200_000).filter(choose).length / 200_000;
      expect(Math.abs(share - 0.01)).toBeLessThan(0.002);
    }
    expect([-2, 1].map((xid) => sampler({ rate: 1 }).skipsRead(xid))).toEqual([true, false]);
    expect(upTo(1000).filter((i) => sampler({ rate: 0 }).write(header(i)))).toEqual([]);
  });

  it('lets two members choose the same writes over the limit, although only one of them serves reads', () => {
    const [busy, idle] = [sampler({ rate: 0.5, perSecond: 10 }), sampler({ rate: 0.5, perSecond: 10 })];
    const atBusy = upTo(3000).filter((i) => (busy.skipsRead(i) || busy.read(i), busy.write(header(i, 1, i))));
    expect(atBusy).toHaveLength(30);
    expect(upTo(3000).filter((i) => idle.write(header(i, 1, i)))).toEqual(atBusy);
  });
});

describe('a client that asks for every trace', () => {
  it('gets no more than the limit, and leaves room for the sample and for slow requests', () => {
    let skipped = 0;
    const one = sampler({ rate: 1, perSecond: 100, skipped: () => skipped++ });
    expect(upTo(100_000).filter((i) => one.write(header(i, firstXid + i)))).toHaveLength(100);
    expect([skipped, one.write(header(0)), one.slow(0)]).toEqual([99_900, 'rate', 'slow']);
  });

  it('gets none where clients are not trusted', () => {
    const one = sampler({ rate: 0, trustsClients: false });
    expect([one.read(firstXid), one.write(header(1, firstXid))]).toEqual([undefined, undefined]);
  });

  it('has 128 contexts kept, and takes none from another client', () => {
    const [one, greedy, modest] = [sampler(), caller(), caller()];
    one.keepContext(modest, firstXid, traceparent(7));
    for (const i of upTo(100_000)) one.keepContext(greedy, firstXid + i, traceparent(i));
    expect(upTo(100_000).filter((i) => one.takeContext(greedy, firstXid + i))).toEqual(upTo(128));
    expect(one.takeContext(modest, firstXid)?.spanId).toBe('0000000000000008');
  });

  it('has the contexts of refused requests dropped, also where the xids start over', () => {
    const [one, client] = [sampler(), caller()];
    for (const i of upTo(128)) one.keepContext(client, 2 ** 31 - 128 + i, traceparent(i));
    expect(one.takeContext(client, firstXid)).toBeUndefined();
    one.keepContext(client, firstXid + 1, traceparent(0));
    expect(one.takeContext(client, firstXid + 1)).toBeDefined();
  });

  it.each(['', 'x'.repeat(1e6), traceparent(-1), traceparent(1).replace(/01$/, '00'), `${traceparent(1)}\n`])(
    'has a context ignored that is malformed or not sampled (%#)',
    (text) => {
      const [one, client] = [sampler(), caller()];
      one.keepContext(client, firstXid, text);
      expect(one.takeContext(client, firstXid)).toBeUndefined();
    },
  );
});
