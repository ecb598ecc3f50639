// Builds a TLS context from the `ssl.*` or `ssl.quorum.*` settings and their files.

import { constants } from 'node:crypto';
import type { X509Certificate } from 'node:crypto';
import { createSecureContext, getCiphers } from 'node:tls';
import type { ConnectionOptions, SecureContext, SecureContextOptions } from 'node:tls';
import { ConfigError, tlsSettingsOf } from '@corral/config';
import type { Config, TlsSettings } from '@corral/config';
import { EncodingError, decodeFile } from '@corral/text';
import type { Chain } from './chains.ts';
import { checkReplacement, lockoutOf, readCrls } from './crl-file.ts';
import type { Authorities, Crl } from './crl-file.ts';
import { chooseKey } from './key-choice.ts';
import type { RevocationList } from './revocation-list.ts';
import { readKeyPairs, readTrusted } from './stores.ts';
import type { KeyPair, StoreFile } from './stores.ts';
import { NotYetValid, readSecurityFile, unusable } from './watched-files.ts';
import { canDial, canServe, subjectOf } from './x509.ts';

export interface Expiry {
  readonly what: string;
  /** The expiry time, in milliseconds since 1970. */
  readonly at: number;
  /** True if it is a CA, or lasts as long as its CA, so that a renewal cannot extend it. */
  readonly endsWithCa?: boolean;
}

export interface TlsContext {
  readonly secureContext: SecureContext;
  readonly options: SecureContextOptions;
  readonly certificate: X509Certificate;
  /** The TLS context and certificate for outgoing connections to members, which may use a separate key. */
  readonly dialing: Pick<TlsContext, 'secureContext' | 'options' | 'certificate'>;
  /** The trust anchors for incoming connections. */
  readonly trusted: readonly X509Certificate[];
  /** The certificates and CRLs whose expiry would break handshakes. */
  readonly expiries: readonly Expiry[];
  /** The CAs of both directions. */
  readonly authorities: Authorities;
  readonly crls: readonly Crl[];
  /** What the stores held: for incoming connections, and between members for outgoing ones. */
  readonly roles: readonly Role[];
}

const versions = ['TLSv1.2', 'TLSv1.3'] as const;

const defaultSuites = ['AES_128_GCM_SHA256', 'AES_256_GCM_SHA384', 'CHACHA20_POLY1305_SHA256'].flatMap((cipher) =>
  ['TLS_', 'TLS_ECDHE_ECDSA_WITH_', 'TLS_ECDHE_RSA_WITH_'].map((exchange) => exchange + cipher),
);

export function describeExpiry({ what, at, endsWithCa = false }: Expiry, now: number): string {
  const remedy = endsWithCa ? 'replace the CA (docs/guide/operate/secure.md)' : 'renew it';
  return `${what} ${at > now ? 'expires' : 'expired'} at ${new Date(at).toISOString()}; ${remedy}`;
}

/**
 * Loads the key and trust stores into a TLS context. Throws ConfigError if a file is unusable. An expired certificate
 * is allowed at startup, because Java clients accept it if it is in their trust store, but a reload never replaces a
 * certificate with an expired one.
 */
export const loadTlsContext = (settings: TlsSettings, now: number, previous?: TlsContext): TlsContext =>
  contextOf(settings, now, previous, {});

/**
 * After a failed reload, takes only the new lists or only the new stores. A damaged key store must not hold up a
 * revocation, nor a bad list a renewal. Undefined if neither has changed and is usable.
 */
export function reloadPart(settings: TlsSettings, now: number, previous: TlsContext): TlsContext | undefined {
  if (settings.crlFile === undefined) return undefined;
  for (const kept of [{ roles: previous.roles }, { lists: previous.crls.map(({ list }) => list) }]) {
    try {
      const context = contextOf(settings, now, previous, kept);
      if (contentOf(context) !== contentOf(previous)) return context;
    } catch {
      // The failed reload has reported it.
    }
  }
  return undefined;
}

const contentOf = ({ authorities: { own, trusted }, crls }: TlsContext): string =>
  [...own, ...trusted, ...crls.map(({ list }) => list.pem)].join();

/** The parts that are not read from their files. */
interface Kept {
  readonly roles?: readonly Role[];
  readonly lists?: readonly RevocationList[];
}

