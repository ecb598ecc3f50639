import dns from 'node:dns';
import { isIP } from 'node:net';
import { onTestFinished, vi } from 'vitest';

/** Replaces the lookups of names in this process for one test. The name `slow` hangs. Returns the names that were asked. */
export function mockLookup(addressOf: (name: string) => string | string[] | undefined): string[] {
  const asked: string[] = [];
  const real = dns.lookup;
  const lookup = (name: string, options: object, done: (...result: unknown[]) => void): void => {
    if (isIP(name) !== 0) return real(name, options, done);
    asked.push(name);
    const address = addressOf(name);
    if (name !== 'slow')
      process.nextTick(
        done,
        address === undefined ? new Error(`ENOTFOUND ${name}`) : null,
        [address].flat().map((one) => ({ address: one })),
      );
  };
  const spy = vi.spyOn(dns, 'lookup').mockImplementation(lookup as never);
  onTestFinished(() => spy.mockRestore());
  return asked;
}
