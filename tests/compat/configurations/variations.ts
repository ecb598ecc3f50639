// Working configurations, and what installations change in them. A text has lines of zoo.cfg and -D properties, separated
// by ` & `. `!key` removes the lines so far of a key, `{name}` is a file of files.ts, `<name>` is a port of this server,
// and `<1>` stands for the quorum and election ports of server 1.

/** The first words of rows in the migration guide's table. */
export const refusals = {
  java: 'Custom Java classes',
  incomplete: 'A protection that is misspelled',
  overlooked: 'A setting that ZooKeeper overlooks',
  revocation: 'With TLS: OCSP',
  weak: 'With TLS: SHA-1',
  certificate: 'A certificate that has expired',
  host: "A member's certificate",
  quorum: 'A nonstandard group or weight key',
  value: 'A value that loses data or sessions',
} as const;

export interface Variation {
  readonly base: keyof typeof bases;
  readonly text: string;
  /** `same`: both serve the same clients. `neither` serves. `any`: if Apache serves, then `same`. */
  readonly expected: 'same' | 'neither' | 'any' | keyof typeof refusals;
}

const provider = (name: string): string => `org.apache.zookeeper.server.auth.${name}AuthenticationProvider`;
const jaas = '-Djava.security.auth.login.config';
const store = (key: string, file: string): string =>
  `${key}.location={${file}} & ${key}.password=${/(?<!des|rc2)\.pem$|no-password/.test(file) ? '' : 'changeit'}`;
const [keys, trusts, memberKeys, memberTrusts] = ['ssl', 'ssl.quorum'].flatMap((prefix) =>
  ['keyStore', 'trustStore'].map((name) => (file: string) => store(`${prefix}.${name}`, file)),
);
/** OpenSSL 3.0, as in Node 20, rejects a server's own SHA-1 certificate; 3.5 leaves that to the client. */
const loadsSha1 = !process.versions.openssl.startsWith('3.0.');

const words = (text: string): string[] => text.trim().split(/\s+/);
const each = (key: string, ...values: string[]): string[] => values.map((value) => `${key}=${value}`);
const members = (form: string): string =>
  ['1', '2'].map((id) => `!server.${id} & server.${id}=${form.replaceAll('#', id)}`).join(' & ');

const plain =
  'tickTime=2000 & initLimit=10 & syncLimit=5 & clientPort=<client> & clientPortAddress=127.0.0.1 & preAllocSize=64 & ' +
  'admin.enableServer=false & admin.serverAddress=127.0.0.1 & admin.serverPort=<admin>';
const ensemble = `${plain} & ${members('127.0.0.1:<#>')}`;
const byName = members('localhost:<#>');
const quorumSasl =
  'quorum.auth.enableSasl=true & quorum.auth.learnerRequireSasl=true & quorum.auth.serverRequireSasl=true';
const tlsOnly = '!clientPort & !clientPortAddress';
const enforce = 'enforce.auth.enabled=true & enforce.auth.schemes';
const rsaSuite = 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256';

export const bases = {
  plain,
  sasl: `${plain} & authProvider.1=${provider('SASL')} & ${jaas}={users.jaas}`,
  tls:
    `${plain} & serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory & secureClientPort=<secure> & ` +
    `secureClientPortAddress=127.0.0.1 & ${keys('server.pem')} & ${trusts('ca.pem')}`,
  ensemble,
  memberSasl: `${ensemble} & ${quorumSasl} & ${jaas}={members.jaas} & fips-mode=false`,
  memberTls: `${ensemble} & sslQuorum=true & ${memberKeys('server.pem')} & ${memberTrusts('ca.pem')}`,
};

