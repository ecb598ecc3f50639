// SASL GSSAPI (RFC 4752) for the server and the client. The Kerberos library runs in a helper process.

export { HelperExited, KerberosHelper } from './helper-process.ts';
export { libcFunction } from './helper/libc.ts';
export { Initiator, withHost } from './initiator.ts';
export type { Credentials, Peer, Step } from './messages.ts';
