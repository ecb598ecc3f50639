import { expect, it } from 'vitest';
import { SessionRing, batchSize, endedMax } from './session-ring.ts';

const newRing = () =>
  new SessionRing<{ id: bigint; text: string }>({
    slotBytes: 8,
    pack: ({ text }) => (text === 'open' ? undefined : text),
    unpack: (text, id) => ({ id, text }),
  });

it('finds and lists the newest records through several laps, whatever their form', () => {
  const ring = newRing();
  const all = Array.from({ length: 2.5 * endedMax }, (_, n) => ({
    id: BigInt.asIntN(64, (BigInt(n % 255) << 56n) + BigInt(n >> 4)),
    text: [`${n}`, 'open', `节点节${n}`, '12345678'][n % 4],
  }));
  const isRemoved = (n: number) => n % 7 === 0;
  for (const [n, record] of all.entries()) {
    ring.push(record.id, record);
    if (isRemoved(n)) ring.remove(record.id);
  }
  const kept = all.filter((_, n) => n >= all.length - endedMax && !isRemoved(n));
  expect(all.flatMap(({ id }) => ring.find(id) ?? [])).toEqual(kept);
  expect(ring.size).toBe(kept.length);
  expect(ring.before(Infinity, Infinity)).toEqual(kept.toReversed());
  expect(ring.before(all.length, 1)).toEqual([all.at(-2)]);
});

it('releases the object once it can be packed', () => {
  const [ring, record] = [newRing(), { id: 1n, text: 'open' }];
  const serial = ring.push(1n, record);
  for (let n = 0; n < batchSize; n++) ring.push(2n, { id: 2n, text: 'other' });
  expect(ring.find(1n)).toBe(record);
  ring.update(serial, Object.assign(record, { text: 'closed' }));
  expect(ring.find(1n)).toEqual(record);
  expect(ring.find(1n)).not.toBe(record);
});
