// Settings of TLS, SASL and the audit log: three chapters of the table in settings.ts.

import { unescape } from 'node:querystring';
import { boolean, integer, list, path, secret, text, word } from './value-types.ts';
import type { Kind } from './value-types.ts';
import { cfg, ensemble, family, later, plain, property, refused } from './setting.ts';
import type { Setting } from './setting.ts';

export const storeType = word(['PEM', 'PKCS12', 'JKS', 'BCFKS', 'auto'], 'auto');

const userName: Kind<readonly string[]> = { ...text, parse: (name) => ({ value: name === '' ? [] : [name] }) };

/** A subject may have commas, but escapes semicolons. Sorted, so that members with the same subjects show the same. */
const subject: Kind<readonly string[]> = {
  ...userName,
  format: (subjects) => (subjects as readonly string[]).toSorted().join('; '),
};

const storeRows = (row: typeof property) => ({
  keyStore: row(
    'keyStore.location',
    path,
    undefined,
    'File with the private key and certificate chain of this server.',
  ),
  keyStoreType: row(
    'keyStore.type',
    storeType,
    'auto',
    'Key store format; auto detects it from the content. BCFKS is refused.',
  ),
  keyStorePassword: row('keyStore.password', secret, undefined, 'Key store password.'),
  keyStorePasswordPath: row(
    'keyStore.passwordPath',
    path,
    undefined,
    'File with the key store password; takes precedence.',
  ),
  trustStore: row(
    'trustStore.location',
    path,
    undefined,
    'File with the certificates that are trusted. Unlike Apache, Corral never falls back to the public authorities.',
  ),
  trustStoreType: row(
    'trustStore.type',
    storeType,
    'auto',
    'Trust store format; auto detects it from the content. BCFKS is refused.',
  ),
  trustStorePassword: row('trustStore.password', secret, undefined, 'Trust store password.'),
  trustStorePasswordPath: row(
    'trustStore.passwordPath',
    path,
    undefined,
    'File with the trust store password; takes precedence.',
  ),
});

/** Separate stores for outgoing and incoming connections, added by ZOOKEEPER-5070 after 3.9.5. */
const roleStoreRows = (row: typeof property) => ({
  clientKeyStore: row('client.keyStore.location', path, undefined, 'Replaces the key store for outgoing connections.'),
  clientKeyStoreType: row('client.keyStore.type', storeType, 'auto', 'Client key store format.'),
  clientKeyStorePassword: row('client.keyStore.password', secret, undefined, 'Client key store password.'),
  clientKeyStorePasswordPath: row(
    'client.keyStore.passwordPath',
    path,
    undefined,
    'File with the client key store password.',
  ),
  serverTrustStore: row(
    'server.trustStore.location',
    path,
    undefined,
    'Replaces the trust store for incoming connections.',
  ),
  serverTrustStoreType: row('server.trustStore.type', storeType, 'auto', 'Server trust store format.'),
  serverTrustStorePassword: row('server.trustStore.password', secret, undefined, 'Server trust store password.'),
  serverTrustStorePasswordPath: row(
    'server.trustStore.passwordPath',
    path,
    undefined,
    'File with the server trust store password.',
  ),
});

