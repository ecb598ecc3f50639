// The file of saved connections. It holds references to secrets rather than secrets, but still has mode 0600.

import { readFile } from 'node:fs/promises';
import { homedir, userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { isRecord, parseJson } from '@corral/protocol';
import { decodeFile, editDistance } from '@corral/text';
import { makeDirectories, writePrivately } from '../lib/atomic-file.ts';
import type { Context } from '../lib/context.ts';
import { UsageError } from '../lib/exit-codes.ts';
import { located } from '../lib/user-input.ts';

export interface SavedContext {
  readonly server: string;
  /** The digest user. The password comes from `passwordEnv` or `passwordCommand`. */
  readonly user?: string;
  /** Authenticates `user` with SASL instead of digest. */
  readonly sasl?: boolean;
  readonly passwordEnv?: string;
  readonly passwordCommand?: string;
  /** Logs in with Kerberos; without a keytab, from the ticket cache. */
  readonly kerberos?: { readonly principal?: string; readonly keytab?: string; readonly servicePrincipal?: string };
  /** TLS configuration: paths of PEM files, or of the properties file of a Java client. */
  readonly tls?: { readonly ca?: string; readonly cert?: string; readonly key?: string; readonly properties?: string };
}

export interface SavedContexts {
  readonly current?: string;
  readonly contexts: Readonly<Record<string, SavedContext>>;
}

/** The user's home directory, or / for a container user that has none. */
export function home(): string {
  try {
    return homedir() || userInfo().homedir;
  } catch {
    return '/';
  }
}

export function contextsFile({ env }: Pick<Context, 'env'>): string {
  const { CORRAL_CONFIG: named, XDG_CONFIG_HOME: configHome } = env;
  // An empty name opens no file, so a script can keep the default context away with it.
  if (named !== undefined) return named;
  return join(configHome || join(home(), '.config'), 'corral', 'contexts.json');
}

/** Reads the saved contexts. Each is validated only when used, so a broken one can be removed and blocks no other. */
export async function readContexts(context: Context): Promise<SavedContexts> {
  const file = contextsFile(context);
  let saved: unknown;
  try {
    saved = parseJson(decodeFile(file, await readFile(file)));
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return { contexts: {} };
    if (error instanceof SyntaxError) throw new UsageError(`${file} is not JSON: ${error.message}`);
    throw error;
  }
  const format = isRecord(saved) ? saved['format'] : undefined;
  if (typeof format === 'number' && format !== 1)
    throw new UsageError(`${file} has format ${format}; this release reads format 1`);
  located(file, () => checkKeys(saved, { current: 'string', contexts: 'object' }, isFileAnnotation));
  return { contexts: {}, ...(saved as Partial<SavedContexts>) };
}

type JsonType = 'string' | 'boolean' | 'object';

const entryTypes: Readonly<Record<keyof SavedContext, JsonType>> = {
  server: 'string',
  user: 'string',
  sasl: 'boolean',
  passwordEnv: 'string',
  passwordCommand: 'string',
  kerberos: 'object',
  tls: 'object',
};

const tlsTypes = { ca: 'string', cert: 'string', key: 'string', properties: 'string' } as const;
const kerberosTypes = { principal: 'string', keytab: 'string', servicePrincipal: 'string' } as const;

/** Rejects misspelled keys, with which a command could reach the wrong server or connect without TLS. */
export function checkedContext(name: string, entry: SavedContext, context: Context): SavedContext {
  return located(`${contextsFile(context)}, context "${name}"`, () => {
    checkKeys(entry, entryTypes, isEntryAnnotation);
    checkKeys(entry.tls ?? {}, tlsTypes, isComment);
    checkKeys(entry.kerberos ?? {}, kerberosTypes, isComment);
    if ((entry.server ?? '').trim() === '') throw new UsageError('"server" is missing or empty');
    return entry;
  });
}

/** Returns true if an unknown key is a user's note and may be ignored. Other unknown keys are rejected as typos. */
type AnnotationTest = (key: string, owner: Record<string, unknown>) => boolean;

const isFileAnnotation: AnnotationTest = (key, { contexts, [key]: value }) =>
  (key === 'format' && value === 1) ||
  (isRecord(contexts) &&
    !/current|context/i.test(key) &&
    !(typeof value === 'string' && Object.hasOwn(contexts, value)));

const connectionWords = /^ca(file)?$|^port|server|host|root|path|user|pass|^auth$|sasl|tls|ssl|secure|cert|key/i;

const isEntryAnnotation: AnnotationTest = (key, { user, passwordEnv, passwordCommand, [key]: value }) => {
  const lacksUser = user === undefined && (passwordEnv ?? passwordCommand) !== undefined;
  return !lacksUser && !connectionWords.test(key) && !mayAskForSecurity(key, value);
};

const isComment: AnnotationTest = (key) => /^[\W_]*(comments?|notes?|description)?$/i.test(key);

const sortedLetters = (word: string): string => word.split('').sort().join('');

/** True for what may be `sasl`, `tls` or `kerberos` under a wrong name. */
function mayAskForSecurity(key: string, value: unknown): boolean {
  if (typeof value !== 'boolean' && !isRecord(value)) return false;
  const name = key.toLowerCase();
  const resembles = (known: string): boolean =>
    editDistance(name, known) <= 1 || sortedLetters(name) === sortedLetters(known);
  return (
    /crypt|kerb|krb|gssapi/.test(name) ||
    ['sasl', 'tls', 'kerberos'].some(resembles) ||
    Object.keys({ ...tlsTypes, ...kerberosTypes }).some((field) => isRecord(value) && Object.hasOwn(value, field))
  );
}

/** Validates keys and value types. Avoids the client's checkOptions, so that the client need not be loaded. */
function checkKeys(value: unknown, types: Readonly<Record<string, JsonType>>, isAnnotation?: AnnotationTest): void {
  if (!isRecord(value)) throw new UsageError('expected a JSON object');
  for (const [key, field] of Object.entries(value)) {
    if (!Object.hasOwn(types, key)) {
      if (key.startsWith('x-') || isAnnotation?.(key, value) === true) continue;
      throw new UsageError(
        `unknown key "${key}"; the keys are ${Object.keys(types).join(', ')}; prefix your own with x-`,
      );
    }
    const isValid = types[key] === 'object' ? isRecord(field) : typeof field === types[key];
    if (!isValid) throw new UsageError(`"${key}" must be a JSON ${types[key]}`);
  }
}

export async function writeContexts(context: Context, saved: SavedContexts): Promise<void> {
  const file = contextsFile(context);
  if (file === '') throw new UsageError('CORRAL_CONFIG is empty, so no context can be saved; unset it, or name a file');
  await makeDirectories(dirname(file));
  await writePrivately(file, `${JSON.stringify(saved, null, 2)}\n`);
}
