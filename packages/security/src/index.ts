// Keys, certificates, users, Kerberos and the audit log of a server.

export { AuditLog } from './audit-log.ts';
export type { RecentEvent } from './audit-log.ts';
export { chainOf, dropsCa } from './chains.ts';
export type { Chain } from './chains.ts';
export { derOfInteger } from './der-integer.ts';
export { daysUntil, warningDays } from './expiry.ts';
export { Holders, saslUsersOf } from './holders.ts';
export type { Holder } from './holders.ts';
export { javaClientLogin, javaClientTls } from './java-client.ts';
export type { JavaKerberosLogin } from './java-client.ts';
export { Kerberos, nameOfHost, startsKerberos } from './kerberos/kerberos.ts';
export type { KerberosAcceptor } from './kerberos/kerberos.ts';
export { LoginThrottle, tooManyGuesses } from './login-throttle.ts';
export type { TlsProblem } from './revocation-problems.ts';
export { Security } from './security.ts';
export { readCertificates } from './stores.ts';
export { ownCredentials } from './tls-context.ts';
export type { Tls } from './tls-context.ts';
export { hashOfCas, hashOfSet, trustSummary } from './trust-summary.ts';
export {
  acceptorFor,
  clientAcceptor,
  loadClientKey,
  loadClientUsers,
  newNonce,
  readUsersFile,
  usersFileLine,
} from './users.ts';
export type { MemberLogins } from './users.ts';
export { readSecurityFile, readSecurityText, unusable } from './watched-files.ts';
export { hostsOf, identitiesOf, namesHost, namesOf, subjectOf } from './x509.ts';
