// Collects raw entries, lowest precedence first, from the environment, the configuration file, `-D` arguments and
// flags. load.ts interprets them.

import { join, resolve } from 'node:path';

import { PropertySyntaxError, parseProperties } from './properties.ts';
import type { PropertyEntry } from './properties.ts';
import type { ImageLogins } from './image-logins.ts';
import { imageVariables } from './image-variables.ts';
import type { ImageServerId } from './image-variables.ts';
import { javaEntries, propertyArgument } from './java-options.ts';
import type { JavaEntries } from './java-options.ts';
import type { AvailableMemory } from './memory-limits.ts';
import { readingsOf } from './raw-entry.ts';
import type { RawEntry } from './raw-entry.ts';
import { settings } from './settings.ts';
import type { SettingName } from './settings.ts';
import type { Setting } from './setting.ts';

export interface LoadInput {
  /** Arguments after the word `server`. */
  readonly argv: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Base directory for relative paths. */
  readonly cwd: string;
  /** The text of a file, undefined when there is none. */
  readonly readFile: (path: string) => string | undefined;
  /** The names in a directory; none when it cannot be listed. */
  readonly listDir: (path: string) => readonly string[];
  /** By default, that of this process. */
  readonly memory?: AvailableMemory;
  /** Replaces the content of the configuration file, which then need not exist. */
  readonly fileEntries?: readonly PropertyEntry[];
}

export interface Collected {
  readonly entries: RawEntry[];
  /** The image variables that a configuration file replaces. */
  readonly overridden: readonly RawEntry[];
  /** System properties in files and variables that this start does not read. */
  readonly unread: JavaEntries['unread'];
  readonly logDir: string | undefined;
  readonly startFile: string | undefined;
  readonly problems: string[];
  readonly ignored: { key: string; reason: string }[];
  readonly configFile: string | undefined;
  /** True in a container of Corral's or ZooKeeper's image, which both set ZOO_CONF_DIR. */
  readonly isImage: boolean;
  /** False if the configuration file is unreadable. Further validation is then skipped. */
  readonly isFileRead: boolean;
  readonly fileEntries: readonly PropertyEntry[];
  /**
   * The server id from the image variables. Undefined if the command line names a configuration file, which the images'
   * entrypoint scripts never do.
   */
  readonly imageServerId: ImageServerId | undefined;
  /** SASL users from the container's ZOO_* variables; undefined if there is a configuration file. */
  readonly imageLogins: ImageLogins | undefined;
}

export const rows = Object.entries(settings) as [SettingName, Setting<unknown>][];

/** This variable applies even with a zoo.cfg, because container probes cannot reach the default address 127.0.0.1. */
const adminAddressVariable = 'ZOO_ADMIN_SERVER_ADDRESS';

