import { describe, expect, it } from 'vitest';
import { loadSettings } from '@corral/config';
import { explainAdminError, explainStartError } from './start-errors.ts';

const loaded = loadSettings(
  {
    dataDir: '/data',
    clientPort: 2181,
    clientPortAddress: '10.0.0.9',
    'metricsProvider.httpPort': 7000,
    'server.1': 'zk1:2888:3888',
    'server.2': 'zk2:2888:3888',
    'server.3': 'zk3:2888:3888',
  },
  (path) => (path === '/data/myid' ? '1' : undefined),
);
const failure = (facts: Readonly<Record<string, string | number>>): Error =>
  Object.assign(new Error('it failed'), facts);
/** One sentence with a location and advice. */
const sentence =
  /^(?!.*\n)(?=.*(\/|port |zk1|10\.0\.0\.9)).*\b(choose|change|correct|stop|give|free up|create|move|check|name)\b/;

describe('a startup error gives advice in one sentence', () => {
  const files = 'EACCES EPERM EROFS ENOSPC EDQUOT ENOTDIR EEXIST ELOOP ENAMETOOLONG EISDIR ENOENT EIO'.split(' ');
  it.each(files)('about a file: %s', (code) => {
    for (const syscall of ['open', 'mkdir', 'rename']) {
      expect(explainStartError(failure({ code, syscall, path: '/data/version-2' }), loaded)).toMatch(sentence);
      const moved = failure({ code, syscall, path: '/data/.tmp', dest: '/data/snapshot.0' });
      expect(explainStartError(moved, loaded)).toMatch(/\/data\/snapshot\.0/);
    }
  });

  it.each(['EADDRINUSE', 'EADDRNOTAVAIL', 'EACCES', 'ENOTFOUND', 'EAI_AGAIN'])('about an address: %s', (code) => {
    const syscall = /^E(NOT|AI)/.test(code) ? 'getaddrinfo' : 'listen';
    for (const [address, port] of [
      ['10.0.0.9', 2181],
      ['zk1', 2888],
      ['zk1', 3888],
    ] as const) {
      const text = explainStartError(failure({ code, syscall, address, port }), loaded);
      expect(text).toMatch(sentence);
      if (code === 'EADDRINUSE') expect(text).toContain(`port ${port}`);
    }
    const hosts = { 8080: '127.0.0.1', 7000: '0.0.0.0' };
    for (const port of [8080, 7000] as const) {
      const where = syscall === 'listen' ? { address: hosts[port], port } : { hostname: hosts[port] };
      const text = explainAdminError(failure({ code, syscall, ...where }), loaded.config);
      expect(text).toMatch(
        port === 8080 ? /(choose|correct) .*admin\.server/ : /(choose|correct) .*metricsProvider\.http/,
      );
    }
  });
});