/** The same keys exist below `ssl.` for clients, and below `ssl.quorum.` for members and the AdminServer. */
function tlsRows(prefix: 'ssl' | 'ssl.quorum') {
  const row: typeof property = (key, ...rest) => property(`${prefix}.${key}`, ...rest);
  return {
    ...storeRows(row),
    ...roleStoreRows(row),
    clientAuth: row(
      'clientAuth',
      word(['none', 'want', 'need'], 'need'),
      'need',
      'Whether connecting peers must present a certificate.',
    ),
    protocol: row('protocol', word(['TLSv1.2', 'TLSv1.3', 'TLS']), 'TLSv1.3', 'Highest version; lowest is TLSv1.2.'),
    enabledProtocols: row('enabledProtocols', list, undefined, 'Overrides protocol: TLSv1.2, TLSv1.3 or both.'),
    cipherSuites: row('ciphersuites', list, undefined, 'Cipher suites by their standard names, as Java writes them.', {
      fallbackText: 'AES-GCM and ChaCha20 with forward secrecy',
    }),
    verifiesHosts: row(
      'hostnameVerification',
      boolean,
      true,
      'Verify the host name on outgoing connections; false also disables clientHostnameVerification.',
    ),
    verifiesCallers: row(
      'clientHostnameVerification',
      boolean,
      prefix === 'ssl.quorum',
      'The certificate of a connecting peer must contain its address, or a name that resolves to it.',
    ),
    crl: row('crl', boolean, false, `Require revocation lists: ${prefix}.crl.location must be set.`),
    crlFile: row(
      'crl.location',
      path,
      undefined,
      'File with a CRL for every CA in use, in PEM or DER. Not in Apache, which downloads them.',
    ),
    firstByteMs: row(
      'handshakeDetectionTimeoutMillis',
      integer({ min: 1, unit: 'milliseconds' }),
      5000,
      'Timeout for the first byte of a new connection.',
    ),
    ocsp: refused(
      row('ocsp', boolean, false, 'Check revocation with OCSP.'),
      `${prefix}.crl.location checks for revocation`,
    ),
    contextSupplier: refused(
      row('context.supplier.class', text, undefined, 'Java class that supplies the keys.'),
      `put the keys into ${prefix}.keyStore.location`,
    ),
    reverseDns: later(
      row('allowReverseDnsLookup', boolean, false, 'Use reverse DNS for host name verification.'),
      'the owner of an address can forge its reverse DNS record, so Corral never uses it',
    ),
  };
}

type TlsRows = ReturnType<typeof tlsRows>;
type Prefixed<P extends string, T> = { readonly [N in keyof T & string as `${P}.${N}`]: T[N] };

export type TlsPrefix = Parameters<typeof tlsRows>[0];
type TlsValues = { readonly [N in keyof TlsRows]: TlsRows[N] extends Setting<infer T> ? T : never };
export type TlsSettings = TlsValues & { readonly prefix: TlsPrefix | 'metricsProvider.ssl' };

const prefixed = <P extends TlsPrefix>(prefix: P): Prefixed<P, TlsRows> =>
  Object.fromEntries(Object.entries(tlsRows(prefix)).map(([name, row]) => [`${prefix}.${name}`, row])) as Prefixed<
    P,
    TlsRows
  >;

/** Extracts the TLS settings below a prefix. Those that the metrics port lacks get their defaults. */
export function tlsSettingsOf(config: Prefixed<TlsPrefix, TlsValues>, prefix: TlsSettings['prefix']): TlsSettings {
  const values: Readonly<Record<string, unknown>> = config;
  const entries = Object.entries(tlsRows('ssl')).map(([name, row]) => [
    name,
    values[`${prefix}.${name}`] ?? row.fallback,
  ]);
  return { ...(Object.fromEntries(entries) as TlsValues), prefix };
}

const reloads = 'when they change; only the revoked are disconnected. Differs from Apache, where it is off.';

