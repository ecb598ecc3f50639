import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Logger } from '@corral/platform';
import { ClientCertificates } from './client-certificates.ts';

const dayMs = 86_400_000;

beforeEach(() => void vi.useFakeTimers({ now: Date.parse('2030-01-01T00:00:00Z') }));
afterEach(() => void vi.useRealTimers());

function started() {
  const lines: string[] = [];
  const certificates = new ClientCertificates();
  certificates.start({ warn: (_: unknown, line: string) => void lines.push(line) } as unknown as Logger);
  const connect = (subject: string, days: number) => {
    const connection = { address: '10.0.0.1' };
    certificates.opened(connection, { subject, expiresAt: Date.now() + days * dayMs });
    return connection;
  };
  return { lines, certificates, connect };
}

it('logs an expiring subject once a day, however often it connects', () => {
  const { lines, certificates, connect } = started();
  for (let count = 0; count < 5; count++) certificates.closed(connect('CN=app', 4));
  connect('CN=fresh', 700);
  expect(lines).toEqual(['the client certificate CN=app expires at 2030-01-05T00:00:00.000Z; renew it']);
  vi.advanceTimersByTime(dayMs);
  expect(lines).toHaveLength(1);
  connect('CN=app', 3);
  expect(lines).toHaveLength(2);
});

it('logs a client that has stayed connected since long before, until it leaves', () => {
  const { lines, certificates, connect } = started();
  const connection = connect('CN=app', 100);
  vi.advanceTimersByTime(70 * dayMs);
  expect(lines).toEqual([]);
  vi.advanceTimersByTime(2 * dayMs);
  expect([lines.length, certificates.daysLeft()]).toEqual([2, 28]);
  certificates.closed(connection);
  vi.advanceTimersByTime(dayMs);
  expect([lines.length, certificates.daysLeft()]).toEqual([2, undefined]);
});

it('bounds the lines of a day, and says so', () => {
  const { lines, connect } = started();
  for (let pod = 0; pod < 1000; pod++) connect(`CN=pod-${pod}`, 1);
  expect(lines.slice(100)).toEqual([expect.stringContaining('no more are logged today')]);
});

it('counts no client without a certificate', () => {
  const { certificates } = started();
  certificates.opened({ address: '10.0.0.1' }, {});
  expect(certificates.daysLeft()).toBeUndefined();
});
