// A small certificate authority, for the CLI and the test kit.

export {
  createAuthority,
  isRevoked,
  issue,
  keyStoreOf,
  localCredentials,
  revocationList,
  revokedBy,
} from './authority.ts';
export type { CertificateRequest, Credentials } from './authority.ts';
