import { expect, test } from 'vitest';
import type { Logger } from '@corral/platform';
import { handshakeReporter, reporterOf } from './core-notes.ts';

const loginReporter = (logger: Logger) => {
  const report = reporterOf(logger);
  return (address: string, reason: string) => report({ kind: 'authFailed', scheme: 'sasl', address, reason });
};

test.each([loginReporter, handshakeReporter])('retries do not hide the next reason of an address: %#', (reporter) => {
  const lines: unknown[] = [];
  const report = reporter({ warn: (...line: unknown[]) => lines.push(line) } as unknown as Logger, 'quorum port');
  for (let attempt = 0; attempt < 100; attempt++) report('127.0.0.1', `cause${Math.floor(attempt / 10)}`);
  expect(JSON.stringify(lines).match(/cause\d/g)).toEqual(['cause0', 'cause1', 'cause2', 'cause3', 'cause4']);
});
