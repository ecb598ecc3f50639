import { expect, test } from 'vitest';
import { SourceFailed, together } from './source.ts';

test.each([
  [['ConnectFailed', 'ConnectFailed'], 'ConnectFailed'],
  [['ConnectFailed', 'Refused'], 'Refused'],
  [['ConnectFailed', 'Refused', 'NoAuth'], 'NoAuth'],
  [['ConnectFailed', 'NoAuth', 'Refused'], 'NoAuth'],
] as const)('after %j, a backup fails with %s', (codes, expected) => {
  const errors = codes.map((code, at) => new SourceFailed([{ at: `zk${at}:8080`, reason: code, code }]));
  expect(together(errors).code).toBe(expected);
});
