// Reads certificate fields that Node does not expose in the required form.

import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { superIdentity } from '@corral/core';
import type { Identity } from '@corral/core';
import { fieldsOf, tagOf, tags } from './asn1.ts';
import { nameText } from './distinguished-name.ts';

/** The subject as Java writes it. ACLs compare it as text, so every server of a mixed ensemble must spell it alike. */
export function subjectOf({ raw }: { readonly raw: Buffer }): string {
  // The subject is the fourth SEQUENCE, after signature algorithm, issuer and validity.
  return nameText(fieldsOf(raw).filter((field) => tagOf(field) === tags.sequence)[3]);
}

/** Certificate fields, made optional: Node omits those that a certificate lacks, despite its type declarations. */
type Fields = Partial<Pick<X509Certificate, 'subject' | 'subjectAltName' | 'keyUsage'>>;

const serverAuth = '1.3.6.1.5.5.7.3.1';
const clientAuth = '1.3.6.1.5.5.7.3.2';
const anyPurpose = '2.5.29.37.0';

/** A certificate can accept connections unless its extended key usage excludes serverAuth. */
export const canServe = ({ keyUsage = [serverAuth] }: Fields): boolean =>
  keyUsage.includes(serverAuth) || keyUsage.includes(anyPurpose);

/** A certificate can open connections unless its extended key usage excludes clientAuth. */
export const canDial = ({ keyUsage = [clientAuth] }: Fields): boolean =>
  keyUsage.includes(clientAuth) || keyUsage.includes(anyPurpose);

/**
 * True if the certificate's extended key usage excludes `purpose`. Unlike Java, OpenSSL does not accept
 * anyExtendedKeyUsage as a substitute.
 */
export const lacksPurpose = ({ keyUsage }: Fields, purpose: 'serverAuth' | 'clientAuth'): boolean =>
  keyUsage?.includes({ serverAuth, clientAuth }[purpose]) === false;

/** Legacy server certificates have their host in the CN. In a client-only certificate, the CN is a user instead. */
const isNamedBySubject = ({ subjectAltName = '', keyUsage = [serverAuth] }: Fields): boolean =>
  !/(^|, )(DNS|IP Address):/.test(subjectAltName) && keyUsage.includes(serverAuth);

/** The host names and addresses of a certificate. */
export function hostsOf(certificate: Fields): string[] {
  const { subjectAltName = '', subject = '' } = certificate;
  // Splitting the alternative names at commas is safe: Node quotes and escapes a name that contains a comma.
  const found = isNamedBySubject(certificate)
    ? subject.matchAll(/^CN=([\w.:*-]+)$/gm)
    : subjectAltName.matchAll(/(?:^|, )(?:DNS|IP Address):([^,"]+)/g);
  return Array.from(found, ([, host]) => host);
}

/** True if the certificate is valid for `host`. As in Java, the common name counts if there is no DNS name. */
export function namesHost(certificate: X509Certificate, host: string): boolean {
  const bare = host.replace(/\.$|%.*/, '');
  if (isIP(bare) !== 0) return certificate.checkIP(bare) !== undefined || hostsOf(certificate).includes(bare);
  const { subject, subjectAltName = '', keyUsage } = certificate;
  const names = hostsOf(/(^|, )DNS:/.test(subjectAltName) ? certificate : { subject, keyUsage });
  return names.some((name) => isIP(name) === 0 && matchesName(name.toLowerCase(), bare.toLowerCase()));
}

/** The certificate's host names, to resolve when it does not list a peer's IP address. */
export const namesOf = (certificate: Fields): string[] =>
  hostsOf(certificate)
    .filter((name) => isIP(name) === 0 && !name.includes('*'))
    .slice(0, lookupsMax);

const lookupsMax = 32;

/**
 * Matches a host against a certificate name as ZooKeeper does: one wildcard stands for any characters within a label.
 * OpenSSL's rule is stricter.
 */
function matchesName(pattern: string, host: string): boolean {
  const parts = pattern.split('*');
  if (parts.length !== 2) return pattern === host;
  const [prefix, suffix] = parts;
  const rest = host.slice(prefix.length);
  return host.startsWith(prefix) && rest.endsWith(suffix) && !rest.slice(0, rest.length - suffix.length).includes('.');
}

/** The identities of a client with this certificate subject; none if it is empty. */
export function identitiesOf(subject: string | undefined, superUsers: readonly string[]): Identity[] {
  if (subject === undefined || subject === '') return [];
  return [{ scheme: 'x509', id: subject }, ...(superUsers.includes(subject) ? [superIdentity] : [])];
}
