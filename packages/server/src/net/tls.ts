// TLS handshakes on connected sockets, for every port. A socket comes back only after its peer was checked, and a failure
// says in words what the peer did.

import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { Socket } from 'node:net';
import { TLSSocket, connect } from 'node:tls';
import type { PeerCertificate, SecureContext, SecureContextOptions } from 'node:tls';
import { hostsOf, namesHost, namesOf, subjectOf } from '../security/x509.ts';
import { isAddressOf, isLoopback } from './peer-allowlist.ts';
import type { Pacer } from './pacer.ts';

export interface Tls {
  /** Of the settings, for messages. */
  readonly prefix: string;
  /** Asked for each handshake: the files may have changed. */
  readonly context: (role?: 'dialing') => SecureContext;
  /** The options of that context, for a thread that needs its own. */
  readonly contextOptions: () => SecureContextOptions;
  readonly clientAuth: 'none' | 'want' | 'need';
  readonly verifiesHosts: boolean;
  readonly verifiesCallers: boolean;
  readonly firstByteMs: number;
}

/** A port takes TLS alone, or callers with and without it. */
export type Opening = 'tls' | 'either';

/** The result of a handshake. */
export interface Proof {
  readonly isSecure: boolean;
  /** Of the caller's certificate. */
  readonly subject?: string;
}

export interface Accepted extends Proof {
  /** Nothing has been read from it; `resume` begins. */
  readonly socket: Socket;
}

export interface PortPolicy {
  /** Callers without TLS are let in too. */
  readonly isUnified: boolean;
  /** Last words to a caller that is refused. Node cannot send the alerts that TLS has for it. */
  readonly refusals?: { readonly needsTls: string; readonly certificate: (reason: string) => string };
  /** Names that a wildcard in a caller's certificate may stand for. */
  readonly hosts?: Iterable<string>;
  /** A local caller with the server's own key may ask `srvr`, as `corral health` does, even if it is refused otherwise. */
  readonly admitsProbe?: boolean;
  /** Says when a handshake may begin; without it, at once. */
  readonly pacer?: Pacer;
}

/** The caller left without a byte, as the health check of a load balancer does. */
export class NothingSent extends Error {}

/** No frame, word, packet or HTTP request begins with the type of a TLS handshake record. */
export const startsTls = (bytes: Uint8Array): boolean => bytes[0] === 0x16 && (bytes.length === 1 || bytes[1] === 3);

/** Rejects with the reason, and leaves it to the caller to destroy `raw`. */
export async function acceptTls(raw: Socket, tls: Tls, policy: PortPolicy): Promise<Accepted> {
  const { remoteAddress = '' } = raw;
  if (!startsTls(await firstBytes(raw, tls.firstByteMs))) {
    if (policy.isUnified) return { socket: raw, isSecure: false };
    if (policy.refusals !== undefined) raw.write(policy.refusals.needsTls);
    throw new Error('it does not use TLS, which this port requires');
  }
  await policy.pacer?.turn();
  if (raw.destroyed) throw new Error(unfinished);
  // Not a tls.Server, which cannot take a finished context. So the verdict on the certificate has to be read here.
  const socket = new TLSSocket(raw, {
    isServer: true,
    secureContext: tls.context(),
    requestCert: tls.clientAuth !== 'none',
    rejectUnauthorized: tls.clientAuth === 'need',
  });
  socket.on('_tlsError', () => socket.destroy()); // such a socket reports a damaged record in no other way
  await handshake(socket, 'secure');
  const failure = (socket as TLSSocket & { ssl: { verifyError(): Error | null } }).ssl.verifyError();
  // Not getPeerX509Certificate, which on Node 20 leaks the chain that the caller has sent.
  const { raw: der, subject: names }: Partial<PeerCertificate> = socket.getPeerCertificate();
  if (der === undefined) {
    if (tls.clientAuth === 'need') throw new Error(noCertificate);
    return { socket, isSecure: true };
  }
  const refuse = async (reason: string): Promise<Accepted> => {
    if (policy.admitsProbe === true && (await isProbe(socket, der, tls))) return { socket, isSecure: true };
    const words = policy.refusals?.certificate(reason);
    if (words !== undefined) await new Promise((resolve) => socket.write(words, resolve));
    throw new Error(reason);
  };
  if (failure !== null) return refuse(`${reasonOf(failure)} (CN=${String(names?.CN ?? '').slice(0, 64)})`);
  // Only a certificate that an authority has signed is parsed here.
  const subject = subjectOf({ raw: der });
  const certificate = tls.verifiesCallers && new X509Certificate(der);
  if (certificate && !(await namesCaller(certificate, remoteAddress, policy.hosts ?? [])))
    return refuse(
      `${isFor(certificate)}, not for the address that it calls from (${tls.prefix}.clientHostnameVerification)`,
    );
  return { socket, isSecure: true, subject };
}