function readRoles(settings: TlsSettings, now: number): Role[] {
  const { serving, dialing } = rolesOf(settings, now);
  return settings.prefix === 'ssl.quorum' ? [serving, dialing()] : [serving];
}

function contextOf(settings: TlsSettings, now: number, previous: TlsContext | undefined, kept: Kept): TlsContext {
  const roles = kept.roles ?? readRoles(settings, now);
  const [{ chain, trusted }] = roles;
  const authorities = authoritiesOf(roles);
  const crls = crlsOf(settings, authorities, now, previous, kept);
  const ofLists = crls.map((crl) => expiryOfList(crl, settings.crlFile!));
  const expiries = [...roles.flatMap((role) => role.expiries), ...ofLists];
  const added = expiries.filter(({ what, at }) =>
    previous?.expiries.every((old) => old.what !== what || old.at !== at),
  );
  const expired = (previous === undefined ? ofLists : added).find(({ at }) => at <= now);
  if (expired !== undefined) throw unusable(expired.what, `expired at ${new Date(expired.at).toISOString()}; renew it`);
  if (Date.parse(chain[0].validFrom) > now) throw new NotYetValid(expiries[0].what, Date.parse(chain[0].validFrom));
  if (!canServe(chain[0]))
    throw unusable(
      expiries[0].what,
      'is for clients only; a server needs one from corral certs issue NAME --hosts HOST',
    );
  const shared: SecureContextOptions = {
    ...protocolsOf(settings),
    crl: crls.map(({ list }) => list.pem),
    honorCipherOrder: true,
    dhparam: 'auto',
    sessionIdContext: 'corral',
    // Disable session tickets: a resumed TLS session would not notice that the peer's certificate has expired or
    // is revoked.
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  };
  try {
    const [accepts, dials = accepts] = roles.map((role) => {
      const options = { ...shared, ...role.pem, ...trustOptions(role.trusted, crls) };
      return { secureContext: createSecureContext(options), options, certificate: role.chain[0] };
    });
    return { ...accepts, dialing: dials, trusted, expiries, authorities, crls, roles };
  } catch (error) {
    throw unusable(`${settings.prefix}.*`, `TLS cannot be set up with these files (${(error as Error).message})`);
  }
}

const authoritiesOf = (roles: readonly Role[]): Authorities => ({
  trusted: [...new Set(roles.flatMap(({ trusted }) => trusted))],
  own: [...new Set(roles.flatMap(({ chain }) => chain))],
});

/** A start accepts lists that a reload refuses, because there are no better ones. `lockoutOf` then names them. */
function crlsOf(
  { crlFile }: TlsSettings,
  authorities: Authorities,
  now: number,
  previous: TlsContext | undefined,
  { lists }: Kept,
): Crl[] {
  if (crlFile === undefined) return [];
  const crls = readCrls(crlFile, authorities, now, previous?.crls, lists);
  if (previous === undefined) return crls;
  checkReplacement(crlFile, crls, previous.crls, authorities, now);
  const lockout = lockoutOf(crlFile, crls, authorities, now);
  if (lockout?.isTotal === true && lockoutOf(crlFile, previous.crls, previous.authorities, now)?.isTotal !== true)
    throw new ConfigError([lockout.text]);
  return crls;
}

/**
 * Java trusts any certificate of the store, not only roots. But OpenSSL ends a partial chain at the first one that it
 * finds, and can check CRLs only in a chain that ends in a root. So with CRLs it must go on, and find roots first.
 */
function trustOptions(trusted: readonly X509Certificate[], crls: readonly Crl[]): SecureContextOptions {
  const isRoot = ({ subject, issuer }: X509Certificate): number => Number(subject === issuer);
  return {
    ca: (crls.length === 0 ? trusted : trusted.toSorted((a, b) => isRoot(b) - isRoot(a))).map(String),
    allowPartialTrustChain: crls.length === 0,
  };
}

type Role = KeyPair & Pick<TlsContext, 'trusted' | 'expiries'>;

