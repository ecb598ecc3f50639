// TLS handshakes on connected sockets, for every port. A socket is returned only after its peer is verified.

import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { Socket } from 'node:net';
import { TLSSocket, connect } from 'node:tls';
import type { PeerCertificate, SecureContextOptions } from 'node:tls';
import { isLoopbackAddress, timeShare } from '@corral/platform';
import { withLazyIssuers } from '@corral/protocol';
import { chainOf, hostsOf, namesHost, namesOf, subjectOf } from '@corral/security';
import type { Chain, Tls } from '@corral/security';
import { isAddressOf } from './peer-allowlist.ts';
import { writeInRecords } from './tls-records.ts';

/** `tls`: the port requires TLS. `either`: it also accepts plaintext (port unification). */
export type TlsMode = 'tls' | 'either';

export interface TlsInfo {
  readonly isSecure: boolean;
  /** Subject of the peer's certificate. */
  readonly subject?: string;
  /** The end of that certificate, in milliseconds since 1970. */
  readonly expiresAt?: number;
  /** Only if the port has revocation lists. */
  readonly chain?: Chain | undefined;
}

export interface Accepted extends TlsInfo {
  /** The socket after the handshake. It is paused, and no application data has been read from it. */
  readonly socket: Socket;
}

export interface PortPolicy {
  /** Port unification: plaintext is accepted too. */
  readonly isUnified: boolean;
  /** Text sent to a rejected client, because Node cannot send TLS alerts. */
  readonly refusals?: { readonly needsTls: string; readonly certificate: (reason: string) => string };
  /** Host names that a wildcard in the peer's certificate may match. */
  readonly hosts?: Iterable<string>;
  /** Lets a local client with the server's certificate send `srvr` even if verification fails, for `corral health`. */
  readonly admitsProbe?: boolean;
  /** The handshake takes milliseconds, so on a client port it yields to ordinary requests. */
  readonly isPaced?: boolean;
}

/** The peer disconnected without sending anything, as load balancer health checks do. */
export class NothingSent extends Error {}

/** Detects a TLS handshake record. No ZooKeeper packet, four-letter word or HTTP request starts with these bytes. */
export const startsTls = (bytes: Uint8Array): boolean => bytes[0] === 0x16 && (bytes.length === 1 || bytes[1] === 3);

/** Runs the server side of a TLS handshake. If it rejects, the caller must destroy `raw`. */
export async function acceptTls(raw: Socket, tls: Tls, policy: PortPolicy): Promise<Accepted> {
  const { remoteAddress = '' } = raw;
  if (!startsTls(await firstBytes(raw, tls.firstByteMs))) {
    if (policy.isUnified) return { socket: raw, isSecure: false };
    if (policy.refusals !== undefined) raw.write(policy.refusals.needsTls);
    throw new Error('the peer does not use TLS, which this port requires');
  }
  if (policy.isPaced === true) await timeShare.slice('handshakes');
  if (raw.destroyed) throw new Error(unfinished);
  const trust = tls.contextOptions();
  // tls.Server cannot take an existing context, so use a bare TLSSocket and check the verification result here.
  const socket = new TLSSocket(raw, {
    isServer: true,
    secureContext: tls.context(),
    requestCert: tls.clientAuth !== 'none',
    rejectUnauthorized: tls.clientAuth === 'need',
  });
  socket.on('_tlsError', () => socket.destroy()); // no other event reports a corrupt TLS record
  await handshake(writeInRecords(socket), 'secure');
  const failure = (socket as TLSSocket & { ssl: { verifyError(): Error | null } }).ssl.verifyError();
  // Avoid getPeerX509Certificate: on Node 20 it leaks the peer's certificate chain.
  const shown = socket.getPeerCertificate();
  const { raw: der, subject: names, valid_to: validTo }: Partial<PeerCertificate> = shown;
  if (der === undefined) {
    if (tls.clientAuth === 'need') throw new Error(noCertificate);
    return { socket, isSecure: true };
  }
  const refuse = async (reason: string): Promise<Accepted> => {
    if (policy.admitsProbe === true && (await isProbe(socket, der, tls))) return { socket, isSecure: true };
    const response = policy.refusals?.certificate(reason);
    if (response !== undefined) await new Promise((resolve) => socket.write(response, resolve));
    throw new Error(reason);
  };
  if (failure !== null) return refuse(`${reasonOf(failure)} (CN=${String(names?.CN ?? '').slice(0, 64)})`);
  // Parse the certificate only after its signature is verified.
  const subject = subjectOf({ raw: der });
  const chain = hasLists(trust) ? chainOf(socket, trust, shown) : undefined;
  const certificate = tls.verifiesCallers && new X509Certificate(der);
  if (certificate && !(await matchesPeerAddress(certificate, remoteAddress, policy.hosts ?? [])))
    return refuse(
      `${describeHosts(certificate)}, not for the address that it connects from (${tls.prefix}.clientHostnameVerification)`,
    );
  return { socket, isSecure: true, subject, expiresAt: Date.parse(validTo), chain };
}

