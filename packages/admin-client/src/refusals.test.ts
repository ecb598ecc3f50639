import { expect, it } from 'vitest';
import { notServingText } from './not-serving.ts';
import { refusalIn } from './refusals.ts';

it.each([
  ['Not authorized', 'denied'],
  ['Not authenticated', 'denied'],
  ['Auth info is missing for the command', 'no identity'],
  ['This ZooKeeper instance is not currently serving requests\n', 'not serving'],
  [notServingText({ reason: 'the disk hangs', stall: 'disk' }), 'not serving'],
  ['mntr is not executed because it is not in the whitelist.\n', 'not whitelisted'],
  ['Unknown command: txn_log', 'unknown command'],
  ['Rate limit exceeded', 'rate limit'],
  ['/jobs/not currently serving\n\t0x1\n', undefined],
  ['/a\n\t0x1\n/wchp is not executed\n', undefined],
  [null, undefined],
])('%j is the refusal %s', (text, expected) => {
  expect(refusalIn(text)).toBe(expected);
});
