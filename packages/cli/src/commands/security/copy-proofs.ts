// Decides whether a text is an older copy of one of a CA's files. Only its content counts: operators put bundles and
// the files of other CAs under the same names.

import { X509Certificate, createPrivateKey } from 'node:crypto';
import { existsSync } from 'node:fs';
import { revokedBy } from '@corral/authority';
import { subjectOf } from '@corral/security';
import { readPem } from './ca-directory.ts';
import type { CaDirectory } from './ca-directory.ts';

type Verdict =
  | { readonly state: 'current' }
  | { readonly state: 'older'; readonly text: string }
  | { readonly state: 'kept' | 'other'; readonly reason: string };

export type Judge = (text: string, ca: CaDirectory) => Verdict | Promise<Verdict>;

const block = (label: string): string => `-----BEGIN ${label}-----[\\sA-Za-z\\d+/=]+-----END ${label}-----\\s*`;
const oneList = new RegExp(`^${block('X509 CRL')}$`);
const oneKeyStore = new RegExp(`^${block('PRIVATE KEY')}${block('CERTIFICATE')}$`);

const kept = (reason: string): Verdict => ({ state: 'kept', reason });
const other = (reason: string): Verdict => ({ state: 'other', reason });

/** True for the same PEM text, and for a bundle that has it, whatever their line ends. */
const contains = (text: string, part: string): boolean =>
  text.replaceAll(/\s/g, '').includes(part.replaceAll(/\s/g, ''));

/** Whom to trust is the operator's decision, so this never has a replacement. */
export const judgeTrustStore: Judge = (text, { caFile }) =>
  contains(text, readPem(caFile)) ? { state: 'current' } : kept(`it lacks the CA ${caFile}`);

/** An older copy is one list that this CA has signed, with no revocation that the present list lacks. */
export const judgeList: Judge = async (text, { caFile, crlFile }) => {
  const [authority, present] = [readPem(caFile), readPem(crlFile)];
  if (contains(text, present)) return { state: 'current' };
  if (!oneList.test(text)) return kept(`it is not a single revocation list; put ${crlFile} into it yourself`);
  const [before, now] = [await revokedBy(authority, text), await revokedBy(authority, present)];
  if (before === undefined) return kept(`it is the revocation list of another CA than ${caFile}`);
  if (now === undefined) return kept(`${crlFile} is not the revocation list of ${caFile}`);
  if (!before.every((serial) => now.includes(serial)))
    return kept(`it revokes a certificate that ${crlFile} does not; this CA's directory may be an old copy`);
  return { state: 'older', text: present };
};

/** An older copy is one key with its certificate, which this CA issued before the holder's present one. */
export const judgeKeyStore: Judge = (text, ca) => {
  if (!oneKeyStore.test(text)) return other('it is not a single key with its certificate, as corral certs writes them');
  const issued = ca.issued();
  const rankOf = ({ raw }: X509Certificate): number => issued.findIndex((one) => one.raw.equals(raw));
  const certificate = new X509Certificate(text);
  if (rankOf(certificate) < 0) return other(`${ca.caFile} has not issued its certificate`);
  if (!certificate.checkPrivateKey(createPrivateKey(text))) return other('its key does not belong to its certificate');
  const name = subjectOf(certificate).slice('CN='.length);
  const file = ca.fileOf(name);
  if (existsSync(file) && rankOf(ca.certificateOf(name)) > rankOf(certificate))
    return { state: 'older', text: readPem(file) };
  if (!ca.hasRevoked(certificate)) return { state: 'current' };
  return other(`the certificate of ${name} is revoked; issue a new one, or delete the directory if the server is gone`);
};