/** Reads every source. Problems are collected, so that one start shows all of them. */
export function collect(input: LoadInput): Collected {
  const problems: string[] = [];
  const ignored: Collected['ignored'] = [];
  const args = parseArguments(input.argv, problems);
  const jvm = javaEntries(input, problems, ignored);
  const named = args.configFile === undefined ? undefined : resolve(input.cwd, args.configFile);
  const configFile = named ?? mountedFile(input, problems);
  const file = configFile === undefined ? undefined : (input.fileEntries ?? readEntries(input, configFile, problems));
  const image = imageVariables(input);
  // A mounted zoo.cfg overrides all image variables except the server id and the admin address.
  const counts = (problem: string): boolean => configFile === undefined || /^ZOO_(MY|SERVER)_ID/.test(problem);
  if (named === undefined) problems.push(...image.problems.filter(counts));
  if (configFile !== undefined) {
    const reason = `the configuration file ${configFile} is used; image variables apply only without one`;
    for (const name of image.used) if (name !== adminAddressVariable) ignored.push({ key: name, reason });
  }
  for (const key of image.unknown) ignored.push({ key, reason: 'unknown or unsupported image variable' });
  const fromImage = image.entries.filter(
    ({ where }) => configFile === undefined || where.startsWith(`${adminAddressVariable} `),
  );
  if (configFile === undefined) checkConfluent(input, [...fromImage, ...args.entries], { problems, ignored });
  const dynamic = dynamicEntries(input, file ?? fromImage, problems);
  const alwaysEnv = rows.flatMap(([name, row]) => entryOfVariable(name, row.env, input.env));
  return {
    entries: [
      ...jvm.applied,
      ...fromImage,
      ...(file ?? []).map(toRaw(configFile ?? '')),
      ...dynamic,
      ...alwaysEnv,
      ...args.entries,
    ],
    unread: jvm.unread,
    logDir: jvm.logDir,
    startFile: jvm.startFile,
    overridden: image.entries.filter((entry) => !fromImage.includes(entry)),
    problems,
    ignored,
    configFile,
    isImage: Boolean(input.env['ZOO_CONF_DIR']),
    isFileRead: configFile === undefined || file !== undefined,
    fileEntries: file ?? [],
    imageServerId: named === undefined ? image.serverId : undefined,
    imageLogins: configFile === undefined ? image.logins : undefined,
  };
}

/** Silently ignoring Confluent's variables would serve an empty tree, split an ensemble or turn TLS off. */
function checkConfluent(
  { env, listDir }: LoadInput,
  entries: readonly RawEntry[],
  found: Pick<Collected, 'problems' | 'ignored'>,
): void {
  const reason =
    "the variables of Confluent's image are not read; set ZOO_MY_ID, ZOO_SERVERS and ZOO_CFG_EXTRA, or mount a zoo.cfg";
  const has = (pattern: RegExp): boolean => entries.some(({ key }) => pattern.test(key));
  const isLost = (key: string, value: string): boolean =>
    (key === 'ZOOKEEPER_SERVERS' && /:\d+:\d+.*;./.test(value) && !has(/^server\.|^dynamicConfigFile$/)) ||
    (key === 'ZOOKEEPER_SECURE_CLIENT_PORT' && !has(/secureClientPort$/)) ||
    (key === 'ZOOKEEPER_SSL_QUORUM' && /^true$/i.test(value) && !has(/sslQuorum$/));
  const hasData = (dir: string): boolean => listDir(dir).includes('version-2');
  if (
    entries.findLast(({ key }) => key === 'dataDir')?.value === '/data' &&
    hasData(confluentData) &&
    !hasData('/data')
  )
    found.problems.push(`${confluentData} holds data, but /data is empty; set ZOO_DATA_DIR and ZOO_DATA_LOG_DIR`);
  for (const [key, value = ''] of Object.entries(env)) {
    // Skip tcp:// values: Kubernetes injects such variables (ZOOKEEPER_PORT, say) for each Service.
    if (!confluentVariable.test(key) || /^(tcp:|$)/.test(value)) continue;
    if (isLost(key, value)) found.problems.push(`${key}: ${reason}`);
    else found.ignored.push({ key, reason });
  }
}

const confluentData = '/var/lib/zookeeper/data';
/** Excludes the variables of a Kubernetes Service, and those that only locate an installation or its clients' server. */
const confluentVariable = /^ZOOKEEPER_(?!(\w+_)?SERVICE_|(\w+_)?PORT_\d|(HOME|PREFIX|VERSION|CONNECT|HOSTS?|PORT)$)/;

/** Finds zoo.cfg at the location of the official or the Bitnami image. */
function mountedFile({ env, readFile }: LoadInput, problems: string[]): string | undefined {
  const confDir = env['ZOO_CONF_DIR'] ?? '';
  if (confDir === '') return undefined;
  const places = new Set([join(confDir, 'zoo.cfg'), '/opt/bitnami/zookeeper/conf/zoo.cfg']);
  const found = [...places].filter((path) => readFile(path) !== undefined);
  if (found.length > 1) problems.push(`${found.join(' and ')} both exist; remove one`);
  return found[0];
}

