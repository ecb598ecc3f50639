// The TLS settings of `corral init`. Members and clients have separate CAs, so that a client certificate is not valid
// on the quorum ports.

import type { Plan, Purpose } from './plan.ts';

export const adminPort = 8080;

export const adminPortNotice =
  `These files open the admin port, ${adminPort}, to other machines (admin.certificates=clients): anyone gets probes and ` +
  'metrics, and only certs/clients/admin.pem administers from there. On a server, root and its user can too.';

const storeLines = (prefix: string, dir: string, purpose: Purpose): string[] => [
  `${prefix}.keyStore.location=${dir}/${purpose}.pem`,
  `${prefix}.trustStore.location=${dir}/${purpose}-ca.pem`,
  `${prefix}.crl.location=${dir}/${purpose}-crl.pem`,
];

/** The TLS settings for zoo.cfg, with the key stores and CA certificates located in `dir`. */
export function tlsLines({ tls, ports }: Pick<Plan, 'tls' | 'ports'>, dir: string): string[] {
  const lines = {
    members: [
      '# Members encrypt their traffic and check the certificates of each other.',
      'sslQuorum=true',
      ...storeLines('ssl.quorum', dir, 'members'),
    ],
    clients: [
      '# Clients need TLS and a certificate. The holder of admin.pem may do everything.',
      `secureClientPort=${ports.client}`,
      ...storeLines('ssl', dir, 'clients'),
      'X509AuthenticationProvider.superUser=CN=admin',
      '# Requires a certificate even if a wrong server line opens a plaintext port.',
      'enforce.auth.enabled=true',
      'enforce.auth.schemes=x509',
      '# Opens the admin port to other machines: probes and metrics for anyone, administration for admin.pem.',
      'admin.certificates=clients',
    ],
  };
  return tls.flatMap((purpose) => lines[purpose]);
}
