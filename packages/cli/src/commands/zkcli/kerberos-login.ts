// Makes MIT's Kerberos library choose the credentials and the service that Java's would.

import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { SaslMechanism } from '@corral/client';
import { Initiator, KerberosHelper, withHost } from '@corral/kerberos';
import type { Credentials } from '@corral/kerberos';
import type { JavaKerberosLogin } from '@corral/security';
import type { Env } from '../../lib/context.ts';

/** Obtains the ticket-granting ticket, as Java does before it connects. Throws if there is none. */
export async function kerberosLogin(
  login: JavaKerberosLogin,
  env: Env,
): Promise<{ sasl: SaslMechanism; close: () => void }> {
  const overrides = overridesOf(login);
  const dir = overrides === '' ? undefined : mkdtempSync(join(tmpdir(), 'corral-krb5-'));
  let { configFile } = login;
  if (dir !== undefined) {
    writeFileSync(join(dir, 'krb5.conf'), overrides);
    configFile = `${join(dir, 'krb5.conf')}:${configFile ?? (env['KRB5_CONFIG'] || '/etc/krb5.conf')}`;
  }
  const helper = new KerberosHelper({ configFile });
  const close = (): void => {
    helper.close();
    if (dir !== undefined) rmSync(dir, { recursive: true, force: true });
  };
  try {
    const credentials = await firstSuccess(candidatesOf(login, env), (one) =>
      helper.call('logIn', one).then(() => one),
    );
    return { sasl: { start: (host) => exchange(helper, credentials, login, host) }, close };
  } catch (error) {
    close();
    throw error;
  }
}

/** The system properties that override krb5.conf, in its format. */
function overridesOf({ realm, kdcs, canonicalizes }: JavaKerberosLogin): string {
  const lines = canonicalizes ? [] : ['[libdefaults]', 'dns_canonicalize_hostname = false', 'qualify_shortname = ""'];
  if (realm !== undefined && kdcs.length > 0)
    lines.push(
      '[libdefaults]',
      `default_realm = ${realm}`,
      '[realms]',
      `${realm} = {`,
      ...kdcs.map((kdc) => `kdc = ${kdc}`),
      '}',
    );
  return lines.map((line) => `${line}\n`).join('');
}

/** Java ignores the default ticket cache of krb5.conf, so that cache must not displace the credentials that Java finds. */
function candidatesOf({ credentials }: JavaKerberosLogin, env: Env): readonly Credentials[] {
  const [first, ...rest] = credentials;
  if (first.keytab !== undefined || first.ticketCache !== undefined || env['KRB5CCNAME']) return credentials;
  const caches = [`/tmp/krb5cc_${process.getuid?.()}`].filter(existsSync);
  return [...caches.map((ticketCache) => ({ ...first, ticketCache })), ...rest, first];
}

function exchange(
  helper: KerberosHelper,
  credentials: Credentials,
  { servicePrincipal, canonicalizes }: JavaKerberosLogin,
  host: string,
): ReturnType<SaslMechanism['start']> {
  let current: Initiator | undefined;
  const begin = async (challenge: Uint8Array): Promise<Uint8Array | null> => {
    // Java looks up the name of an address even if canonicalization is off.
    const canonical = canonicalizes || isIP(host) !== 0 ? await helper.call('canonicalHost', host) : host;
    // Java derives the realm from the host, even if the principal has one. The name as written is the fallback.
    const services = [
      ...(servicePrincipal.includes('/')
        ? [{ type: 'hostBased', name: withHost(servicePrincipal.split('@')[0], canonical) } as const]
        : []),
      {
        type: servicePrincipal.endsWith('/_HOST') ? 'hostBased' : 'principal',
        name: withHost(servicePrincipal, host),
      } as const,
    ];
    return firstSuccess(services, (service) => (current = new Initiator(helper, credentials, service)).step(challenge));
  };
  return {
    step: (challenge) => current?.step(challenge) ?? begin(challenge),
    get isComplete() {
      return current?.isComplete === true;
    },
    get waitsFor() {
      return current?.waitsFor;
    },
    refused: () => current!.refused(),
  };
}

async function firstSuccess<T, R>(candidates: readonly T[], attempt: (candidate: T) => Promise<R>): Promise<R> {
  const failures = new Set<string>();
  for (const candidate of candidates) {
    try {
      return await attempt(candidate);
    } catch (error) {
      failures.add((error as Error).message);
    }
  }
  throw new Error([...failures].join('; '));
}
