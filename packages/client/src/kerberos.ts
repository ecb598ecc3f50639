// The entry point `@corral/client/kerberos`. It is separate because it needs Node, and the optional package koffi.

import { Initiator, KerberosHelper, withHost } from '@corral/kerberos';
import { checkOptions } from './lib/check-options.ts';
import type { OptionCheck } from './lib/check-options.ts';
import type { SaslMechanism } from './sasl/mechanism.ts';

/** Credentials for Kerberos. With none, the client uses the tickets that `kinit` has obtained. */
export interface KerberosOptions {
  /**
   * The client's principal.
   * @default the first one in the keytab, or the owner of the ticket cache
   */
  readonly principal?: string | undefined;
  /** Path of a keytab. It is read again whenever a new ticket is needed. */
  readonly keytab?: string | undefined;
  /**
   * Name of a ticket cache, instead of a keytab. A renewable ticket is renewed with `kinit -R`.
   * @default KRB5CCNAME, or the system's default
   */
  readonly ticketCache?: string | undefined;
  /**
   * The servers' principal. `_HOST` is a server's host in the connection string. Without a realm, that host is
   * canonicalized as krb5.conf says.
   * @default 'zookeeper/_HOST'
   */
  readonly servicePrincipal?: string | undefined;
  /**
   * Path of krb5.conf.
   * @default KRB5_CONFIG, or /etc/krb5.conf
   */
  readonly configFile?: string | undefined;
}

const name: OptionCheck = {
  expected: 'a string that is not empty',
  accepts: (value) => typeof value === 'string' && /^[^\0]+$/.test(value),
};
const checks = { principal: name, keytab: name, ticketCache: name, servicePrincipal: name, configFile: name };

/** The child processes that call the Kerberos library, one per krb5.conf, shared by all clients. */
const helpers = new Map<string | undefined, KerberosHelper>();

/** SASL mechanism GSSAPI, for the client option `sasl`. It needs Linux, MIT's Kerberos library and the package koffi. */
export function kerberos(options: KerberosOptions = {}): SaslMechanism {
  checkOptions('kerberos', options, checks);
  const { principal, keytab, ticketCache, configFile, servicePrincipal = 'zookeeper/_HOST' } = options;
  if (keytab !== undefined && ticketCache !== undefined)
    throw new TypeError('kerberos: keytab and ticketCache cannot be combined');
  const helper = helpers.get(configFile) ?? new KerberosHelper({ configFile });
  helpers.set(configFile, helper);
  const credentials = { principal, keytab, ticketCache };
  const type = servicePrincipal.endsWith('/_HOST') ? 'hostBased' : 'principal';
  return { start: (host) => new Initiator(helper, credentials, { type, name: withHost(servicePrincipal, host) }) };
}
