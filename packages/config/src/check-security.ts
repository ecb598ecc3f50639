// Checks security settings for conflicts and missing dependencies. The files they name are checked in security/.

import { quote } from './draft.ts';
import type { Draft } from './draft.ts';
import type { ImageLogins } from './image-logins.ts';
import { metricsTlsSettings } from './settings-metrics-tls.ts';
import { settings } from './settings.ts';
import type { SettingName, SettingValues } from './settings.ts';
import { rows } from './sources.ts';

export const hasClientTls = (values: SettingValues): boolean =>
  values.secureClientPort !== undefined || values.clientPortUnification;

export const hasMemberTls = (values: SettingValues): boolean => values.sslQuorum || values.quorumPortUnification;

/** True if applications can present their certificates at the admin port, which therefore has stricter rules. */
export const adminAcceptsClients = (values: SettingValues): boolean =>
  values.adminEnabled && values.adminCertificates === 'clients';

export const hasAdminTls = (values: SettingValues): boolean =>
  adminAcceptsClients(values) || (values.adminEnabled && (values.adminForceHttps || values.adminPortUnification));

/** The subjects of the certificates whose holders are superusers. */
export const superSubjects = ({ x509SuperUser, x509SuperUsers }: SettingValues): readonly string[] =>
  x509SuperUser === undefined ? x509SuperUsers : [x509SuperUser, ...x509SuperUsers];

/** True if a port uses the files of `ssl.quorum.*`. */
export const usesQuorumStores = (values: SettingValues): boolean =>
  hasMemberTls(values) || (hasAdminTls(values) && !adminAcceptsClients(values));

export const hasMetricsPort = (values: SettingValues): boolean =>
  values.metricsProvider.endsWith('PrometheusMetricsProvider');

export const hasMetricsTls = (values: SettingValues): boolean =>
  values.metricsHttpsPort !== undefined && hasMetricsPort(values);

/** The auth schemes of which a client must use one; empty if none is required. As in Apache, SASL takes precedence. */
export function requiredSchemes(values: SettingValues): readonly string[] {
  if (values.requiresSasl || values.requiredScheme === 'sasl') return ['sasl'];
  return values.enforceAuthEnabled ? values.enforceAuthSchemes : [];
}

const schemes = ['digest', 'ip', 'sasl', 'x509'];

/** Dependencies between settings: in each pair, the first requires the second. */
const needs: readonly (readonly [SettingName, SettingName])[] = [
  ['secureClientPort', 'ssl.keyStore'],
  ['secureClientPortAddress', 'secureClientPort'],
  ['clientPortUnification', 'ssl.keyStore'],
  ['sslQuorum', 'ssl.quorum.keyStore'],
  ['sslQuorum', 'ssl.quorum.trustStore'],
  ['quorumPortUnification', 'ssl.quorum.keyStore'],
  ['quorumPortUnification', 'ssl.quorum.trustStore'],
  ['adminForceHttps', 'ssl.quorum.keyStore'],
  ['adminPortUnification', 'ssl.quorum.keyStore'],
  ['adminNeedClientAuth', 'ssl.quorum.trustStore'],
  ['adminNeedClientAuth', 'adminForceHttps'],
  ['ssl.crl', 'ssl.crlFile'],
  ['ssl.quorum.crl', 'ssl.quorum.crlFile'],
  ['saslSection', 'jaasFile'],
  ['quorumSasl', 'jaasFile'],
  ['quorumSaslDials', 'quorumSasl'],
  ['quorumSaslRequired', 'quorumSaslDials'],
];

const memberSwitches: readonly SettingName[] = ['sslQuorum', 'quorumPortUnification', 'quorumSasl'];

/** Without a trust store no certificate is accepted: Corral never falls back to the public authorities. */
function checkClientTrust({ values, sources, problems, notices }: Draft): void {
  const keyStore = values['ssl.keyStore'];
  if (keyStore === undefined || (values['ssl.serverTrustStore'] ?? values['ssl.trustStore']) !== undefined) return;
  (values['ssl.clientAuth'] === 'need' ? problems : notices).push(
    `${sources['ssl.keyStore']}: ssl.keyStore.location=${quote(keyStore)}: needs ssl.trustStore.location to check the certificates of clients, or ssl.clientAuth=none if clients without one are to be admitted`,
  );
}