/** Keys and trust anchors for incoming and outgoing connections. Opening a store is slow, so both share the result. */
function rolesOf(settings: TlsSettings, now: number): { serving: Role; dialing: () => Role } {
  const keysIn = (store: StoreFile | undefined) => store && { store, pairs: readKeyPairs(store) };
  const trustIn = (store: StoreFile | undefined) => store && { store, trusted: readTrusted(store) };
  const [ownKeys, ownTrust] = [keysIn(storeOf(settings, 'keyStore'))!, trustIn(storeOf(settings, 'trustStore'))];
  const roleOf = (purpose: typeof canServe, keys = ownKeys, trust = ownTrust): Role => {
    const trusted = trust?.trusted ?? [];
    const suites = purpose === canServe ? (settings.cipherSuites?.filter(isAvailable) ?? defaultSuites) : defaultSuites;
    const pair = chooseKey(keys.pairs, { purpose, trusted, suites, now });
    const needed = neededOf(trusted, pair.chain);
    const known = [...pair.chain, ...needed];
    const expiries = [
      ...pair.chain.map((certificate) => expiryOf(certificate, keys.store, known)),
      ...needed.map((certificate) => expiryOf(certificate, trust!.store, known)),
    ];
    return { ...pair, trusted, expiries };
  };
  return {
    serving: roleOf(canServe, ownKeys, trustIn(storeOf(settings, 'serverTrustStore'))),
    dialing: () => roleOf(canDial, keysIn(storeOf(settings, 'clientKeyStore'))),
  };
}

function dialingKey(settings: TlsSettings, trusted: readonly X509Certificate[] = []): KeyPair['pem'] | undefined {
  const store = storeOf(settings, 'clientKeyStore') ?? storeOf(settings, 'keyStore');
  return store && chooseKey(readKeyPairs(store), { purpose: canDial, trusted, now: Date.now() }).pem;
}

/**
 * The server's own key and certificates, for a local tool that connects to its TLS port. The `serving` credentials can
 * always send `srvr`, even if they are not valid for a client. Throws ConfigError.
 */
export const ownCredentials = (config: Config, role?: 'serving'): KeyPair['pem'] => {
  const settings = tlsSettingsOf(config, 'ssl');
  return role === 'serving' ? rolesOf(settings, Date.now()).serving.pem : dialingKey(settings)!;
};

/** TLS options for a client. Unavailable versions and suites are skipped. Throws ConfigError. */
export function clientOptionsOf(settings: TlsSettings): ConnectionOptions {
  const trustStore = storeOf(settings, 'trustStore');
  const trusted = trustStore && readTrusted(trustStore);
  const crls =
    settings.crlFile === undefined ? [] : readCrls(settings.crlFile, { trusted: trusted ?? [], own: [] }, Date.now());
  const { ciphers, ...range } = protocolsOf(settings);
  return {
    ...range,
    ...(settings.cipherSuites && { ciphers }),
    ...dialingKey(settings, trusted),
    ...(trusted && trustOptions(trusted, crls)),
    ...(crls.length > 0 && { crl: crls.map(({ list }) => list.pem) }),
    ...(!settings.verifiesHosts && { checkServerIdentity: () => undefined }),
  };
}

export const storeNames = ['keyStore', 'trustStore', 'clientKeyStore', 'serverTrustStore'] as const;

function storeOf(settings: TlsSettings, store: (typeof storeNames)[number]): StoreFile | undefined {
  const file = settings[store];
  const passwordFile = settings[`${store}PasswordPath`];
  if (file === undefined) return undefined;
  const password = passwordFile === undefined ? settings[`${store}Password`]?.reveal() : passwordIn(passwordFile);
  return { file, type: settings[`${store}Type`], password };
}

/** `known` begins with the server's own certificate, which is no CA even if it has signed itself. */
function expiryOf(certificate: X509Certificate, { file }: StoreFile, known: readonly X509Certificate[]): Expiry {
  const at = Date.parse(certificate.validTo);
  const authorities = known.filter(({ ca, raw }) => ca && !raw.equals(known[0].raw));
  const caps = (authority: X509Certificate): boolean =>
    authority === certificate || (certificate.checkIssued(authority) && Date.parse(authority.validTo) <= at);
  return { what: `the certificate ${subjectOf(certificate)} in ${file}`, at, endsWithCa: authorities.some(caps) };
}

/** The CA whose expiry to monitor: the server's issuer, or else the last to expire. Trust stores often keep expired CAs. */
function neededOf(trusted: readonly X509Certificate[], chain: readonly X509Certificate[]): X509Certificate[] {
  const own = trusted.filter((issuer) => chain.some((link) => link.checkIssued(issuer)));
  return (own.length > 0 ? own : trusted).toSorted((a, b) => Date.parse(b.validTo) - Date.parse(a.validTo)).slice(0, 1);
}

