// Sums up whom a TLS context trusts, so that members can be compared. Equivalent files give the same hashes: the order,
// the format, duplicates, and the dates and signatures of CAs and revocation lists do not count.

import { createHash } from 'node:crypto';
import type { X509Certificate } from 'node:crypto';
import type { TlsContext } from './tls-context.ts';

type TrustSummary = Readonly<Record<'cas' | 'cas_hash' | 'revocations' | 'revocations_hash', number>>;

/** Few enough bits for a metric, which is a double. It detects mistakes, and authenticates nothing. */
export const hashOfSet = (items: Iterable<string>): number =>
  createHash('sha256')
    .update(JSON.stringify([...new Set(items)].sort()))
    .digest()
    .readUInt32BE();

const identityOf = ({ subject, publicKey }: X509Certificate): string =>
  `${subject} ${publicKey.export({ type: 'spki', format: 'der' }).toString('base64')}`;

/** The gauge `cas_hash` of a server that trusts exactly these CAs. */
export const hashOfCas = (cas: readonly X509Certificate[]): number => hashOfSet(cas.map(identityOf));

const summaries = new WeakMap<TlsContext, TrustSummary>();

/** Members with self-signed certificates list each other in their trust stores, but need not list themselves. */
export function trustSummary(context: TlsContext, side: 'client' | 'member'): TrustSummary {
  const known = summaries.get(context);
  if (known !== undefined) return known;
  const { certificate, trusted, crls } = context;
  const own = side === 'member' && certificate.issuer === certificate.subject ? [certificate] : [];
  const cas = new Set([...trusted, ...own].map(identityOf));
  const revoked = new Set(crls.flatMap(({ list }) => [...list.serials].map((serial) => `${list.issuerHex} ${serial}`)));
  const summary = {
    cas: cas.size,
    cas_hash: hashOfSet(cas),
    revocations: revoked.size,
    revocations_hash: hashOfSet(revoked),
  };
  summaries.set(context, summary);
  return summary;
}
