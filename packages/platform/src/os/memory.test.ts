import { expect, test } from 'vitest';
import { hardMemoryLimit, memoryHigh } from './memory.ts';

const v2 = '0::/slice/service\n';
const v1 = '5:cpu:/other\n4:memory:/docker/id\n0::/\n';

const reader =
  (cgroups: string, files: Record<string, string>) =>
  (file: string): string =>
    file === '/proc/self/cgroup' ? cgroups : (files[file.replace('/sys/fs/cgroup/', '')] ?? '');

test.each<[string, string, Record<string, string>, number]>([
  ['physical memory', '', {}, 1000],
  ['physical memory below a limit', v2, { 'slice/service/memory.max': '2000\n' }, 1000],
  ["a parent's limit", v2, { 'slice/service/memory.max': 'max\n', 'slice/memory.max': '300\n' }, 300],
  ['that of a cgroup namespace', '0::/\n', { 'memory.max': '400\n', 'memory.high': '100\n' }, 400],
  ['no soft limit', v1, { 'memory/memory.limit_in_bytes': '800\n', 'memory/memory.soft_limit_in_bytes': '9\n' }, 800],
  ["a hidden parent's limit", v1, { 'memory/memory.stat': 'rss 1\nhierarchical_memory_limit 500\n' }, 500],
  [
    'RLIMIT_DATA',
    v2,
    { '/proc/self/limits': 'Max file size  7  7  bytes\nMax data size  600  unlimited  bytes\n' },
    600,
  ],
  [
    'RLIMIT_DATA less the code range',
    v2,
    {
      '/proc/self/limits': `Max data size  ${2 ** 29 + 700}`,
      '/proc/self/maps': '0-1fd00000 rwxp\n20000000-40000000 rw-p',
    },
    700,
  ],
])('the limit is %s', (_, cgroups, files, expected) => {
  expect(hardMemoryLimit(reader(cgroups, files), 1000, 0)).toBe(expected);
});

test('the limit that Node reports counts, unless it is a soft one', () => {
  const files: Record<string, string> = { '/proc/self/cgroup': '0::/', '/sys/fs/cgroup/memory.high': '300\n' };
  expect([200, 300].map((bytes) => hardMemoryLimit((file) => files[file] ?? '', 1000, bytes))).toEqual([200, 1000]);
});

test.each<[string, string, Record<string, string>, number]>([
  ['unset', v2, { 'slice/service/memory.high': 'max\n' }, Infinity],
  ["a parent's", v2, { 'slice/service/memory.high': '400\n', 'slice/memory.high': '300\n' }, 300],
  ['not the soft limit of cgroup v1', v1, { 'memory/memory.soft_limit_in_bytes': '9\n' }, Infinity],
])('memory.high is %s', (_, cgroups, files, expected) => {
  expect(memoryHigh(reader(cgroups, files))).toBe(expected);
});
