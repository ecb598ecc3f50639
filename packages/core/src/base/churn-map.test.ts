import { expect, test } from 'vitest';
import { ChurnMap } from './churn-map.ts';

test('entries and their order survive the copies', () => {
  const [map, model] = [new ChurnMap<number, number>(), new Map<number, number>()];
  for (let i = 0; i < 3000; i++) {
    for (const one of [map, model]) one.set((i * 7) % 50, i);
    expect(map.delete((i * 11) % 53)).toBe(model.delete((i * 11) % 53));
    expect([...map].join()).toBe([...model].join());
  }
});