function expiryOfList({ list, signers }: Crl, file: string): Expiry {
  const at = list.nextUpdate;
  const endsWithCa = signers.length > 0 && signers.every(({ validTo }) => Date.parse(validTo) <= at);
  return { what: `a revocation list in ${file}`, at, endsWithCa };
}

/** The TLS versions and suites to offer. As in Java, a version with no configured suite is disabled. */
function protocolsOf({
  prefix,
  protocol,
  enabledProtocols,
  cipherSuites = defaultSuites,
}: TlsSettings): SecureContextOptions {
  const asked: readonly string[] = enabledProtocols ?? (protocol === 'TLSv1.2' ? [protocol] : versions);
  if (!asked.some(isVersion))
    throw unusable(`${prefix}.enabledProtocols=${asked.join()}`, 'expected TLSv1.2, TLSv1.3 or both');
  const suites = cipherSuites.filter(isAvailable);
  if (suites.length === 0 && cipherSuites.length > 0)
    throw unusable(
      `${prefix}.ciphersuites`,
      `${cipherSuites[0]} is not available; expected names like ${defaultSuites[2]}`,
    );
  const usable = versions.filter(
    (version) =>
      asked.includes(version) && suites.some((suite) => suite.includes('_WITH_') === (version === 'TLSv1.2')),
  );
  if (usable.length === 0) throw unusable(`${prefix}.ciphersuites`, `names no cipher suite for ${asked.join(' or ')}`);
  return { minVersion: usable[0], maxVersion: usable.at(-1), ciphers: suites.map(openSslName).join(':') };
}

/** Warnings about configured TLS versions and cipher suites that the server does not offer. */
export function skippedProtocols({ prefix, enabledProtocols = [], cipherSuites = [] }: TlsSettings): string[] {
  return Object.entries({
    enabledProtocols: enabledProtocols.filter((name) => !isVersion(name)),
    ciphersuites: cipherSuites.filter((suite) => !isAvailable(suite)),
  }).flatMap(([key, names]) =>
    names.length === 0 ? [] : `${prefix}.${key}: not available and ignored: ${names.join(', ')}`,
  );
}

const isVersion = (name: string): boolean => versions.some((version) => version === name);

/** True if Node supports the cipher suite. DHE suites are matched by name: Node's list omits them. */
const isAvailable = (suite: string): boolean =>
  /^TLS_DHE_RSA_WITH_(AES_(128|256)_CBC_SHA(256)?|AES_256_GCM_SHA384|(AES_128_GCM|CHACHA20_POLY1305)_SHA256)$/.test(
    suite,
  ) ||
  (suite.startsWith('TLS_') && getCiphers().includes(openSslName(suite).toLowerCase()));

/**
 * Converts a Java cipher suite name to OpenSSL's: TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256 becomes
 * ECDHE-RSA-AES128-SHA256. TLS 1.3 suites keep their names.
 */
function openSslName(suite: string): string {
  if (!suite.includes('_WITH_')) return suite;
  return suite.replace(/^TLS_(RSA_)?|WITH_|CBC_|(?<=AES)_|(?<=POLY1305)_SHA256/g, '').replaceAll('_', '-');
}

/** The TLS settings of one port, as its handshakes use them. */
export interface Tls {
  /** The prefix of the settings, such as `ssl.quorum`, for error messages. */
  readonly prefix: string;
  /** Returns the current TLS context. Called for each handshake, because the key files may have been reloaded. */
  readonly context: (role?: 'dialing') => SecureContext;
  /** Options from which a worker thread builds its own copy of the TLS context. */
  readonly contextOptions: (role?: 'dialing') => SecureContextOptions;
  /** True if the current lists revoke a certificate that has passed a handshake. */
  readonly revokes: (chain: Chain) => boolean;
  readonly clientAuth: 'none' | 'want' | 'need';
  readonly verifiesHosts: boolean;
  readonly verifiesCallers: boolean;
  readonly firstByteMs: number;
}

function passwordIn(file: string): string {
  try {
    return decodeFile(file, readSecurityFile(file)).replace(/\r?\n$|\r$/, '');
  } catch (error) {
    throw error instanceof EncodingError ? new ConfigError([error.message]) : error;
  }
}
