// The reference implementation of an OCI registry on loopback, with TLS and a login like a public one.

import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createAuthority, issue } from '@corral/authority';
import { aptInstall } from '../../harness/install.ts';
import { run } from '../../harness/process.ts';
import { startUntil } from '../background.ts';

export const ociLogin = { OCI_USERNAME: 'owner', OCI_PASSWORD: 'rehearsal' };

/** Clients must trust `dir`/ca.crt. Resolves to the function that stops the registry. */
export async function startOciRegistry(dir: string, port: number): Promise<() => Promise<void>> {
  mkdirSync(dir);
  await aptInstall(['apache2-utils']);
  // Installing this package would start a registry on all addresses.
  await run('apt-get', ['download', 'docker-registry'], { cwd: dir });
  await run('dpkg-deb', ['--extract', readdirSync(dir)[0], '.'], { cwd: dir });
  await run('htpasswd', ['-Bbc', 'users', ociLogin.OCI_USERNAME, ociLogin.OCI_PASSWORD], { cwd: dir });
  const authority = await createAuthority(1);
  const { cert, key } = await issue(authority, { name: 'registry', hosts: ['127.0.0.1'], days: 1 });
  const config = {
    version: '0.1',
    storage: { filesystem: { rootdirectory: join(dir, 'storage') } },
    auth: { htpasswd: { realm: 'rehearsal', path: 'users' } },
    http: { addr: `127.0.0.1:${port}`, tls: { certificate: 'own.pem', key: 'own.pem' } },
  };
  writeFileSync(join(dir, 'ca.crt'), authority.cert);
  writeFileSync(join(dir, 'own.pem'), cert + key);
  writeFileSync(join(dir, 'config.yaml'), JSON.stringify(config));
  const command = [join(dir, 'usr/bin/docker-registry'), 'serve', 'config.yaml'];
  return (await startUntil(command, [/listening on/], { cwd: dir })).close;
}