const toRaw =
  (file: string) =>
  (entry: PropertyEntry): RawEntry => ({
    naming: 'cfg',
    key: entry.key,
    value: entry.value,
    exact: entry.exact,
    where: `${file}:${entry.line}`,
  });

function readEntries(
  input: LoadInput,
  path: string,
  problems: string[],
  advice = 'pass an existing file, or none to use the defaults',
): PropertyEntry[] | undefined {
  const source = input.readFile(path);
  if (source === undefined) {
    problems.push(`${path}: there is no such file; ${advice}`);
    return undefined;
  }
  try {
    return parseProperties(source);
  } catch (error) {
    if (!(error instanceof PropertySyntaxError)) throw error;
    problems.push(`${path}:${error.line}: ${error.message}`);
    return undefined;
  }
}

/** The file that dynamicConfigFile names holds nothing but members; anything else in it is an error. */
function dynamicEntries(
  input: LoadInput,
  entries: readonly Pick<PropertyEntry, 'key' | 'value'>[],
  problems: string[],
): RawEntry[] {
  const name = entries.findLast((entry) => entry.key === 'dynamicConfigFile')?.value;
  if (name === undefined) return [];
  const path = resolve(input.cwd, name);
  const members: RawEntry[] = [];
  const advice = 'dynamicConfigFile names it as the member list: restore it from another member';
  for (const entry of readEntries(input, path, problems, advice) ?? []) {
    if (/^(server|group\w*|weight\w*)\./.test(entry.key)) members.push(toRaw(path)(entry));
    else if (entry.key !== 'version') {
      problems.push(`${path}:${entry.line}: ${entry.key}: expected only server.N, group.N, weight.N and version here`);
    }
  }
  return members;
}

const isProperty = (entry: RawEntry): boolean => entry.naming === 'argument';

interface Arguments {
  readonly entries: RawEntry[];
  readonly configFile: string | undefined;
}

function parseArguments(argv: readonly string[], problems: string[]): Arguments {
  const entries: RawEntry[] = [];
  let configFile: string | undefined;
  const takeFile = (file: string): void => {
    if (configFile !== undefined)
      problems.push(`${file}: expected one configuration file, but ${configFile} was already given`);
    else configFile = file;
  };
  for (let at = 0; at < argv.length; at++) {
    const argument = argv[at] ?? '';
    if (argument.startsWith('-D')) {
      entries.push(propertyArgument(argument));
      continue;
    }
    if (!argument.startsWith('-')) {
      takeFile(argument);
      continue;
    }
    const equals = argument.indexOf('=');
    const flag = equals < 0 ? argument : argument.slice(0, equals);
    const row = rows.find(([, setting]) => setting.flag === flag);
    if (row === undefined && flag !== '--config') {
      problems.push(`${flag}: unknown argument; corral server --help lists them`);
      // Skip the flag's value, which would otherwise be reported as a missing configuration file.
      if (equals < 0 && /^[^-]/.test(argv[at + 1] ?? '')) at++;
      continue;
    }
    const value = equals < 0 ? argv[++at] : argument.slice(equals + 1);
    if (value === undefined) problems.push(`${flag}: expected a value`);
    else if (row === undefined) takeFile(value);
    else entries.push({ naming: 'row', key: row[0], value, where: flag });
  }
  // Flags override -D arguments regardless of their order.
  return { entries: [...entries.filter(isProperty), ...entries.filter((entry) => !isProperty(entry))], configFile };
}

function entryOfVariable(name: SettingName, variable: string | undefined, env: LoadInput['env']): RawEntry[] {
  const value = variable === undefined ? undefined : env[variable];
  if (variable === undefined || value === undefined || value === '') return [];
  return [{ naming: 'row', key: name, ...readingsOf(value), where: `${variable} (environment)` }];
}
