// The chain of a certificate that passed a handshake. Its connection may outlast it: it or an issuer can be revoked or
// expire, or its CA be dropped.

import { X509Certificate } from 'node:crypto';
import type { PeerCertificate, SecureContextOptions, TLSSocket } from 'node:tls';
import type { Crl } from './crl-file.ts';
import { publicKeyOf, serialOf } from './revocation-list.ts';
import { subjectOf } from './x509.ts';

type Trust = Pick<SecureContextOptions, 'ca'>;

interface Link {
  readonly serial: string;
  /** In PEM. Names would not do, because a CA may keep its name when it changes its key. */
  readonly issuerKey: string;
}

/** Plain data, which a client thread can send. */
export interface Chain {
  readonly subject: string;
  /** Node does not tell which issuers the verification used, so these are all the ways up to a trusted CA. */
  readonly paths: readonly (readonly Link[])[];
  readonly expiresAt: number;
}

const chainsMax = 1000;

const textsOf = (pems: Trust['ca']): string[] => [pems ?? []].flat().map(String);
const endOf = ({ validTo }: X509Certificate): number => Date.parse(validTo);
const isIssuedBy = (certificate: X509Certificate, issuer: X509Certificate): boolean =>
  certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);

/** The issuers that the peer has sent. On Node 20 each call leaks them, at about 2 KiB each. */
function sentIssuers(socket: TLSSocket): X509Certificate[] {
  const sent: X509Certificate[] = [];
  for (let link = socket.getPeerX509Certificate()?.issuerCertificate; link; link = link.issuerCertificate)
    sent.push(new X509Certificate(link.raw));
  return sent;
}

/** Continues `path` upward. Node's own `getPeerCertificate(true)` never returns if two CAs have signed each other. */
function pathsFrom(path: readonly X509Certificate[], issuers: readonly X509Certificate[]): X509Certificate[][] {
  const last = path.at(-1)!;
  if (isIssuedBy(last, last)) return [[...path, last]];
  const next = issuers.filter((issuer) => !path.includes(issuer) && isIssuedBy(last, issuer));
  return next.length === 0 ? [[...path]] : next.flatMap((issuer) => pathsFrom([...path, issuer], issuers));
}

/** The chains below one trust store. */
class Chains {
  /** The trusted CAs, and those below them that peers have sent. They are kept because `sentIssuers` leaks. */
  readonly #issuers: Set<X509Certificate>;
  readonly #byFingerprint = new Map<string, Chain>();

  constructor(trust: Trust) {
    this.#issuers = new Set(textsOf(trust.ca).map((pem) => new X509Certificate(pem)));
  }

  of(socket: TLSSocket, { raw, fingerprint256 }: PeerCertificate, now: number): Chain {
    const known = this.#byFingerprint.get(fingerprint256);
    if (known !== undefined && known.expiresAt > now) return known;
    const own = new X509Certificate(raw);
    const valid = (): X509Certificate[] => [...this.#issuers].filter((issuer) => endOf(issuer) > now);
    if (!valid().some((issuer) => isIssuedBy(own, issuer))) this.#learn(socket);
    const paths = pathsFrom([own], valid());
    const chain = {
      subject: subjectOf(own),
      paths: paths.map((path) =>
        path.slice(1).map((issuer, at) => ({ serial: serialOf(path[at]), issuerKey: publicKeyOf(issuer) })),
      ),
      expiresAt: Math.max(...paths.map((path) => Math.min(...path.map(endOf)))),
    };
    if (this.#byFingerprint.size >= chainsMax) this.#byFingerprint.clear();
    this.#byFingerprint.set(fingerprint256, chain);
    return chain;
  }

  #learn(socket: TLSSocket): void {
    const sent = sentIssuers(socket).filter(({ ca }) => ca);
    const isNew = ({ raw }: X509Certificate): boolean => ![...this.#issuers].some((known) => known.raw.equals(raw));
    for (const issuer of this.#issuers)
      for (const one of sent) if (isNew(one) && isIssuedBy(one, issuer)) this.#issuers.add(one);
  }
}

const chainsBy = new WeakMap<Trust, Chains>();

/** `trust` has the files with which the handshake began. `shown` is the verified certificate of the peer. */
export function chainOf(socket: TLSSocket, trust: Trust, shown = socket.getPeerCertificate()): Chain {
  if (!chainsBy.has(trust)) chainsBy.set(trust, new Chains(trust));
  return chainsBy.get(trust)!.of(socket, shown, Date.now());
}

export function isRevoked({ paths }: Chain, crls: readonly Crl[]): boolean {
  const isListed = ({ serial, issuerKey }: Link): boolean =>
    crls.some(({ list }) => list.serials.has(serial) && list.isSignedWith(issuerKey));
  return paths.every((path) => path.some(isListed));
}

/** True if `current` lacks a CA of `before`. Only a new handshake can tell whether a certificate needed that one. */
export function dropsCa(before: Trust, current: Trust): boolean {
  if (before === current) return false;
  const authorities = textsOf(current.ca);
  return !textsOf(before.ca).every((one) => authorities.includes(one));
}