function checkAdminCertificates({ values, sources, problems, notices }: Draft): void {
  const subject = `${sources.adminCertificates}: admin.certificates=clients`;
  if (!hasClientTls(values)) problems.push(`${subject}: needs TLS for clients; set secureClientPort and ssl.*`);
  else if (values['ssl.clientAuth'] === 'none') problems.push(`${subject}: needs ssl.clientAuth=need or want`);
  else if ((values['ssl.serverTrustStore'] ?? values['ssl.trustStore']) === undefined)
    problems.push(`${subject}: needs ssl.trustStore.location to check the certificates of callers`);
  if (values.consoleLinkPort !== undefined)
    problems.push(
      `${subject}: closes the console to callers without a certificate; remove console.linkPort, and use corral console`,
    );
  if (superSubjects(values).length === 0)
    notices.push(
      `${subject}: no certificate is the superuser; set X509AuthenticationProvider.superUser to a subject such as CN=admin`,
    );
}

function checkSuperSubjects({ values, families, ignored }: Draft): void {
  const given = new Map(families.get('x509SuperUsers'));
  if (values.x509SuperUser !== undefined) given.set(settings.x509SuperUser.key, values.x509SuperUser);
  for (const [key, value] of given)
    if (!String(value).includes('='))
      ignored.push({ key, reason: 'expected the subject of a certificate, such as CN=admin' });
}

function checkMetricsTls({ values, sources, problems, notices, ignored }: Draft): void {
  if (!hasMetricsTls(values)) {
    if (values.metricsPort < 0 && hasMetricsPort(values))
      problems.push(
        `${sources.metricsPort}: metricsProvider.httpPort=-1: expected a port, or metricsProvider.httpsPort`,
      );
    const reason = 'TLS for metrics needs metricsProvider.httpsPort and the Prometheus metricsProvider.className';
    for (const [name, { key }] of rows)
      if (Object.hasOwn(metricsTlsSettings, name) && sources[name] !== 'default') ignored.push({ key, reason });
    return;
  }
  const subject = `${sources.metricsHttpsPort}: metricsProvider.httpsPort=${values.metricsHttpsPort}`;
  if (values['metricsProvider.ssl.keyStore'] === undefined)
    problems.push(`${subject}: needs metricsProvider.ssl.keyStore.location`);
  if (!values['metricsProvider.ssl.needsClientAuth']) return;
  if (values['metricsProvider.ssl.trustStore'] === undefined)
    problems.push(
      `${subject}: needs metricsProvider.ssl.trustStore.location to check the certificates of clients, or metricsProvider.ssl.need.client.auth=false if anyone may read the metrics`,
    );
  if (sources.metricsPort !== 'default' && values.metricsPort >= 0)
    notices.push(
      `${subject}: requires a client certificate, but metricsProvider.httpPort serves the metrics to anyone`,
    );
}

