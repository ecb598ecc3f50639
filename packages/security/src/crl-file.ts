// The file of `crl.location`. OpenSSL needs a usable list for each link of a chain, so a bad file locks clients out,
// and an old one lets the revoked back in. Neither may replace a good one.

import type { X509Certificate } from 'node:crypto';
import { decodeCommented } from '@corral/text';
import { RevocationList, publicKeyOf } from './revocation-list.ts';
import { pemBlocks } from './store-formats.ts';
import { NotYetValid, readSecurityFile, unusable } from './watched-files.ts';
import { subjectOf } from './x509.ts';

/** A list, and what this server knows about its CA. */
export interface Crl {
  readonly list: RevocationList;
  /** The known CAs that have signed it. None if only the peers have that CA's certificate. */
  readonly signers: readonly X509Certificate[];
  /** The keys of its CA, or else of the CAs that may be above it. Once one of them is gone, the list may go too. */
  readonly anchors: readonly string[];
  /** Why OpenSSL cannot use it. */
  readonly flaw: string | undefined;
}

export interface Authorities {
  readonly trusted: readonly X509Certificate[];
  /** The chains in the key store: this server's own certificate, and the CAs above it. */
  readonly own: readonly X509Certificate[];
}

const isoOf = (at: number): string => new Date(at).toISOString();
const isUsable = ({ list, flaw }: Crl, now: number): boolean =>
  flaw === undefined && list.thisUpdate <= now && now < list.nextUpdate;

/** Throws ConfigError. */
export function parseCrls(file: string): RevocationList[] {
  const bytes = readSecurityFile(file);
  const blocks = pemBlocks(decodeCommented(bytes), 'X509 CRL').map((block) =>
    Buffer.from(block.split('-----')[2], 'base64'),
  );
  try {
    return (blocks.length > 0 ? blocks : [bytes]).map((der) => new RevocationList(der));
  } catch {
    throw unusable(file, 'is not a revocation list in PEM or DER');
  }
}

/** Reads the lists, and requires one of a trusted CA. `previous` are the lists in use. Throws ConfigError. */
export function readCrls(
  file: string,
  { trusted, own }: Authorities,
  now: number,
  previous: readonly Crl[] = [],
  lists: readonly RevocationList[] = parseCrls(file),
): Crl[] {
  const crls = lists.map((list): Crl => {
    const claimed = [...trusted, ...own].filter((authority) => list.claims(authority));
    const signers = claimed.filter((authority) => list.isSignedWith(publicKeyOf(authority)));
    const inherited = previous.find((old) => old.list.hasIssuerOf(list))?.anchors;
    const anchors = signers.length > 0 ? signers.map(publicKeyOf) : (inherited ?? trusted.map(publicKeyOf));
    const isForged = claimed.length > 0 && signers.length === 0;
    return { list, signers, anchors, flaw: isForged ? 'is not signed by that CA, or is damaged' : list.flaw };
  });
  if (trusted.length > 0 && !crls.some(({ list }) => trusted.some((authority) => list.claims(authority))))
    throw unusable(file, 'has no revocation list of an authority in the trust store');
  // Of two lists of one CA, OpenSSL would choose by the date alone, which has whole seconds.
  const isSuperseded = (crl: Crl): boolean =>
    crl.flaw === undefined &&
    crls.some((other) => isUsable(other, now) && covers(other, crl) && other.list.isNewerThan(crl.list));
  return crls.filter((crl) => !isSuperseded(crl));
}

/** True if `crl` speaks for all the certificates that `other` speaks for. */
function covers(crl: Crl, other: Crl): boolean {
  const isVerified = crl.signers.length > 0 && other.signers.length > 0;
  if (isVerified && !crl.anchors.some((key) => other.anchors.includes(key))) return false;
  return crl.list.hasIssuerOf(other.list) && [undefined, other.list.scope].includes(crl.list.scope);
}

