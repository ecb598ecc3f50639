// The key stores and JAAS files of the configurations. `{name}` in a text is the path of a file, which is made on first use.

import { execSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const local = 'subjectAltName=DNS:localhost,IP:127.0.0.1';
const isCa = 'basicConstraints=critical,CA:true';
const expired = '-enddate 20210101000000Z';

interface Issue {
  readonly key?: string;
  readonly by?: string;
  readonly flags?: string;
}

/** Prints a certificate and its key. */
function issued(name: string, extensions: string, { key, by = 'root.pem', flags = '' }: Issue = {}): string {
  const added = extensions.replace(/\S+/g, "-addext '$&'");
  const signer = by === 'self' ? '-selfsign -keyfile key' : `-cert {${by}} -keyfile {${by}}`;
  return `(${key ?? 'openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256'}) > key
    openssl req -new -utf8 -key key -subj '/O=Acme, Inc./CN=${name}' ${added} -out request
    openssl ca -config {ca.cnf} -batch -notext -preserveDN -in request ${signer} -startdate 20200101000000Z ${flags}
    cat key`;
}

const certificates = (...names: string[]): string => names.map((name) => `openssl x509 -in {${name}}`).join('\n');
const pkcs12 = (name: string, flags = ''): string =>
  `openssl pkcs12 -export -in {${name}} -name ${name} -passout pass:changeit ${flags}`;
const pkcs8 = (flags: string): string =>
  `${certificates('server.pem')}; openssl pkcs8 -topk8 -in {server.pem} -passout pass:changeit ${flags}`;

const jvm = '-J-XX:TieredStopAtLevel=1 -J-XX:+UseSerialGC';
const keytool = (type: string, ...steps: string[]): string =>
  `rm -f store
  ${steps.map((step) => `keytool ${jvm} ${step} -noprompt -keystore store -storetype ${type} -storepass changeit >&2`).join('\n')}
  cat store`;
const key = (name: string): string => `-importkeystore -srckeystore {${name}} -srcstorepass changeit`;
const trust = (name: string): string => `-importcert -alias trusted-${name} -file {${name}}`;
const selfSigned = '-genkeypair -alias own -keyalg EC -dname CN=localhost -keypass changeit';
const exported = (name: string): string =>
  `keytool ${jvm} -exportcert -rfc -alias own -keystore {${name}} -storepass changeit`;
const rootKey = 'openssl pkey -in {root.pem}';

const commands: Readonly<Record<string, string>> = {
  'root.pem': issued('the root', isCa, { by: 'self', flags: '-days 900' }),
  'old-root.pem': issued('the root', isCa, { by: 'self', key: rootKey, flags: expired }),
  'other-root.pem': issued('another root', isCa, { by: 'self' }),
  'cross.pem': issued('the root', isCa, { by: 'other-root.pem', key: rootKey, flags: expired }),
  'middle.pem': issued('the middle', isCa),
  'ca.pem': certificates('root.pem'),
  'old-ca.pem': certificates('old-root.pem'),
  'many-cas.pem': certificates('old-root.pem', 'cross.pem', 'other-root.pem', 'root.pem'),
  'middle-ca.pem': certificates('middle.pem'),
  'pinned.pem': certificates('alice.pem'),
  'alice.pem': issued('alice é/emailAddress=a@b', `${local} extendedKeyUsage=clientAuth`),
  'untrusted.pem': issued('the root', local, { by: 'self' }),
  'server.pem': issued('a server', local),
  'chain.pem': `${issued('a leaf', local, { by: 'middle.pem' })}; ${certificates('middle.pem', 'root.pem')}`,
  'rsa.pem': issued('an RSA key', local, { key: 'openssl genrsa 2048', flags: '-days 100' }),
  'ed25519.pem': issued('an EdDSA key', local, { key: 'openssl genpkey -algorithm ed25519' }),
  'p521.pem': issued('a long key', local, { key: 'openssl ecparam -genkey -name P-521 | openssl pkey' }),
  'expired.pem': issued('an old server', local, { flags: expired }),
  'early.pem': issued('a new server', local, { flags: '-startdate 20900101000000Z -enddate 20910101000000Z' }),
  'sha1.pem': issued('a weak server', local, { flags: '-md sha1' }),
  'server-only.pem': issued('only a server', `${local} extendedKeyUsage=serverAuth`, { flags: '-days 100' }),
  'nameless-client.pem': issued('a client', 'extendedKeyUsage=clientAuth'),
  'any-purpose.pem': issued('any purpose', `${local} extendedKeyUsage=anyExtendedKeyUsage`),
  'address.pem': issued('an address', 'subjectAltName=IP:127.0.0.1'),
  'name.pem': issued('a name', 'subjectAltName=DNS:LocalHost'),
  'wildcard.pem': issued('a wildcard', 'subjectAltName=DNS:local*'),
  'common-name.pem': issued('localhost', ''),
  'uri.pem': issued('localhost', 'subjectAltName=URI:spiffe://test/zk'),
  'elsewhere.pem': issued('another host', 'subjectAltName=IP:192.0.2.1'),
  'with-root.pem': 'cat {server.pem} {ca.pem}',
  'with-old-root.pem': 'cat {server.pem} {old-ca.pem}',
  'with-cross.pem': `cat {server.pem}; ${certificates('cross.pem')}`,
  'key-first.pem': 'openssl pkey -in {server.pem}; openssl x509 -text -in {server.pem}',
  'crlf.pem': String.raw`sed 's/$/\r/' {with-root.pem}`,
  'blank-lines.pem': 'sed G {with-root.pem}',
  'unwrapped.pem': String.raw`tr -d '\n' < {with-root.pem} | sed -E 's/-----(BEGIN|END)[A-Z ]*-----/\n&\n/g'`,
  'x509-label.pem': "sed 's/ CERTIFICATE/ X509 CERTIFICATE/' {with-root.pem}",
  'with-parameters.pem': 'cat {with-root.pem}; openssl ecparam -name P-256',
  '3des.pem': pkcs8('-v1 PBE-SHA1-3DES'),
  'des.pem': pkcs8('-v1 PBE-MD5-DES -provider legacy -provider default'),
  'rc2.pem': pkcs8('-v1 PBE-SHA1-RC2-40 -provider legacy -provider default'),
  'legacy.p12': pkcs12('chain.pem', '-legacy'),
  'clear.p12': pkcs12('server.pem', '-certpbe NONE -nomac'),
  'no-password.p12': pkcs12('server.pem', '-passout pass:'),
  'sha512.p12': pkcs12('server.pem', '-macalg sha512 -keypbe AES-128-CBC -nomaciter'),
  'sha224.p12': pkcs12('server.pem', '-macalg sha224'),
  'rc4.p12': pkcs12('server.pem', '-legacy -certpbe PBE-SHA1-RC4-128'),
  'trailer.p12': 'cat {server.p12}; echo',
  'p12-inside.jks': 'cat {server.p12}',
  'no-extension': 'cat {server.jks}',
  'server.jks': keytool('JKS', key('chain.p12')),
  'ed25519.jks': keytool('JKS', key('ed25519.p12')),
  'hmac512.p12': keytool(
    'PKCS12',
    `${key('server.p12')} -J-Dkeystore.pkcs12.keyProtectionAlgorithm=PBEWithHmacSHA512AndAES_128`,
  ),
  'secret-key.p12': keytool('PKCS12', key('server.p12'), '-genseckey -alias secret -keyalg AES -keysize 128'),
  'purposes.p12': keytool('PKCS12', key('server-only.p12'), key('alice.p12')),
  'nameless.p12': keytool('PKCS12', key('server-only.p12'), key('nameless-client.p12')),
  'renewed.jks': keytool('JKS', key('expired.p12'), key('server.p12'), key('early.p12')),
  'rsa-and-ec.jks': keytool('JKS', key('rsa.p12'), key('server.p12')),
  'leftover.p12': keytool('PKCS12', key('server.p12'), `${selfSigned} -validity 3000`),
  'with-ca-key.p12': keytool('PKCS12', key('server.p12'), key('root.p12')),
  'self-signed.jks': keytool('JKS', selfSigned),
  'lapsed.jks': keytool('JKS', `${selfSigned} -startdate -1y`),
  'trust.p12': keytool('PKCS12', trust('ca.pem')),
  'trust.jks': keytool('JKS', trust('old-ca.pem'), trust('ca.pem'), selfSigned.replace('changeit', 'another')),
  'mixed.p12': keytool('PKCS12', key('with-root.p12'), trust('pinned.pem')),
  'mixed.jks': keytool('JKS', key('with-root.p12'), trust('pinned.pem')),
  'self-signed.pem': exported('self-signed.jks'),
  'lapsed.pem': exported('lapsed.jks'),
  'both.p12': keytool('PKCS12', key('with-root.p12'), trust('ca.pem')),
};

const digest = 'org.apache.zookeeper.server.auth.DigestLoginModule';
const users = 'user_bob="secret" user_super="root"';
const server = (options: string): string => `Server { ${digest} required ${options}; };\n`;
const members = (prefix: string, password: string): string =>
  `${prefix}Server { ${digest} required user_zk="right"; };
  ${prefix}Learner { ${digest} required username="zk" password="${password}"; };`;
const kerberos = `com.sun.security.auth.module.Krb5LoginModule optional isInitiator=false doNotPrompt=true principal="*"
  useKeyTab=true keyTab="none" storeKey=true;`;

const texts: Readonly<Record<string, string>> = {
  'ca.cnf': `[ca]\ndefault_ca=own\n[own]\ndatabase=index\nnew_certs_dir=.\nserial=serial\nrand_serial=yes\nunique_subject=no
    default_md=sha256\ndefault_days=300\npolicy=any\ncopy_extensions=copy\n[any]\ncommonName=supplied\n`,
  'password.txt': 'changeit\n',
  'users.jaas': server(users),
  'comments.jaas': `// one\r\n/* two */ Server { / three\r\n${digest} REQUIRED\r\n${users};\r\n};/* open`,
  'bare.jaas': server('user_bob=secret debug=true user_x=a€b'),
  'single-quotes.jaas': server(`user_bob='secret' 'user_super'='a"b'`),
  'quoted.jaas': `"Server" { "${digest}" "required" "user_bob"="s\\145cret"; };`,
  'open-quote.jaas': server('user_bob="secret\n'),
  'twice.jaas': server('user_bob="wrong" user_bob="secret" user_="x" user_super=""'),
  'modules.jaas': server(`user_bob="wrong"; ${digest} optional ${users}`),
  'sections.jaas': `Client { ${kerberos} };\nEmpty {};\n${server(users)}Other { ${digest} required user_bob="wrong"; };`,
  'no-server.jaas': `Client { ${digest} required username="bob" password="secret"; };`,
  'no-users.jaas': server('username="bob" password="secret"'),
  'empty.jaas': '',
  'property.jaas': server('user_bob="se${rest.of.it}" user_super="a${/}b"'),
  'kerberos.jaas': server(`${users}; ${kerberos.slice(0, -1)}`),
  'broken.jaas': `Server { ${digest} required ${users} };`,
  'members.jaas': members('Quorum', 'right'),
  'renamed.jaas': members('Peer', 'right') + server(users),
  'wrong-member.jaas': members('Quorum', 'wrong'),
};

/** Replaces each `{name}`. */
export const withFiles = (text: string, dir: string): string =>
  text.replace(/(?<!\$)\{([\w.-]+)\}/g, (_, name: string) => fileOf(name, dir));

export function fileOf(name: string, dir: string): string {
  const file = join(dir, name);
  if (existsSync(file)) return file;
  if (name in texts) writeFileSync(file, texts[name]);
  else if (name in commands || name.endsWith('.p12')) {
    const script = withFiles(commands[name] ?? pkcs12(name.replace(/p12$/, 'pem')), dir);
    writeFileSync(file, execSync(`set -e; touch index\n${script}`, { cwd: dir, stdio: 'pipe' }));
  } else throw new Error(`there is no recipe for ${name}`);
  return file;
}
