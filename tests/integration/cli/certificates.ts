// A certificate authority of any age, and a server that uses it, for one test.

import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { createAuthority, issue, keyStoreOf, revocationList } from '@corral/authority';
import { tempDir } from '../../harness/scoped.ts';
import { started } from '../server/security/fixtures.ts';
import { runLine } from './corral.ts';
import type { Ran } from './corral.ts';

const dayMs = 86_400_000;
const ageDays = 1000;

/** The CA and each holder's certificate are 1,000 days old, and have the given number of days left. */
export async function agedAuthority(caDaysLeft: number, holders: Readonly<Record<string, number>>) {
  const dir = tempDir();
  const file = (name: string): string => join(dir, name);
  const then = Date.now() - (ageDays - 0.5) * dayMs;
  const authority = await createAuthority(ageDays + caDaysLeft, then);
  writeFileSync(file('ca.key'), authority.key);
  writeFileSync(file('ca.pem'), authority.cert);
  writeFileSync(file('crl.pem'), await revocationList(authority, []));
  for (const [name, daysLeft] of Object.entries(holders)) {
    const hosts = name === 'zk' ? ['127.0.0.1'] : [];
    const credentials = await issue(authority, { name, hosts, days: ageDays + daysLeft }, then);
    appendFileSync(file('issued.pem'), credentials.cert);
    writeFileSync(file(`${name}.pem`), keyStoreOf(credentials));
  }
  const corral = (line: string): Promise<Ran> => {
    const stores = ['ca', ...Object.keys(holders)]
      .map((name) => file(`${name}.pem`))
      .filter((store) => existsSync(store));
    const files = Object.fromEntries(stores.map((store) => [store, readFileSync(store)]));
    return runLine(line.split(' '), { files }, { CORRAL_CONFIG: file('contexts.json') });
  };
  return { file, corral, certs: (line: string) => corral(`certs ${line} --dir ${dir}`) };
}

/** A server with the certificate of `zk`, and a context for each holder. */
export async function serving(caDaysLeft: number, holders: Readonly<Record<string, number>>, threads = 0) {
  const { file, corral } = await agedAuthority(caDaysLeft, holders);
  const { server, log } = await started({
    secureClientPort: 0,
    secureClientPortAddress: '127.0.0.1',
    threads,
    'ssl.keyStore.location': file('zk.pem'),
    'ssl.trustStore.location': file('ca.pem'),
    'ssl.crl.location': file('crl.pem'),
  });
  onTestFinished(() => server.stop());
  const address = `127.0.0.1:${server.securePort}`;
  for (const name of Object.keys(holders))
    await corral(`context add ${name} ${address} --ca ${file('ca.pem')} --cert ${file(`${name}.pem`)}`);
  const as = (name: string, line: string) => corral(`${line} --context ${name} --timeout 5m`);
  const warnings = (): string[] =>
    log()
      .split('\n')
      .filter((line) => line.includes(' expires at '));
  return { file, address, corral, as, warnings };
}
