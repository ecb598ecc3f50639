// The slow cases: expiry and renewal of tickets, an unresponsive KDC, a crashed helper, and leaks.

import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@corral/client';
import { kerberos } from '@corral/client/kerberos';
import { expect, test } from 'vitest';
import { startServer } from '../../harness/fixtures.ts';
import { helperOf } from '../../harness/kdc.ts';
import { isLong } from '../../harness/tier.ts';
import { until } from '../../harness/wait.ts';
import { fileWith, started } from '../server/security/fixtures.ts';
import { connectOnce, logIn, saslIdOf, startKdc, startSite } from './fixtures.ts';

test('keytabs and renewable tickets outlive the first ticket; other tickets expire', async () => {
  const { kdc, service, address } = await startSite();
  const bob = await kdc.add('bob', '-maxlife', '20sec');
  const cached = async (...options: string[]) =>
    kerberos({ configFile: kdc.configFile, ticketCache: await kdc.kinit(bob, ...options) });
  const lasting = [kerberos(bob), await cached('-r', '1h')];
  for (const sasl of lasting) await logIn(address, sasl);
  const expiring = await cached('-l', '15s');
  await using established = await connectOnce(address, expiring);
  const token = await expiring.start('localhost').step(new Uint8Array(0));
  await sleep(23_000);
  for (const sasl of lasting) expect(await logIn(address, sasl)).toBe(bob.principal);
  await expect(logIn(address, expiring)).rejects.toThrow(/expired.*kinit/);
  expect(await saslIdOf(established)).toBe(bob.principal);
  // By default, a server accepts a ticket for five minutes after its end.
  const config = fileWith(readFileSync(kdc.configFile, 'utf8').replace('\n', '\nclockskew = 1\n'));
  await using strict = await started({ ...kdc.jaas({ Server: service }), 'java.security.krb5.conf': config });
  const late = logIn(`localhost:${strict.server.port}`, { start: () => ({ step: () => token }) });
  await expect(late).rejects.toMatchObject({ code: 'AuthFailed' });
  expect(strict.log()).toContain('Ticket expired');
});

test('a login gives up on a KDC that does not answer', async () => {
  const { kdc, alice, address } = await startSite();
  kdc.freeze();
  const timedOut = [{ attemptTimeout: 6000 }, { attemptTimeout: 60_000, timeout: 6000 }].map((limits) =>
    connect(address, { sasl: kerberos(alice), ...limits }).catch(String),
  );
  await expect(logIn(address, kerberos(alice))).rejects.toThrow('the KDC did not answer within');
  for (const error of await Promise.all(timedOut)) expect(error).toContain('check that the KDC');
});

test.each(['SIGKILL', 'SIGSTOP'])('a server replaces its helper after %s, and ends with it', async (signal) => {
  const kdc = await startKdc();
  const settings = { ...kdc.jaas({ Server: await kdc.add('zookeeper/localhost') }), threads: 1 };
  const [server, alice] = [await startServer({ settings }), await kdc.add('alice')];
  const { pid } = await helperOf(server.pid!);
  process.kill(pid, signal);
  await using client = await connect(`localhost:${server.port}`, { sasl: kerberos(alice), timeout: 120_000 });
  expect(await saslIdOf(client)).toBe(alice.principal);
  const { rss } = await helperOf(server.pid!);
  process.kill(server.pid!, 'SIGKILL');
  await until(() => rss() === 0);
});

test.runIf(isLong)('40,000 logins leak no memory', async () => {
  const kdc = await startKdc();
  const server = await startServer({ settings: kdc.jaas({ Server: await kdc.add('zookeeper/localhost') }) });
  const sasl = kerberos(await kdc.add('alice'));
  const logins = async (count: number): Promise<void> => {
    const one = async (): Promise<void> => (await connectOnce(`localhost:${server.port}`, sasl)).close();
    for (let done = 0; done < count; done += 20) await Promise.all(Array.from({ length: 20 }, one));
  };
  await logins(2000); // the helpers start, and compile their code
  const helpers = [await helperOf(server.pid!), await helperOf(process.pid)];
  const before = helpers.map(({ allocated }) => allocated());
  await logins(40_000);
  for (const [at, { allocated }] of helpers.entries()) {
    expect(allocated(), 'the helper still runs').toBeGreaterThan(0);
    // A leaked context or credential costs kilobytes a login. A heap that grows once by 8 MB costs 200 bytes.
    expect((allocated() - before[at]) / 40_000, 'bytes per login').toBeLessThan(500);
  }
});
