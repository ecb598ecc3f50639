import { expect, it, onTestFinished, vi } from 'vitest';
import type { Logger } from '@corral/platform';
import { refusalProbe } from './refusal-log.ts';

it('logs each address and reason once a minute, also during a flood of another reason', () => {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const [info, warn] = [vi.fn(), vi.fn()];
  const probe = refusalProbe({ info, warn } as unknown as Logger, 1000);
  for (let host = 0; host < 1000; host++) probe.refused(`fd00::${host}`, 'noLeader');
  for (const address of ['a', 'a', 'b']) probe.tooLong(address, 2000);
  for (const session of ['0x1', '0x2']) probe.refused('a', 'sessionPassword', { session });
  clock.mockReturnValue(60_000);
  probe.tooLong('a', -5);
  const tooLong = 'a client sent a request of 2000 bytes, and its connection was closed: jute.maxbuffer allows 1000';
  expect(info).toHaveBeenCalledTimes(256);
  expect(warn.mock.calls).toEqual([
    [{ address: 'a' }, tooLong],
    [{ address: 'b' }, tooLong],
    [{ address: 'a', reason: 'the session password is wrong', session: '0x1' }, 'connection refused'],
    [{ address: 'a', alsoBefore: 1 }, expect.stringContaining('an invalid frame length')],
  ]);
});

it.each(['GET /', 'HEAD /', 'POST /', 'PUT /', 'PATCH /', 'DELETE /', 'OPTIONS *', 'PRI * HTTP/2.0'])(
  'sends `%s` to the admin port, and still logs a long request of that address',
  (request) => {
    const warn = vi.fn();
    const probe = refusalProbe({ warn } as unknown as Logger, 1000);
    probe.tooLong('a', Buffer.from(request).readInt32BE());
    probe.tooLong('a', 2000);
    const [http, long] = warn.mock.calls.map(([, message]) => message as string);
    expect(http).toMatch(/an HTTP request to the client port.*admin\.serverPort/);
    expect(http).not.toContain('jute.maxbuffer');
    expect(long).toContain('jute.maxbuffer allows 1000');
  },
);
