// Issues the certificates that the settings in tls.ts refer to.

import { join } from 'node:path';
import { CaDirectory, readPem } from '../security/ca-directory.ts';
import { clusterHosts, kubernetesSecret } from './kubernetes.ts';
import type { Files } from './machine.ts';
import type { Plan } from './plan.ts';

const authorityDays = 3650;
const days = 1825;

/**
 * Issues certificates in `dir`/certs, and returns the copies for each machine and for Kubernetes. An existing CA is
 * kept, because servers may already trust it.
 */
export async function certificateFiles(plan: Plan, dir: string): Promise<Files> {
  const files = new Map<string, string>();
  const secret = new Map<string, string>();
  for (const purpose of plan.tls) {
    const directory = new CaDirectory(join(dir, 'certs', purpose));
    if (!directory.exists) await directory.create(authorityDays);
    const local = purpose === 'clients' ? ['localhost', '127.0.0.1'] : [];
    const storesOf = async (name: string, hosts: readonly string[]): Promise<[string, string][]> => [
      [`${purpose}.pem`, readPem(await directory.issue({ name, hosts: [...hosts, ...local], days }))],
      [`${purpose}-ca.pem`, readPem(directory.caFile)],
      [`${purpose}-crl.pem`, readPem(directory.crlFile)],
    ];
    for (const { id, host } of plan.members)
      for (const [name, text] of await storesOf(`server-${id}`, [host])) files.set(`server-${id}/tls/${name}`, text);
    for (const [name, text] of await storesOf('kubernetes', clusterHosts(plan, purpose))) secret.set(name, text);
    if (purpose === 'clients') await directory.issue({ name: 'admin', days });
  }
  return secret.size === 0 ? files : files.set('kubernetes/secret.yaml', kubernetesSecret(secret));
}
