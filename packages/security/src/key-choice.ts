// Selects a key from a key store, once each for incoming and outgoing connections. Java selects at every handshake.

import type { X509Certificate } from 'node:crypto';
import type { KeyPair } from './stores.ts';

interface Needs {
  readonly purpose: (certificate: X509Certificate) => boolean;
  readonly trusted: readonly X509Certificate[];
  readonly suites?: readonly string[] | undefined;
  readonly now: number;
}

const isValidAt = (now: number, { validFrom, validTo }: X509Certificate): boolean =>
  Date.parse(validFrom) <= now && Date.parse(validTo) > now;

/** Index of the first certificate in the chain that a trust anchor has issued, or -1. */
const anchorIn = (chain: KeyPair['chain'], anchors: readonly X509Certificate[]): number =>
  chain.findIndex((link) => anchors.some((issuer) => link.checkIssued(issuer) && link.verify(issuer.publicKey)));

/** True if the cipher suite works with the certificate's key type, which TLS 1.2 suite names include. */
function fits(suite: string, { publicKey: { asymmetricKeyType = 'rsa' } }: X509Certificate): boolean {
  if (asymmetricKeyType === 'dsa') return suite.includes('_DSS_');
  return !suite.includes('_WITH_') || suite.includes(asymmetricKeyType.startsWith('rsa') ? '_RSA_' : '_ECDSA_');
}

const fitsAny = (suites: readonly string[], certificate: X509Certificate): boolean =>
  suites.some((suite) => fits(suite, certificate));

/** Chooses a key pair from a key store by applying `preferences` in order, skipping any that no pair satisfies. */
export function chooseKey(pairs: readonly KeyPair[], { purpose, trusted, suites, now }: Needs): KeyPair {
  const preferences: ((pair: KeyPair) => boolean)[] = [
    ({ chain }) => purpose(chain[0]),
    ({ chain }) => suites === undefined || fitsAny(suites, chain[0]),
    ({ chain }) => isValidAt(now, chain[0]),
    ({ chain }) => anchorIn(chain, trusted) >= 0,
    ({ chain }) => !chain[0].ca,
    ({ chain }) => chain[0].subject !== chain[0].issuer,
  ];
  const [best] = preferences.reduce((left, prefers) => (left.some(prefers) ? left.filter(prefers) : left), pairs);
  return trimChain(best, trusted, now);
}

/**
 * Cuts `chain` at the first trusted issuer. The PEM text, which is sent to peers, keeps the certificates above that
 * issuer while they are valid, for peers that trust a different root.
 */
function trimChain({ pem, chain }: KeyPair, trusted: readonly X509Certificate[], now: number): KeyPair {
  const last = anchorIn(
    chain,
    trusted.filter((anchor) => isValidAt(now, anchor)),
  );
  if (last < 0) return { pem, chain };
  const end = chain.findIndex((link, index) => index > last && !isValidAt(now, link));
  return { pem: end < 0 ? pem : { ...pem, cert: chain.slice(0, end).join('') }, chain: chain.slice(0, last + 1) };
}