export const tlsSettings = {
  ...prefixed('ssl'),
  certReload: property('client.certReload', boolean, true, `Reload the ssl.* files ${reloads}`),
  handshakesMax: property(
    'netty.server.outstandingHandshake.limit',
    integer({ min: -1 }),
    1000,
    'Maximum pending client handshakes. At the limit, the oldest one of the address with the most is closed. ' +
      '0 or -1 is no limit, which is the default in Apache.',
  ),
  x509SuperUser: property(
    'X509AuthenticationProvider.superUser',
    text,
    undefined,
    'Certificate subject of the super user, as `corral certs inspect` prints it.',
  ),
  x509SuperUsers: family(
    property(
      'X509AuthenticationProvider.superUser.*',
      subject,
      [],
      'The subject of one more super user. Write any name for `*`, such as that of the holder. Apache ignores these keys.',
    ),
  ),
  sslAuthProvider: refused(
    property('ssl.authProvider', text, 'x509', 'Scheme of a Java class that checks certificates.'),
    'the subject of a certificate becomes an x509 identity',
  ),
  fipsMode: later(
    property('fips-mode', boolean, false, 'Use only FIPS 140 algorithms.'),
    'Corral makes no claim to FIPS compliance',
  ),
  sslQuorum: ensemble(cfg('sslQuorum', boolean, false, 'Use TLS on the quorum and election ports.')),
  quorumPortUnification: ensemble(
    cfg('portUnification', boolean, false, 'Accept members with and without TLS, during a rolling upgrade.'),
  ),
  ...prefixed('ssl.quorum'),
  quorumCertReload: cfg('sslQuorumReloadCertFiles', boolean, true, `Reload the ssl.quorum.* files ${reloads}`),
};

const provider: Kind<readonly string[]> = {
  name: 'class',
  expects:
    'the SASL, X509, Digest or IP AuthenticationProvider of org.apache.zookeeper.server.auth; Corral runs no Java classes',
  secret: false,
  parse(name) {
    if (name === '') return { value: [] };
    const scheme = /^org\.apache\.zookeeper\.server\.auth\.(SASL|X509|Digest|IP)AuthenticationProvider$/.exec(
      name,
    )?.[1];
    return scheme === undefined ? undefined : { value: [scheme.toLowerCase()] };
  },
};

/** Parses the JAAS file location. As in Java, it may be a file: URL or have a leading = ("use only this file"). */
const pathOrUrl: Kind<string> = {
  ...path,
  parse(written) {
    const location = written.replace(/^=/, '');
    const inUrl = /^file:(?:\/\/(?:localhost)?(?=\/))?(?:\/(?=[a-z]:\/))?(.*)/is.exec(location)?.[1];
    return path.parse(inUrl === undefined ? location : unescape(inUrl));
  },
};

/** ZooKeeper compares the value with "true". Reading TRUE as true would change the names that ACLs must match. */
const lowerCaseBoolean: Kind<boolean> = {
  ...boolean,
  expects: 'true or false, in lower case',
  parse: (value) => (value === value.toLowerCase() ? boolean.parse(value) : undefined),
};

export const kerberosSettings = {
  krb5File: plain('java.security.krb5.conf', path, undefined, 'Kerberos configuration file.', {
    fallbackText: 'KRB5_CONFIG, or /etc/krb5.conf',
  }),
  krb5Realm: plain(
    'java.security.krb5.realm',
    text,
    undefined,
    'The realm that the auth_to_local rule DEFAULT matches.',
    {
      fallbackText: 'default_realm of krb5.conf',
    },
  ),
  authToLocal: property(
    'security.auth_to_local',
    text,
    'DEFAULT',
    'Rules that map Kerberos principals to short names.',
  ),
  kerberosRemovesHost: property(
    'kerberos.removeHostFromPrincipal',
    lowerCaseBoolean,
    false,
    'Omit /host from the sasl id of a Kerberos client.',
  ),
  kerberosRemovesRealm: property(
    'kerberos.removeRealmFromPrincipal',
    lowerCaseBoolean,
    false,
    'Omit @REALM from the sasl id of a Kerberos client.',
  ),
  kerberosCanonicalizes: ensemble(
    property(
      'kerberos.canonicalizeHostNames',
      boolean,
      false,
      'The principals of members have the canonical DNS names of the server.N hosts.',
    ),
  ),
  quorumServicePrincipal: ensemble(
    cfg(
      'quorum.auth.kerberos.servicePrincipal',
      text,
      'zkquorum/localhost',
      'Kerberos principal of the other members; _HOST is the host of their server.N line.',
    ),
  ),
};

