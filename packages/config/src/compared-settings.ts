// The settings that members publish, so that the doctor can compare them.

/** If these differ, the members fail to work together, or a client's rights and results depend on its server. */
export const mustAgree: readonly string[] = [
  'reconfigEnabled',
  'tickTime',
  'jute.maxbuffer',
  'extendedTypesEnabled',
  'enforceQuota',
  'skipACL',
  'enforce.auth.enabled',
  'DigestAuthenticationProvider.digestAlg',
  'DigestAuthenticationProvider.superDigest',
  'X509AuthenticationProvider.superUser',
  'X509AuthenticationProvider.superUser.*',
  'superUser',
  'ssl.clientAuth',
  'ssl.crl.location',
  'ssl.quorum.crl.location',
  'admin.certificates',
  'sslQuorum',
  'quorum.auth.enableSasl',
  'quorum.auth.serverRequireSasl',
];

/** These may differ on purpose, as on the observers of a remote site. */
const mayDiffer = [
  'initLimit',
  'syncLimit',
  'minSessionTimeout',
  'maxSessionTimeout',
  'maxClientCnxns',
  'maxCnxns',
  'localSessionsEnabled',
  'portUnification',
  'forceSync',
  'autopurge.purgeInterval',
  'autopurge.snapRetainCount',
  'admin.enableServer',
];

/** The settings that a server publishes with `vote`, to callers that may also use `conf`. */
export const comparedSettings: readonly string[] = [...mustAgree, ...mayDiffer];