const table: Record<Variation['base'], Partial<Record<Variation['expected'], string[]>>> = {
  plain: {
    same: [
      ...words(`clientPort=+<client> clientPort=00<client> clientPortAddress= clientPortAddress=localhost tickTime=+0500
        maxClientCnxns=-1 minSessionTimeout=-5 maxSessionTimeout=9000 clientPortListenBacklog=100000 clientPortListenBacklog=-7
        initLimit=-1 electionAlg=03 observerMasterPort=-1 peerType=OBSERVER autopurge.snapRetainCount=-1 version=1
        skipACL=yes skipACL=true forceSync=false snapshot.compression.method=gzip 4lw.commands.whitelist=stat,,nope,
        metricsProvider.httpPort= metricsProvider.httpHost= metricsProvider.exportJvmInfo=no admin.serverPort=none
        admin.serverPort=-1 metricsProvider.httpPort=-1 metricsProvider.httpsPort=<secure>
        admin.commandURL=commands/ admin.enableServer=no audit.enable=off -Djute.maxbuffer=4M -Djute.maxbuffer=#100000
        sslQuorum=true portUnification=true quorum.auth.enableSasl=true X509AuthenticationProvider.superUser=admin
        authProvider.1= jaasLoginRenew=3600000 ssl.keyStore.location= ssl.ocsp=true requireClientAuthScheme=`),
      ...each('DigestAuthenticationProvider.enabled', 'FALSE', 'no', 'yes', ''),
      ...each('DigestAuthenticationProvider.superDigest', '', 'changeme', 'bob:fyVmFCwVbTJYrznoSu1koqYEYF0='),
      ...each('DigestAuthenticationProvider.digestAlg', 'sha-256', 'SHA3-256'),
      ...each(enforce, 'digest', 'ip , digest,'),
      `${enforce}=sasl,digest & authProvider.1=${provider('SASL')}`,
      `${enforce}=x509,digest & authProvider.1=${provider('X509')}`,
      'tickTime=TICK & tickTime=1000',
      '-Dzookeeper.audit.enable=yes & audit.enable=false',
      'sslQuorum=true & ssl.quorum.keyStore.location=none.jks & ssl.quorum.trustStore.location=none.jks',
      'server.1=127.0.0.1:<1>',
      'server.7=localhost:<1>;127.0.0.1:<client2>',
      'server.1=127.0.0.1:<1> & standaloneEnabled=FALSE',
      'admin.enableServer=true & admin.commandURL=/zk/',
    ],
    neither: words(
      'tickTime=2s clientPort= reconfigEnabled=yes electionAlg=0 enforce.auth.enabled=true server.1=localhost',
    ),
    java: ['authProvider.1=org.example.Mine', `authProvider.1=${provider('Key')}`],
    incomplete: words(`audit.enable=yes zookeeper.sessionRequireClientSASLAuth=true requireClientAuthScheme=sasl
      client.portUnification=true`),
    overlooked: ['skipACL=YES'],
    value: ['weight.1=1'],
  },
  sasl: {
    same: [
      ...words(`comments bare quoted open-quote twice modules sections no-server no-users empty`).map(
        (name) => `${jaas}={${name}.jaas}`,
      ),
      ...each(jaas, 'file:{users.jaas}', 'file://{users.jaas}', '={users.jaas}', 'FILE://localhost{users.jaas}'),
      `${jaas}=\${place} & -Dplace={users.jaas}`,
      `${jaas}={property.jaas} & -Drest.of.it=cret`,
      `${jaas}={sections.jaas} & sasl.serverconfig=Other`,
      ...each('sessionRequireClientSASLAuth', 'TRUE', '', '0'),
      ...each('allowSaslFailedClients', 'true', 'yes'),
      ...words('superUser=bob superUser.2=bob superUser= SASLAuthenticationProvider.superPassword=other'),
      'sessionRequireClientSASLAuth=true & allowSaslFailedClients=true',
      'sessionRequireClientSASLAuth=true & enforce.auth.enabled=true',
      'sessionRequireClientSASLAuth=true & sessionRequireClientSaslAuth=true',
      `${enforce}=sasl`,
      quorumSasl,
    ],
    neither: each(jaas, '{broken.jaas}', '{single-quotes.jaas}', 'none.jaas', '{property.jaas}'),
    java: [`${jaas}={kerberos.jaas}`],
    incomplete: ['sasl.serverconfig=Missing', 'sessionRequireClientSASLAuth=yes', 'requireClientAuthScheme=digest'],
    overlooked: ['requireClientAuthScheme=sasl'],
  },
  tls: {
    same: [
      ...words(`chain.pem rsa.pem p521.pem expired.pem any-purpose.pem with-old-root.pem with-cross.pem key-first.pem
        crlf.pem blank-lines.pem unwrapped.pem x509-label.pem with-parameters.pem 3des.pem des.pem rc2.pem legacy.p12 clear.p12
        no-password.p12 sha512.p12 sha224.p12 hmac512.p12 trailer.p12 p12-inside.jks server.jks ed25519.jks secret-key.p12
        purposes.p12 renewed.jks leftover.p12 with-ca-key.p12 lapsed.jks`).map(keys),
      ...words(
        `many-cas.pem middle-ca.pem pinned.pem with-root.pem trust.p12 trust.jks both.p12 mixed.p12 mixed.jks`,
      ).map(trusts),
      ...each('ssl.clientAuth', 'NONE', 'Want', ''),
      ...each('ssl.enabledProtocols', 'TLSv1.3', 'TLSv1,TLSv1.1,TLSv1.2,', 'SSLv2Hello,TLSv1.2,TLSv1.3'),
      ...each('ssl.ciphersuites', 'TLS_EMPTY_RENEGOTIATION_INFO_SCSV,TLS_AES_256_GCM_SHA384,'),
      ...words(`ssl.protocol=TLSv1.2 client.portUnification=True ssl.hostnameVerification=no ssl.authProvider=x509
        ssl.handshakeDetectionTimeoutMillis=0 ssl.keyStore.type= ssl.key.password=changeit ssl.keystore.type=PEM
        ssl.endpoint.identification.algorithm= ssl.truststore.location={ca.pem} client.certReload=yes ssl.crl=no`),
      String.raw`X509AuthenticationProvider.superUser=CN=a leaf,O=Acme\\, Inc.`,
      'ssl.protocol=SSL & ssl.enabledProtocols=TLSv1.2',
      'ssl.clientAuth=none & ssl.crl=true & ssl.ocsp=true',
      'ssl.clientAuth=none & !ssl.trustStore.location',
      'ssl.clientAuth=want & ssl.trustStore.location=',
      `${keys('no-extension')} & ssl.keyStore.type=pkcs12`,
      `${keys('server.p12')} & ssl.keyStore.password=wrong & ssl.keyStore.passwordPath={password.txt}`,
      `${keys('rsa-and-ec.jks')} & ssl.protocol=TLSv1.2 & ssl.ciphersuites=${rsaSuite}`,
      `${keys('rsa.pem')} & ssl.protocol=TLSv1.2 & ssl.ciphersuites=TLS_RSA_WITH_AES_128_CBC_SHA`,
      ...(loadsSha1 ? [keys('sha1.pem')] : []),
      `${enforce}=x509 & ssl.clientAuth=want`,
      ...[
        'client.portUnification=true',
        keys('server-only.pem'),
        `${keys('expired.pem')} & threads=1`,
        `${keys('purposes.p12')} & ${trusts('middle-ca.pem')}`,
      ].map((text) => `${tlsOnly} & ${text}`),
    ],
    incomplete: [
      '!ssl.keyStore.location',
      'ssl.trustStore.location=none.pem',
      'ssl.cipher.suites=TLS_AES_256_GCM_SHA384',
    ],
    revocation: ['ssl.crl=true', 'ssl.ocsp=true', '!ssl.trustStore.location'],
    weak: [...(loadsSha1 ? [] : [keys('sha1.pem')]), keys('rc4.p12'), 'ssl.enabledProtocols=TLSv1.1'],
    certificate: [keys('early.pem'), keys('alice.pem'), trusts('old-ca.pem')],
  },
  ensemble: {
    same: [
      ...['localhost:<#>:PARTICIPANT;', '[127.0.0.1]:+<#>:|', ':<#>: participant;:<client#>', '127.1:<#>'].map(members),
      `${members('127.0.0.1:<#>;127.0.0.1:<client#>')} & ${tlsOnly} & reconfigEnabled=true`,
      `${members('127.0.0.1:<#>|127.0.0.2:<#>')} & -Dzookeeper.multiAddress.enabled=true`,
      'server.2=localhost:<2>',
      'server.3=127.0.0.1:<3>:observer & group.1=1:2:3: & weight.3=1 & weight.9=1',
      'server.3=127.0.0.1:<3> & groups.1=1:2:3 & weights.3=0 & server.4=127.0.0.1:<4> & groups.2=4 & weights.4=0',
      '!server.2 & server.2=127.0.0.1:<2>:observer & standaloneEnabled=false & group.1=1 & group.2=2 & weight.2=0',
      'peerType=observer & cnxTimeout=0 & tcpKeepAlive=yes & electionPortBindRetry=-1 & leaderServes=false',
      'admin.enableServer=true & admin.serverPort=<admin1>',
      '-Dzookeeper.multiAddress.enabled=yes & -Dzookeeper.observer.syncEnabled=0',
    ],
    neither: ['group.1=1', 'group.1=1:2:3', 'syncLimit=0'],
    incomplete: ['-Dzookeeper.sslQuorum=true', 'portUnification=true'],
    quorum: ['server.3=127.0.0.1:<3> & groups.1=1:2:3 & weights.1=3'],
    value: ['server.-3=127.0.0.1:<3>'],
  },
  memberSasl: {
    same: [
      'quorum.auth.serverRequireSasl=false & quorum.auth.kerberos.servicePrincipal=zk/localhost',
      `${jaas}={renamed.jaas} & authProvider.1=${provider('SASL')} & quorum.auth.learner.saslLoginContext=PeerLearner & quorum.auth.server.saslLoginContext=PeerServer`,
    ],
    neither: each(jaas, '{wrong-member.jaas}', '{users.jaas}'),
  },
  memberTls: {
    same: [
      ...words('purposes.p12 with-cross.pem name.pem uri.pem leftover.p12').map(memberKeys),
      ...words('address.pem wildcard.pem common-name.pem').map(
        (file) => `${memberKeys(file)} & ${byName} & fips-mode=false`,
      ),
      `${memberKeys('self-signed.jks')} & ${memberTrusts('self-signed.pem')}`,
      `${memberKeys('chain.p12')} & ${memberTrusts('middle-ca.pem')}`,
      `${memberKeys('elsewhere.pem')} & ssl.quorum.hostnameVerification=off`,
      `${memberKeys('server-only.pem')} & ssl.quorum.clientAuth=none & portUnification=true`,
      'ssl.quorum.protocol=SSL',
      `${store('ssl.quorum.client.keyStore', 'alice.p12')} & ${store('ssl.quorum.server.trustStore', 'trust.p12')}`,
    ],
    neither: [
      ...words('untrusted.pem server-only.pem').map(memberKeys),
      `${memberKeys('elsewhere.pem')} & fips-mode=false`,
    ],
    revocation: ['!ssl.quorum.trustStore.location & -Djavax.net.ssl.trustStore={trust.jks}'],
    certificate: [`${memberKeys('lapsed.jks')} & ${memberTrusts('lapsed.pem')}`, memberKeys('any-purpose.pem')],
    host: [memberKeys('elsewhere.pem'), `${memberKeys('elsewhere.pem')} & ${byName}`, memberKeys('nameless.p12')],
  },
};

