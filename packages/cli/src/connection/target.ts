// The server and identity of a command: --server, --context, the environment, or the context in use, in this order.

import { exec } from 'node:child_process';
import { promisify } from 'node:util';
import type { ClientOptions, DigestMd5Options } from '@corral/client';
import type { KerberosOptions } from '@corral/client/kerberos';
import { trimEnd } from '@corral/protocol';
import { EncodingError, decodeCommented, decodeFile } from '@corral/text';
import type { Context } from '../lib/context.ts';
import { checkedContext, readContexts } from './contexts.ts';
import type { SavedContext } from './contexts.ts';
import { UsageError } from '../lib/exit-codes.ts';
import { decodePem, located } from '../lib/user-input.ts';
import { ownName } from './own-name.ts';

export interface Target {
  readonly server: string;
  /** The client's name in the history and in session lists. */
  readonly name?: string;
  readonly auth: NonNullable<ClientOptions['auth']>;
  readonly sasl?: DigestMd5Options | undefined;
  readonly kerberos?: KerberosOptions | undefined;
  readonly tls: ClientOptions['tls'];
  /** Name of the saved connection (`corral context`) that supplied the credentials and certificates. */
  readonly context?: string | undefined;
  /** The saved context or environment variable that supplied `server`; undefined for --server and for the default. */
  readonly serverSource?: string | undefined;
  /** True if --server was given, so that a suggested command must repeat it. */
  readonly isServerNamed?: boolean;
  /** True if --context was given. */
  readonly isContextNamed?: boolean;
  /** True if --auth was given, which a suggested command must not repeat. */
  readonly isAuthNamed?: boolean;
}

interface TargetFlags {
  /** The connection string of --server; undefined if the option was not given. */
  readonly server: string | undefined;
  readonly context: string | undefined;
  /** The values of --auth, each as `scheme:id`. */
  readonly auth: readonly string[];
}

const defaultServer = '127.0.0.1:2181';

/** Reads an environment variable, treating empty as unset. */
function given({ env }: Context, name: string): string | undefined {
  return env[name] === '' ? undefined : env[name];
}

export async function resolveTarget(flags: TargetFlags, context: Context, fallback = defaultServer): Promise<Target> {
  const saved = await chosen(flags, context);
  const server = flags.server ?? saved?.server ?? given(context, 'CORRAL_SERVER') ?? fallback;
  const fromEnv = given(context, 'CORRAL_AUTH');
  const identities = [...flags.auth, ...(fromEnv === undefined ? [] : [fromEnv])];
  const auth = [...identities.map(identity), ...(saved === undefined ? [] : await savedAuth(saved, context))];
  // A connection can have only one SASL login, so use the first `sasl` or `kerberos` credential.
  const logins = auth.filter(({ scheme }) => scheme === 'sasl' || scheme === 'kerberos');
  const login = logins.at(0);
  return {
    server,
    name: ownName(context.env),
    auth: auth.filter((one) => !logins.includes(one)),
    sasl: login?.scheme === 'sasl' ? loginOf(login.id) : undefined,
    kerberos: login?.scheme === 'kerberos' ? kerberosOf(login.id, saved) : saved?.kerberos,
    tls: saved === undefined ? undefined : await savedTls(saved, context),
    context: saved?.name,
    isServerNamed: flags.server !== undefined,
    isContextNamed: flags.context !== undefined,
    isAuthNamed: flags.auth.length > 0,
    serverSource: flags.server === undefined ? serverSource(saved?.name, context) : undefined,
  };
}

function serverSource(contextName: string | undefined, context: Context): string | undefined {
  if (contextName !== undefined) return `the context "${contextName}" (see corral context ls)`;
  return given(context, 'CORRAL_SERVER') === undefined ? undefined : 'CORRAL_SERVER';
}

function kerberosOf(id: string, saved: SavedContext | undefined): KerberosOptions {
  const parts = /^([^:]+)?(?::(.+))?$/s.exec(id);
  if (parts === null)
    throw new UsageError('a Kerberos login is kerberos, kerberos:principal or kerberos:principal:keytab');
  return { principal: parts.at(1), keytab: parts.at(2), servicePrincipal: saved?.kerberos?.servicePrincipal };
}

function loginOf(id: string): DigestMd5Options {
  const cut = id.indexOf(':');
  if (cut <= 0) throw new UsageError('a SASL login is sasl:user:password');
  return { username: id.slice(0, cut), password: id.slice(cut + 1) };
}

