// Predicts why other members would reject this server's certificates. The actual checks are in net/tls.ts.

import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { isLoopbackAddress } from '@corral/platform';
import { systemNames } from '@corral/protocol';
import type { Member } from '@corral/protocol';
import type { Tls, TlsContext } from './tls-context.ts';
import { hostsOf, lacksPurpose, namesHost, namesOf } from './x509.ts';

const unnamedHosts = (own: Member | undefined, certificate: X509Certificate): string[] =>
  (own?.addresses ?? [])
    .map(({ host }) => host)
    .filter((host) => !['0.0.0.0', '::'].includes(host) && !namesHost(certificate, host));

/** The host names to resolve when the server.N line has an IP address and the certificate a name, or the reverse. */
export const namesToLookUp = (own: Member | undefined, certificate: X509Certificate): string[] =>
  unnamedHosts(own, certificate).flatMap((host) => {
    if (isIP(host) !== 0) return namesOf(certificate);
    return hostsOf(certificate).some((one) => isIP(one) !== 0) ? [host] : [];
  });

function matchesByAddress(certificate: X509Certificate, host: string): boolean {
  const addressesOf = (name: string): readonly string[] => systemNames(process).resolver.lastKnown(name);
  if (isIP(host) === 0) return addressesOf(host).some((address) => namesHost(certificate, address));
  return namesOf(certificate)
    .flatMap(addressesOf)
    .some((address) => address === host || [address, host].every(isLoopbackAddress));
}

/**
 * Lists why other members would reject this server's certificates, using cached DNS results. `dials` is false if this
 * server accepts TLS but still connects in plaintext.
 */
export function certificateProblems(
  own: Member | undefined,
  tls: Tls,
  { certificate, dialing }: TlsContext,
  dials: boolean,
): string[] {
  const problems = (tls.verifiesHosts ? unnamedHosts(own, certificate) : [])
    .filter((host) => !matchesByAddress(certificate, host))
    .map(
      (host) =>
        `its certificate does not name ${host}, the host of server.${own!.sid}; issue one that does, or set ssl.quorum.hostnameVerification=false`,
    );
  const lacking = (purpose: string): string => `no certificate in its key store allows ${purpose}; add one`;
  if (dials && lacksPurpose(certificate, 'serverAuth')) problems.push(lacking('serverAuth'));
  if (dials && tls.clientAuth !== 'none') {
    if (lacksPurpose(dialing.certificate, 'clientAuth'))
      problems.push(`${lacking('clientAuth')}, or set ssl.quorum.client.keyStore.location`);
    else if (tls.verifiesCallers && hostsOf(dialing.certificate).length === 0)
      problems.push(
        'its client certificate names no host; issue one that does, or set ssl.quorum.clientHostnameVerification=false',
      );
  }
  return problems.map((problem) => `the other members will refuse this server: ${problem}`);
}
