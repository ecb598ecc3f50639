// Certificates that Corral has not made: RSA from openssl, with long subjects, and with the place of their revocation list
// in them, which is the only way for Apache to find it.

import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../../harness/process.ts';

const configOf = (dir: string): string => `
[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
certificate = ca.pem
private_key = ca.key
serial = serial
default_md = sha256
default_days = 30
default_crl_days = 30
policy = any
copy_extensions = copy
x509_extensions = issued
[any]
countryName = supplied
organizationName = supplied
commonName = supplied
emailAddress = supplied
[issued]
crlDistributionPoints = URI:file://${dir}/crl.pem
`;

/** The identity of alice.pem. */
export const alice = 'x509:1.2.840.113549.1.9.1=#1603614062,CN=alice,O=Acme\\, Inc.,C=DE';

/** Writes ca.pem, crl.pem, and the key stores server, alice, expired, elsewhere, revoked and untrusted as *.pem. */
export async function makeCertificates(dir: string): Promise<void> {
  const openssl = (words: string, ...more: string[]) => run('openssl', [...words.split(' '), ...more], { cwd: dir });
  const addKey = (name: string): void => appendFileSync(join(dir, `${name}.pem`), readFileSync(join(dir, 'key')));
  for (const [name, text] of Object.entries({ config: configOf(dir), index: '', serial: '01\n' }))
    writeFileSync(join(dir, name), text);
  await openssl('req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.pem -subj /CN=ca');
  // It names the authority as its issuer, or clients would not even show it.
  await openssl(
    'req -x509 -newkey rsa:2048 -nodes -keyout key -out untrusted.pem -subj /CN=ca -addext subjectAltName=IP:127.0.0.1',
  );
  addKey('untrusted');
  for (const name of ['server', 'alice', 'expired', 'elsewhere', 'revoked']) {
    const host = `subjectAltName=IP:${name === 'elsewhere' ? '192.0.2.1' : '127.0.0.1'}`;
    await openssl(
      `req -new -key key -out request -addext ${host} -subj`,
      `/C=DE/O=Acme, Inc./CN=${name}/emailAddress=a@b`,
    );
    const end = name === 'expired' ? ['-enddate', '20200201000000Z'] : [];
    await openssl(`ca -config config -batch -notext -in request -out ${name}.pem -startdate 20200101000000Z`, ...end);
    addKey(name);
  }
  await openssl('ca -config config -revoke revoked.pem');
  await openssl('ca -config config -gencrl -out crl.pem');
}
