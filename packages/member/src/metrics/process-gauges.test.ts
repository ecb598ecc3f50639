import { expect, test } from 'vitest';
import { clientsMax } from './process-gauges.ts';

test('clients never take the file descriptors that the log needs', () => {
  expect(clientsMax(0, 20_000)).toBe(19_488);
  expect(clientsMax(0, 300)).toBe(150);
  expect(clientsMax(5000, 1024)).toBe(512);
  expect(clientsMax(50, 1024)).toBe(50);
  expect(clientsMax(0, -1)).toBe(0);
  expect(clientsMax(0) > 0, 'only Linux reports its limit').toBe(process.platform === 'linux');
});
