import { expect, it } from 'vitest';
import { LiveSettings, loadSettings } from '@corral/config';
import { diskPolicy } from './retention.ts';

const [gib, day, unlimited] = [2 ** 30, 86_400_000, Number.MAX_SAFE_INTEGER];

it.each([
  [{}, 20, { keep: 3, keepMin: 1, retainMs: day, bytesMax: 2 * gib, paceBytes: 2 * gib }],
  [{}, 100, { bytesMax: 10 * gib, paceBytes: Infinity }],
  [{}, Infinity, { bytesMax: 10 * gib, paceBytes: Infinity }],
  [{ 'history.maxSizeInMb': '1024' }, 1000, { bytesMax: gib, paceBytes: gib }],
  [{ 'autopurge.purgeInterval': '2' }, 20, { retainMs: 0, bytesMax: unlimited, paceBytes: Infinity }],
  [{ 'autopurge.snapRetainCount': '5' }, 20, { keep: 5, keepMin: 5, retainMs: 0, bytesMax: unlimited }],
  [{ 'autopurge.snapRetainCount': '10', 'history.retainHours': '24' }, 20, { keepMin: 10, paceBytes: 2 * gib }],
])('the settings %j on a volume of %d GiB mean %j', (given, size, expected) => {
  const settings = new LiveSettings(loadSettings({ dataDir: '/d', clientPort: 2181, ...given }));
  const volumes = { snapVolume: { bytes: size * gib, freeBytes: gib }, logVolume: undefined };
  expect(diskPolicy(settings, volumes)).toMatchObject(expected);
});
