// A Kerberos login from an installed command to its own server. Each side starts its helper from the installed files.

import { expect, onTestFinished } from 'vitest';
import { startServer } from '../harness/fixtures.ts';
import { Kdc } from '../harness/kdc.ts';
import { run } from '../harness/process.ts';

export async function expectKerberosLogin(command: string): Promise<void> {
  const kdc = await Kdc.start();
  onTestFinished(() => kdc.close());
  const settings = {
    ...kdc.jaas({ Server: await kdc.add('zookeeper/localhost') }),
    sessionRequireClientSASLAuth: true,
  };
  const { port } = await startServer({ settings, wrap: ([, [, ...args]]) => [command, args] });
  const env = { ...kdc.env, KRB5CCNAME: await kdc.kinit(await kdc.add('alice')) };
  expect(await run(command, ['ls', '/', '-s', `localhost:${port}`, '--auth', 'kerberos'], { env })).toBe('zookeeper\n');
}