export const variations = Object.entries(table).flatMap(([base, groups]) =>
  Object.entries(groups).flatMap(([expected, texts]) => texts.map((text) => ({ base, text, expected }) as Variation)),
);

/** Several variations at once. `.ci/run` takes the first two. */
export const sample: readonly Variation[] = [
  { base: 'sasl', expected: 'same', text: `${jaas}=file:{quoted.jaas} & digest.enabled=no & sslQuorum=true` },
  { base: 'tls', expected: 'same', text: `${tlsOnly} & ${keys('with-cross.pem')} & ${trusts('mixed.p12')}` },
  {
    base: 'memberTls',
    expected: 'same',
    text: `${memberKeys('address.pem')} & ${byName} & group.1=1:2:3 & weight.3=0`,
  },
  { base: 'plain', expected: 'incomplete', text: 'audit.enable=yes' },
];

/** ZooKeeper's system properties that take a number or a switch, and do not decide who gets in. */
export const tuningKeys = words(`snapCount snapSizeLimitInKb txnLogSizeLimitInKb fsync.warningthresholdms maxCnxns
  globalOutstandingLimit commitLogCount digest.enabled closeSessionTxn.enabled serializeLastProcessedZxid.enabled
  snapshot.trust.empty extendedTypesEnabled emulate353TTLNodes enforceQuota clientTcpKeepAlive jute.maxbuffer.extrasize
  largeRequestMaxBytes request_throttle_max_requests request_throttle_stall_time request_throttle_drop_stale
  request_stale_connection_check request_stale_latency_check connection_throttle_fill_time connection_throttle_fill_count
  connection_throttle_freeze_time connection_throttle_drop_increase connection_throttle_decrease_ratio cnxTimeout
  connection_throttle_weight_enabled connection_throttle_global_session_weight electionPortBindRetry tcpKeepAlive
  fastleader.minNotificationInterval forceSnapshotSync observer.syncEnabled leaderServes admin.rateLimiterIntervalInMS
  admin.snapshot.enabled admin.forceHttps admin.portUnification netty.server.outstandingHandshake.limit client.certReload
  -Dznode.container.maxPerMinute -Dznode.container.maxNeverUsedIntervalMs -Dreadonlymode.enabled`);

export const oddValues = ['', ...words('0 -1 -20 +30 030 0x40 1e-1 0.5f 64M 99999999999 yes no TRUE "true" null')];