const hasLists = ({ crl = [] }: SecureContextOptions): boolean => [crl].flat().length > 0;

async function isProbe(socket: TLSSocket, der: Buffer, { firstByteMs }: Tls): Promise<boolean> {
  const { remoteAddress = '', localAddress } = socket;
  if (remoteAddress !== localAddress && !isLoopbackAddress(remoteAddress)) return false;
  if (!der.equals((socket.getCertificate() as PeerCertificate).raw)) return false;
  return Buffer.from(await firstBytes(socket, firstByteMs)).toString() === 'srvr';
}

/** Like `dialTls`, for a connection that lasts, and so must end if the peer's certificate is revoked. */
export async function dialMember(raw: Socket, tls: Tls, host: string): Promise<Pick<Accepted, 'socket' | 'chain'>> {
  const trust = tls.contextOptions('dialing');
  const socket = await dialTls(raw, tls, host);
  if (socket.destroyed) throw new Error(unfinished);
  return { socket, chain: hasLists(trust) ? chainOf(socket, trust) : undefined };
}

/** Runs the client side of a TLS handshake. Like ZooKeeper, it sends neither SNI nor ALPN. */
export async function dialTls(raw: Socket, tls: Tls, host: string): Promise<TLSSocket> {
  const { remoteAddress = '' } = raw;
  const socket = connect({
    socket: raw,
    secureContext: tls.context('dialing'),
    rejectUnauthorized: true, // overrides NODE_TLS_REJECT_UNAUTHORIZED
    checkServerIdentity: () => undefined, // the host name is verified below: this callback cannot wait for DNS
  });
  await handshake(writeInRecords(withLazyIssuers(socket)), 'secureConnect');
  if (!tls.verifiesHosts) return socket;
  const certificate = new X509Certificate(socket.getPeerCertificate().raw);
  if (namesHost(certificate, host) || namesHost(certificate, remoteAddress)) return socket;
  // If `host` is an IP address, ZooKeeper verifies it by reverse DNS. Corral resolves the certificate's names instead.
  const names = isIP(host) === 0 ? [] : namesOf(certificate);
  if (await isAddressOf(names, remoteAddress, names)) {
    if (socket.destroyed) throw new Error(unfinished);
    return socket;
  }
  socket.destroy();
  throw new Error(`${describeHosts(certificate)}, not for ${host} (${tls.prefix}.hostnameVerification)`);
}

const describeHosts = (certificate: X509Certificate): string =>
  `the peer's certificate is for ${hostsOf(certificate).join(', ') || 'no host'}`;

/**
 * Checks that the certificate names the peer's address or a host that resolves to it. Uses forward DNS only, because
 * the owner of an address can forge its reverse record (CVE-2026-24281).
 */
async function matchesPeerAddress(
  certificate: X509Certificate,
  address: string,
  known: Iterable<string>,
): Promise<boolean> {
  const members = [...known].filter((host) => namesHost(certificate, host));
  const addresses = hostsOf(certificate).filter((host) => isIP(host) !== 0);
  return isAddressOf([...new Set([...members, ...addresses, ...namesOf(certificate)])], address, members);
}

/** Waits for a socket's first bytes and returns them without consuming them. */
function firstBytes(socket: Socket, timeoutMs: number): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => socket.destroy(), timeoutMs);
    const closed = (): void => {
      clearTimeout(timer);
      reject(new NothingSent());
    };
    socket.once('close', closed).once('data', (bytes: Buffer) => {
      clearTimeout(timer);
      socket.off('close', closed).pause().unshift(bytes);
      resolve(bytes);
    });
    socket.resume();
  });
}

function handshake(socket: TLSSocket, event: 'secure' | 'secureConnect'): Promise<void> {
  return new Promise((resolve, reject) => {
    const ended = (): void => reject(new Error(unfinished));
    socket.on('error', (error: Error) => reject(new Error(reasonOf(error))));
    socket.once('close', ended).once('end', ended);
    socket.once(event, () => {
      socket.off('close', ended).off('end', ended);
      resolve();
    });
  });
}

const noCertificate = 'the peer presented no certificate';
const unfinished = 'the peer disconnected during the TLS handshake: it may not use TLS, or not trust this server';

const reasons: readonly (readonly [code: RegExp, reason: string])[] = [
  [/PEER_DID_NOT_RETURN/, noCertificate],
  [/ECONNRESET|EPIPE/, unfinished],
  [/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/, 'the peer does not use TLS'],
  [/SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)/, 'no CA in the trust store has signed the certificate'],
  [/UNABLE_TO_GET_CRL/, 'no CA in the trust store has signed the certificate, or crl.location has no CRL of that CA'],
  [/ALERT_(UNKNOWN_CA|BAD_CERTIFICATE|CERTIFICATE_)/, 'the peer does not accept the certificate of this server'],
];

function reasonOf({ code = '', reason, message }: Error & { code?: string; reason?: string }): string {
  return reasons.find(([pattern]) => pattern.test(code))?.[1] ?? reason ?? message;
}