/** Throws ConfigError unless `crls` may take the place of `previous`. */
export function checkReplacement(
  file: string,
  crls: readonly Crl[],
  previous: readonly Crl[],
  authorities: Authorities,
  now: number,
): void {
  const added = crls.filter(({ list }) => previous.every((old) => old.list.pem !== list.pem));
  for (const { list, flaw } of added) {
    if (flaw !== undefined) throw unusable(file, `the revocation list of ${list.issuer} ${flaw}`);
    if (list.thisUpdate > now) throw new NotYetValid(`${file}: the revocation list of ${list.issuer}`, list.thisUpdate);
  }
  const known = new Set([...authorities.trusted, ...authorities.own].map(publicKeyOf));
  for (const old of previous) {
    if (old.flaw !== undefined || !old.anchors.every((key) => known.has(key))) continue;
    const { issuer, serials, nextUpdate } = old.list;
    const successors = crls.filter((crl) => covers(crl, old));
    if (successors.length === 0 && now < nextUpdate)
      throw unusable(
        file,
        `lacks the revocation list of ${issuer}, so all certificates of that CA would be refused; add the list. ` +
          `To retire the CA, ${old.signers.length > 0 ? 'remove it from the trust store too' : 'restart this server'}`,
      );
    // A CA's next list may leave out the certificates that have expired.
    const forgets = ({ list }: Crl): boolean =>
      !list.isNewerThan(old.list) && [...serials].some((serial) => !list.serials.has(serial));
    if (successors.some(forgets))
      throw unusable(
        file,
        `the revocation list of ${issuer} is not newer than the one in use, and would admit a revoked certificate ` +
          'again; use the latest list of that CA',
      );
  }
}

export interface Lockout {
  readonly text: string;
  /** False if some issuing CA still works. */
  readonly isTotal: boolean;
}

const namedMax = 3;

/** Names the CAs whose certificates are all refused, because OpenSSL cannot check them for revocation. */
export function lockoutOf(
  file: string,
  crls: readonly Crl[],
  { trusted, own }: Authorities,
  now: number,
): Lockout | undefined {
  const hasList = (authority: X509Certificate): boolean =>
    crls.some((crl) => isUsable(crl, now) && crl.signers.includes(authority));
  const isRoot = ({ subject, issuer }: X509Certificate): boolean => subject === issuer;
  const current = trusted.filter(({ validTo }) => Date.parse(validTo) > now);
  const isBelow = (authority: X509Certificate, issuers: Iterable<X509Certificate>): boolean =>
    [...issuers].some((issuer) => authority.checkIssued(issuer));
  const ownBelow = own.filter(
    (one) => one.ca && !trusted.some(({ raw }) => raw.equals(one.raw)) && isBelow(one, current),
  );
  const all = [...current, ...ownBelow];
  const working = new Set(all.filter((authority) => isRoot(authority) && hasList(authority)));
  for (const issuer of working) for (const one of all) if (one.checkIssued(issuer) && hasList(one)) working.add(one);

  const reasonOf = (authority: X509Certificate): string => {
    if (hasList(authority))
      return isBelow(authority, all) ? 'the CA above it is refused' : 'its root is not in the trust store';
    const crl = crls.find(({ list }) => list.claims(authority));
    if (crl === undefined) return 'it has no list';
    const { thisUpdate, nextUpdate } = crl.list;
    const time = now < thisUpdate ? `is not valid before ${isoOf(thisUpdate)}` : 'has expired';
    return `its list ${crl.flaw ?? (now < thisUpdate || nextUpdate <= now ? time : 'is signed with another key')}`;
  };
  const refused = all.filter((authority) => !working.has(authority));
  if (refused.length === 0) return undefined;
  // A root above an issuing CA rarely signs for anyone else, so its list alone is of no use.
  const isIssuing = (authority: X509Certificate): boolean =>
    own.some((one) => !one.ca && one.checkIssued(authority)) || !refused.some((one) => one.checkIssued(authority));
  const hasOtherCas = working.size > 0 && crls.some((crl) => crl.signers.length === 0 && isUsable(crl, now));
  const isTotal = ![...working].some(isIssuing) && !hasOtherCas;
  const named = refused.slice(0, namedMax).map((authority) => `${subjectOf(authority)} (${reasonOf(authority)})`);
  const more = refused.length > namedMax ? ` and ${refused.length - namedMax} more` : '';
  const text =
    `with the revocation lists in ${file}, ${working.size === 0 ? 'nobody is admitted: ' : ''}all certificates of ` +
    `${named.join(', ')}${more} are refused; each CA of a chain needs a list, and the trust store needs the root`;
  return { text, isTotal };
}