export function checkSecurity(draft: Draft, imageLogins: ImageLogins | undefined, isMember: boolean): void {
  const { values, sources, problems } = draft;
  const isOn = (name: SettingName): boolean => values[name] !== undefined && values[name] !== false;
  const problem = (name: SettingName, text: string): void =>
    void problems.push(`${sources[name]}: ${settings[name].key}=${quote(String(values[name]))}: ${text}`);
  if (values.clientPortUnification && !isOn('clientPort')) {
    values.clientPortUnification = false;
    draft.ignored.push({ key: settings.clientPortUnification.key, reason: 'there is no clientPort' });
  }
  if (!isMember)
    for (const name of memberSwitches.filter(isOn))
      draft.ignored.push({ key: settings[name].key, reason: 'this server is standalone' });
  const checksClients = hasClientTls(values) && values['ssl.clientAuth'] !== 'none';
  for (const [name, dependency] of needs) {
    if (!isMember && memberSwitches.includes(name)) continue;
    if (name === 'ssl.crl' && !checksClients) continue;
    if (name === 'ssl.quorum.crl' && !usesQuorumStores(values)) continue;
    if (name.startsWith('admin') && !values.adminEnabled) continue;
    if (name.startsWith('admin') && dependency.startsWith('ssl.quorum.') && adminAcceptsClients(values)) continue;
    if (name === 'quorumSasl' && imageLogins?.members !== undefined) continue;
    const { key, kind, from } = settings[dependency];
    const caveat = dependency === 'adminForceHttps' ? ' if every caller has a certificate; otherwise remove it' : '';
    if (isOn(name) && !isOn(dependency))
      problem(name, `needs ${from === 'plain' ? '-D' : ''}${key}${kind.name === 'boolean' ? '=true' : ''}${caveat}`);
  }
  if (checksClients) checkClientTrust(draft);
  if (adminAcceptsClients(values)) checkAdminCertificates(draft);
  checkMetricsTls(draft);
  if ((values.secureClientPort ?? 0) > 0 && values.secureClientPort === values.clientPort)
    problem(
      'secureClientPort',
      'expected a port other than clientPort; client.portUnification=true serves both on one',
    );
  checkSuperSubjects(draft);
  const enforced = requiredSchemes(values);
  if (values.enforceAuthEnabled && (enforced.length === 0 || enforced.some((scheme) => !schemes.includes(scheme))))
    problem('enforceAuthSchemes', `expected some of ${schemes.join(', ')}`);
  if (enforced.join() === 'x509' && !checksClients)
    problem('enforceAuthSchemes', 'x509 needs a TLS port that asks clients for a certificate');
  const isNewest = sources['ssl.protocol'] !== 'default' && values['ssl.protocol'] === 'TLSv1.3';
  if (isNewest && hasClientTls(values) && !isOn('ssl.enabledProtocols'))
    draft.notices.push(
      'ssl.protocol=TLSv1.3 allows TLSv1.2 too; to refuse that as ZooKeeper 3.9.5 does, set ssl.enabledProtocols=TLSv1.3',
    );
  warnOfUnused(draft);
}

/** Warns of security settings without effect, because the operator probably relies on them. */
function warnOfUnused({ values, sources, ignored }: Draft): void {
  const unused = (name: SettingName, isUsed: boolean, reason: string): void => {
    if (sources[name] !== 'default' && !isUsed) ignored.push({ key: settings[name].key, reason });
  };
  for (const [prefix, hasTls, reason] of [
    ['ssl', hasClientTls(values), 'no client port uses TLS; set secureClientPort'],
    ['ssl.quorum', usesQuorumStores(values), 'members use no TLS; set sslQuorum=true'],
  ] as const) {
    for (const name of [
      'keyStore',
      'trustStore',
      'clientKeyStore',
      'serverTrustStore',
      'clientAuth',
      'crl',
      'crlFile',
    ] as const)
      unused(`${prefix}.${name}`, hasTls, reason);
    const canVerify = values[`${prefix}.verifiesHosts`] && values[`${prefix}.clientAuth`] !== 'none';
    if (values[`${prefix}.verifiesCallers`])
      unused(
        `${prefix}.verifiesCallers`,
        canVerify,
        `it needs ${prefix}.hostnameVerification and ${prefix}.clientAuth`,
      );
  }
  if (values['ssl.crl'] && hasClientTls(values))
    unused('ssl.crl', values['ssl.clientAuth'] !== 'none', 'clients are not asked for a certificate');
  unused(
    'ssl.crlFile',
    values['ssl.clientAuth'] !== 'none',
    'clients are not asked for a certificate; set ssl.clientAuth=need',
  );
  unused('enforceAuthSchemes', values.enforceAuthEnabled, 'no scheme is enforced; set enforce.auth.enabled=true');
  unused(
    'largeRequestMaxBytes',
    values.largeRequestThreshold >= 0,
    'the large request limit is off; set largeRequestThreshold',
  );
  for (const [name] of rows.filter(([, { key }]) => /^connection_throttle_(?!tokens)/.test(key)))
    unused(name, values.connectionTokens > 0, 'the throttle is off; set connection_throttle_tokens');
  const hasConsole = values.adminEnabled && values.consoleMode !== 'off';
  for (const name of ['consoleUsers', 'consoleToken', 'consoleLinkPort', 'consoleMask'] as const)
    unused(name, hasConsole, 'the console is off; see console.mode and admin.enableServer');
  unused('auditFile', values.auditEnabled, 'the audit log is off; set audit.enable=true');
}