/** Precedence: a named context, then --server or CORRAL_SERVER, then the default context. */
async function chosen(
  { server, context: name }: TargetFlags,
  context: Context,
): Promise<(SavedContext & { readonly name: string }) | undefined> {
  const wanted = name ?? given(context, 'CORRAL_CONTEXT');
  if (wanted === undefined && (server !== undefined || given(context, 'CORRAL_SERVER') !== undefined)) return undefined;
  const { current, contexts } = await readContexts(context);
  const found = wanted ?? current;
  if (found === undefined) return undefined;
  if (Object.hasOwn(contexts, found)) return { ...checkedContext(found, contexts[found], context), name: found };
  throw new UsageError(`there is no context "${found}"; corral context ls lists them`);
}

function identity(text: string): { scheme: string; id: string } {
  if (text === 'kerberos') return { scheme: text, id: '' };
  const cut = text.indexOf(':');
  if (cut <= 0) throw new UsageError(`"${text}" is not an identity: give scheme:id, such as digest:user:password`);
  return { scheme: text.slice(0, cut), id: text.slice(cut + 1) };
}

async function savedAuth(saved: SavedContext, context: Context): Promise<{ scheme: string; id: string }[]> {
  if (saved.user === undefined) return [];
  return [{ scheme: saved.sasl === true ? 'sasl' : 'digest', id: `${saved.user}:${await password(saved, context)}` }];
}

async function password({ user, passwordEnv, passwordCommand }: SavedContext, context: Context): Promise<string> {
  if (passwordEnv !== undefined) {
    const found = context.env[passwordEnv];
    if (found === undefined)
      throw new UsageError(
        `the password of ${user} is expected in the environment variable ${passwordEnv}, which is not set`,
      );
    return found;
  }
  if (passwordCommand === undefined) throw new UsageError(`the saved context names the user ${user} but no password`);
  try {
    const { stdout } = await promisify(exec)(passwordCommand, { encoding: 'buffer' });
    return trimEnd(decodeFile(`the password of ${user}`, stdout));
  } catch (error) {
    if (error instanceof EncodingError) throw error;
    const { stderr = '' } = error as { readonly stderr?: Buffer };
    throw new UsageError(
      trimEnd(`the command for the password of ${user} failed: ${passwordCommand}\n${stderr.toString()}`),
      {
        cause: error,
      },
    );
  }
}

/** Reads the TLS files of a saved context. Throws a UsageError that names any unusable file. */
export async function savedTls({ tls }: SavedContext, context: Context): Promise<ClientOptions['tls']> {
  if (tls === undefined) return undefined;
  if (tls.properties !== undefined) {
    if ((tls.ca ?? tls.cert) !== undefined)
      throw new UsageError('--client-configuration replaces --ca, --cert and --key');
    return javaTls(tls.properties, context);
  }
  const read = async (path: string | undefined): Promise<Buffer | undefined> =>
    path === undefined ? undefined : Buffer.from(decodePem(await context.readFile(path)));
  const [ca, cert, key] = [await read(tls.ca), await read(tls.cert), await read(tls.key ?? tls.cert)];
  if (ca?.includes('-----BEGIN CERTIFICATE') === false) throw new UsageError(`${tls.ca} holds no certificate in PEM`);
  if (cert !== undefined && key !== undefined) await checkPair(cert, key, tls.cert!, tls.key ?? tls.cert!);
  return { ...(ca && { ca, allowPartialTrustChain: true }), ...(cert && { cert }), ...(key && { key }) };
}

async function javaTls(file: string, context: Context): Promise<ClientOptions['tls']> {
  const { javaClientTls } = await import('@corral/security');
  const text = decodeCommented(await context.readFile(file));
  const tls = located(file, () => javaClientTls(text));
  if (tls === undefined) throw new UsageError(`${file}: expected zookeeper.client.secure=true`);
  return tls;
}

/** Checks that the key matches the certificate. OpenSSL would fail only on connect, without a file name. */
async function checkPair(cert: Buffer, key: Buffer, certFile: string, keyFile: string): Promise<void> {
  if (!cert.includes('-----BEGIN CERTIFICATE')) throw new UsageError(`${certFile} holds no certificate in PEM`);
  if (!key.includes('PRIVATE KEY-----'))
    throw new UsageError(`${keyFile} holds no private key; name its file with --key`);
  if (key.includes('ENCRYPTED'))
    throw new UsageError(
      `the key in ${keyFile} is encrypted; decrypt it with openssl pkey, into a file that only you can read`,
    );
  const { createSecureContext } = await import('node:tls');
  try {
    createSecureContext({ cert, key });
  } catch (error) {
    const problem = `the key in ${keyFile} does not belong to the certificate in ${certFile}, or one of them is damaged`;
    throw new UsageError(problem, { cause: error });
  }
}