export const saslSettings = {
  sessionPasswords: property(
    'session.passwords',
    word(['keyed', 'either', 'apache'], 'keyed'),
    'keyed',
    'keyed: session passwords cannot be guessed once every member runs Corral. To keep sessions alive in a rollback to ' +
      'Apache, restart every server with either, and then with apache. Not in Apache.',
  ),
  usersFile: property(
    'sasl.usersFile',
    path,
    undefined,
    'Users of SASL DIGEST-MD5, as `corral users` writes them; reloaded when it changes. Not in Apache.',
  ),
  jaasFile: plain(
    'java.security.auth.login.config',
    pathOrUrl,
    undefined,
    'JAAS file with users and passwords for DIGEST-MD5, or with Kerberos logins.',
  ),
  saslSection: property('sasl.serverconfig', text, undefined, 'JAAS section with the client users.', {
    fallbackText: 'Server',
  }),
  authProviders: family(
    property(
      'authProvider',
      provider,
      [],
      'Also `authProvider.<any>`. Enables the sasl or x509 ACL scheme. Configuring users or a key store does so too.',
    ),
  ),
  requiresSasl: property('sessionRequireClientSASLAuth', boolean, false, 'Clients must authenticate by SASL.'),
  requiredScheme: property(
    'requireClientAuthScheme',
    word(['sasl', 'none'], 'none'),
    'none',
    'sasl is equivalent to sessionRequireClientSASLAuth=true. Differs from Apache, which ignores this key.',
  ),
  allowSaslFailedClients: property(
    'allowSaslFailedClients',
    boolean,
    false,
    'A client whose SASL fails stays connected without the identity, unless SASL is required.',
  ),
  saslSuperUsers: family(
    property('superUser', userName, [], 'Also `superUser.<any>`. A SASL user who bypasses all ACLs.'),
  ),
  saslSuperPassword: property(
    'SASLAuthenticationProvider.superPassword',
    secret,
    undefined,
    'Password of the user `super`, who matches every sasl entry of an ACL.',
  ),
  saslAnyUser: property('letAnySaslUserDoX', text, undefined, 'An ACL entry sasl:<this> matches every SASL user.'),
  quorumSasl: ensemble(cfg('quorum.auth.enableSasl', boolean, false, 'Enable SASL between members.')),
  quorumSaslDials: ensemble(
    cfg('quorum.auth.learnerRequireSasl', boolean, false, 'Authenticate when connecting to another member.'),
  ),
  quorumSaslRequired: ensemble(
    cfg('quorum.auth.serverRequireSasl', boolean, false, 'Reject members that do not authenticate.'),
  ),
  quorumLearnerSection: ensemble(
    cfg('quorum.auth.learner.saslLoginContext', text, 'QuorumLearner', 'JAAS section with the login of this member.'),
  ),
  quorumServerSection: ensemble(
    cfg('quorum.auth.server.saslLoginContext', text, 'QuorumServer', 'JAAS section with the users of members.'),
  ),
  ...kerberosSettings,
};

export const auditSettings = {
  auditEnabled: property('audit.enable', boolean, false, 'Record writes, sessions, logins and admin commands.'),
  auditFormat: property('audit.format', word(['apache', 'json']), 'apache', 'Audit log format. Not in Apache.'),
  auditFile: property('audit.file', path, undefined, 'File of the audit log. Not in Apache.', {
    fallbackText: 'standard output',
  }),
  auditFileBytesMax: property(
    'audit.fileBytesMax',
    integer({ min: 1024, unit: 'bytes' }),
    100 << 20,
    'Size at which the audit log is rotated to `<file>.1`.',
  ),
  auditFilesKept: property(
    'audit.filesKept',
    integer({ min: 1, max: 1000 }),
    10,
    'Rotated audit logs to keep; by default 21 of `zookeeper_audit.log`, or more if they exist.',
  ),
};