async function isProbe(socket: TLSSocket, der: Buffer, { firstByteMs }: Tls): Promise<boolean> {
  const { remoteAddress = '', localAddress } = socket;
  if (remoteAddress !== localAddress && !isLoopback(remoteAddress)) return false;
  if (!der.equals((socket.getCertificate() as PeerCertificate).raw)) return false;
  return Buffer.from(await firstBytes(socket, firstByteMs)).toString() === 'srvr';
}

/** Sends no server name and offers no application protocol, as ZooKeeper does not. */
export async function dialTls(raw: Socket, tls: Tls, host: string): Promise<Socket> {
  const { remoteAddress = '' } = raw;
  const socket = connect({
    socket: raw,
    secureContext: tls.context('dialing'),
    rejectUnauthorized: true, // whatever NODE_TLS_REJECT_UNAUTHORIZED says
    checkServerIdentity: () => undefined, // it cannot wait for a lookup
  });
  await handshake(socket, 'secureConnect');
  if (!tls.verifiesHosts) return socket;
  const certificate = new X509Certificate(socket.getPeerCertificate().raw);
  if (namesHost(certificate, host) || namesHost(certificate, remoteAddress)) return socket;
  // For a member that is listed by its address, ZooKeeper asks reverse DNS.
  const names = isIP(host) === 0 ? [] : namesOf(certificate);
  if (await isAddressOf(names, remoteAddress, names)) {
    if (socket.destroyed) throw new Error(unfinished);
    return socket;
  }
  socket.destroy();
  throw new Error(`${isFor(certificate)}, not for ${host} (${tls.prefix}.hostnameVerification)`);
}

const isFor = (certificate: X509Certificate): string =>
  `its certificate is for ${hostsOf(certificate).join(', ') || 'no host'}`;

/** Looks up the names of the certificate, never the address: its owner could forge that answer (CVE-2026-24281). */
async function namesCaller(certificate: X509Certificate, address: string, known: Iterable<string>): Promise<boolean> {
  const members = [...known].filter((host) => namesHost(certificate, host));
  const addresses = hostsOf(certificate).filter((host) => isIP(host) !== 0);
  return isAddressOf([...new Set([...members, ...addresses, ...namesOf(certificate)])], address, members);
}

/** Leaves the bytes in the socket. */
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

const noCertificate = 'it has shown no certificate';
const unfinished = 'it left during the TLS handshake: it may not use TLS, or not trust this server';

const reasons: readonly (readonly [code: RegExp, reason: string])[] = [
  [/PEER_DID_NOT_RETURN/, noCertificate],
  [/ECONNRESET|EPIPE/, unfinished],
  [/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/, 'it does not use TLS'],
  [/SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)/, 'no authority of the trust store has signed the certificate'],
  [
    /UNABLE_TO_GET_CRL/,
    'no authority of the trust store has signed the certificate, or crl.location has no list of that one',
  ],
  [/ALERT_(UNKNOWN_CA|BAD_CERTIFICATE|CERTIFICATE_)/, 'it does not accept the certificate of this server'],
];

function reasonOf({ code = '', reason, message }: Error & { code?: string; reason?: string }): string {
  return reasons.find(([pattern]) => pattern.test(code))?.[1] ?? reason ?? message;
}
