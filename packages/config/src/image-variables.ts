// Translates the environment variables of the official and the Bitnami image into zoo.cfg entries, as their entrypoint
// scripts do. The official names are in the settings table. An empty variable counts as unset.

import { splitWords, trim } from '@corral/protocol';
import { quote } from './draft.ts';
import { imageLogins, loginVariables } from './image-logins.ts';
import type { ImageLogins } from './image-logins.ts';
import { settings } from './settings.ts';
import type { SettingName } from './settings.ts';
import type { RawEntry } from './raw-entry.ts';

interface Container {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly readFile: (path: string) => string | undefined;
  readonly listDir: (path: string) => readonly string[];
}

type Variables = ReadonlyMap<string, string>;

export interface ImageVariables {
  readonly entries: readonly RawEntry[];
  /** Names of the variables that went into `entries` or `logins`. */
  readonly used: readonly string[];
  readonly unknown: readonly string[];
  /** Invalid values and conflicts. The caller drops them if a configuration file overrides the variables. */
  readonly problems: readonly string[];
  readonly serverId: ImageServerId | undefined;
  readonly logins: ImageLogins;
}

/** The server id that the image's entrypoint script would write to a missing myid file. */
export interface ImageServerId {
  readonly text: string;
  /** The environment variable that supplied the server id; undefined for the image's default id of 1. */
  readonly variable: string | undefined;
}

const storeKeys = (variable: string, prefix: string): Record<string, string> => ({
  [`${variable}_KEYSTORE_FILE`]: `${prefix}.keyStore.location`,
  [`${variable}_KEYSTORE_PASSWORD`]: `${prefix}.keyStore.password`,
  [`${variable}_TRUSTSTORE_FILE`]: `${prefix}.trustStore.location`,
  [`${variable}_TRUSTSTORE_PASSWORD`]: `${prefix}.trustStore.password`,
});

/** Bitnami's names for keys of zoo.cfg. */
const keys: Readonly<Record<string, string>> = {
  ZOO_PORT_NUMBER: 'clientPort',
  ZOO_ADMIN_SERVER_ADDRESS: 'admin.serverAddress',
  ZOO_ADMIN_SERVER_PORT_NUMBER: 'admin.serverPort',
  ZOO_PEER_TYPE: 'peerType',
  ZOO_MAX_CNXNS: 'maxCnxns',
  ZOO_AUTOPURGE_INTERVAL: 'autopurge.purgeInterval',
  ZOO_AUTOPURGE_RETAIN_COUNT: 'autopurge.snapRetainCount',
  ZOO_PROMETHEUS_METRICS_PORT_NUMBER: 'metricsProvider.httpPort',
  ZOO_PRE_ALLOC_SIZE: 'preAllocSize',
  ZOO_SNAPCOUNT: 'snapCount',
  ZOO_TLS_CLIENT_AUTH: 'ssl.clientAuth',
  ZOO_TLS_QUORUM_CLIENT_AUTH: 'ssl.quorum.clientAuth',
  ...storeKeys('ZOO_TLS_CLIENT', 'ssl'),
  ...storeKeys('ZOO_TLS_QUORUM', 'ssl.quorum'),
};

type Switch = (isOn: boolean, set: Variables) => readonly string[];

const flag =
  (key: string): Switch =>
  (isOn) => [`${key}=${isOn}`];
/** Builds a yes/no variable that adds these zoo.cfg lines for `yes`, and nothing for `no`. */
const when =
  (...lines: readonly string[]): Switch =>
  (isOn) =>
    isOn ? lines : [];

/** Bitnami's variables that take yes or no, and their lines of zoo.cfg. */
const switches: Readonly<Record<string, Switch>> = {
  ZOO_ENABLE_ADMIN_SERVER: flag('admin.enableServer'),
  ZOO_RECONFIG_ENABLED: flag('reconfigEnabled'),
  ZOO_LISTEN_ALLIPS_ENABLED: flag('quorumListenOnAllIPs'),
  ZOO_ENABLE_PROMETHEUS_METRICS: when(
    'metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider',
  ),
  // The following switches fail startup unless other variables supply the key stores and users.
  ZOO_TLS_CLIENT_ENABLE: (isOn, set) =>
    when(
      `clientPort=${set.get('ZOO_PORT_NUMBER') ?? 2181}`,
      `secureClientPort=${set.get('ZOO_TLS_PORT_NUMBER') ?? 3181}`,
    )(isOn, set),
  ZOO_TLS_QUORUM_ENABLE: when('sslQuorum=true'),
  ZOO_ENABLE_AUTH: when('sessionRequireClientSASLAuth=true'),
  ZOO_ENABLE_QUORUM_AUTH: when(
    'quorum.auth.enableSasl=true',
    'quorum.auth.learnerRequireSasl=true',
    'quorum.auth.serverRequireSasl=true',
  ),
};

/** Each pair is one setting: its name in the official image, and in Bitnami's. */
const synonyms = [
  ['ZOO_MY_ID', 'ZOO_SERVER_ID'],
  ['ZOO_ADMINSERVER_ENABLED', 'ZOO_ENABLE_ADMIN_SERVER'],
  ['ZOO_AUTOPURGE_PURGEINTERVAL', 'ZOO_AUTOPURGE_INTERVAL'],
  ['ZOO_AUTOPURGE_SNAPRETAINCOUNT', 'ZOO_AUTOPURGE_RETAIN_COUNT'],
] as const;

/** Known variables that other code reads, or that apply only to the Java images. */
const elsewhere = /^ZOO_(CONF_DIR|LOG_DIR|MY_ID|SERVER_ID|HEAP_SIZE|HC_TIMEOUT|USER|DATADIR_AUTOCREATE_DISABLE)$/;

const rowOf: ReadonlyMap<string, SettingName> = new Map(
  Object.entries(settings).flatMap(([name, { image }]) => (image === undefined ? [] : [[image, name as SettingName]])),
);

const meaningful = new Set([
  ...[...rowOf.keys(), ...Object.keys(keys), ...Object.keys(switches), ...loginVariables],
  ...['ZOO_SERVERS', 'ZOO_TLS_PORT_NUMBER'],
]);
const isUsed = (variable: string): boolean => meaningful.has(variable) || variable.startsWith('ZOO_CFG_');

/** Parses a yes/no environment variable. Undefined for a text that means neither. */
function parseYesNo(text = ''): boolean | undefined {
  if (/^(1|yes|true)$/i.test(text)) return true;
  return /^(0|no|false)$/i.test(text) ? false : undefined;
}

/** Translates the container's ZOO_* variables. Invalid ones go into `problems`; only `readFile` can throw. */
export function imageVariables(container: Container): ImageVariables {
  const problems: string[] = [];
  const set = readVariables(container, problems);
  const names = [...set.keys()];
  followBitnamiVolume(set, container, problems);
  problems.push(...contradictions(set, container.env));
  const unknown = names.filter((name) => !isUsed(name) && !elsewhere.test(name));
  for (const name of unknown)
    if (/TLS|SSL|AUTH|SASL/.test(name) && /^(1|yes|true|need)$/i.test(set.get(name) ?? ''))
      problems.push(`${name}: unknown variable that seems to ask for security; correct its name, or remove it`);
  return {
    entries: [...namedEntries(set, problems), ...memberEntries(set, problems), ...freeEntries(set)],
    used: names.filter(isUsed),
    unknown,
    serverId: serverIdOf(set),
    logins: imageLogins(set, parseYesNo(set.get('ZOO_ENABLE_QUORUM_AUTH')) === true, problems),
    problems,
  };
}

/** The non-empty ZOO_* variables. `ZOO_X_FILE` sets `ZOO_X` to the content of the file. */
function readVariables({ env, readFile }: Container, problems: string[]): Map<string, string> {
  const set = new Map<string, string>();
  for (const [name, value = ''] of Object.entries(env))
    if (name.startsWith('ZOO_') && trim(value) !== '') set.set(name, trim(value));
  for (const [name, file] of [...set]) {
    const bare = name.replace(/_FILE$/, '');
    if (bare === name || !(meaningful.has(bare) || elsewhere.test(bare) || bare === 'ZOO_CFG_EXTRA')) continue;
    const text = readFile(file);
    set.delete(name);
    if (text === undefined) problems.push(`${name}=${quote(file)}: there is no such file; mount it, or set ${bare}`);
    else if (trim(text) !== '') set.set(bare, trim(text));
  }
  return set;
}

/** Uses Bitnami's volume path if it is mounted. Otherwise a migrated container would start with an empty tree. */
function followBitnamiVolume(set: Map<string, string>, { readFile, listDir }: Container, problems: string[]): void {
  if (set.get('ZOO_DATA_DIR') !== '/data') return;
  const [, volume] =
    /^(?:\S+ ){4}(\/bitnami(?:\/zookeeper(?:\/data)?)?) /m.exec(readFile('/proc/self/mountinfo') ?? '') ?? [];
  if (volume === undefined) return;
  if (listDir('/data').includes('version-2'))
    problems.push(`/data holds data, and a volume is mounted at ${volume} too; remove the obsolete one`);
  set.set('ZOO_DATA_DIR', '/bitnami/zookeeper/data');
  if (set.get('ZOO_DATA_LOG_DIR') === '/datalog' && !listDir('/datalog').includes('version-2'))
    set.delete('ZOO_DATA_LOG_DIR');
}

function contradictions(set: Variables, env: Container['env']): string[] {
  const shown = (name: string): string => `${name}=${quote(set.get(name) ?? env[name] ?? '')}`;
  const meaning = (name: string): unknown => parseYesNo(set.get(name)) ?? set.get(name);
  const found = synonyms
    .filter(([one, other]) => set.has(one) && set.has(other) && meaning(one) !== meaning(other))
    .map(([one, other]) => `${shown(one)} contradicts ${shown(other)}, which is the same setting; remove one`);
  const needsLogin = parseYesNo(set.get('ZOO_ENABLE_AUTH')) === true;
  const anonymous = ['ALLOW_ANONYMOUS_LOGIN', 'ALLOW_EMPTY_PASSWORD'].filter(
    (name) => parseYesNo(env[name]) !== undefined,
  );
  const isAllowed = anonymous.some((name) => parseYesNo(env[name]));
  if (anonymous.length === 0 || isAllowed !== needsLogin || set.size === 0) return found;
  const name = anonymous.find((one) => parseYesNo(env[one]) === isAllowed)!;
  const problem = needsLogin
    ? `contradicts ${shown('ZOO_ENABLE_AUTH')}, which makes every client log in; remove one: ${name} to require logins, or ZOO_ENABLE_AUTH to admit anyone`
    : 'needs ZOO_ENABLE_AUTH=yes, with ZOO_SERVER_USERS and ZOO_SERVER_PASSWORDS';
  return [...found, `${shown(name)} ${problem}`];
}

function namedEntries(set: Variables, problems: string[]): RawEntry[] {
  return [...set].flatMap(([variable, value]): RawEntry[] => {
    const row = rowOf.get(variable);
    if (row !== undefined) return [{ naming: 'row', key: row, value, where: `${variable} (environment)` }];
    if (Object.hasOwn(keys, variable)) return [lineOf(`${keys[variable]}=${value}`, variable)];
    if (!Object.hasOwn(switches, variable)) return [];
    const isOn = parseYesNo(value);
    if (isOn === undefined) problems.push(`${variable}=${quote(value)}: expected yes or no`);
    return switches[variable](isOn ?? false, set).map((line) => lineOf(line, variable));
  });
}

/** Arbitrary keys from ZOO_CFG_*. They come last, so they override the dedicated variables. */
function freeEntries(set: Variables): RawEntry[] {
  const single = [...set]
    .filter(([variable]) => variable.startsWith('ZOO_CFG_') && variable !== 'ZOO_CFG_EXTRA')
    .map(([variable, value]) => lineOf(`${variable.slice('ZOO_CFG_'.length).replaceAll('_', '.')}=${value}`, variable));
  const extra = splitWords(set.get('ZOO_CFG_EXTRA') ?? '');
  return [...single, ...extra.map((line) => lineOf(line, 'ZOO_CFG_EXTRA'))];
}

function serverIdOf(set: Variables): ImageServerId | undefined {
  const variable = ['ZOO_MY_ID', 'ZOO_SERVER_ID'].find((name) => set.has(name));
  if (variable !== undefined) return { text: set.get(variable)!, variable };
  return set.has('ZOO_SERVERS') || set.has('ZOO_CONF_DIR') ? { text: '1', variable } : undefined;
}

function lineOf(part: string, variable: string): RawEntry {
  const equals = part.indexOf('=');
  const where = `${variable} (environment)`;
  if (equals < 0) return { naming: 'cfg', key: part, value: '', where };
  return { naming: 'cfg', key: part.slice(0, equals), value: part.slice(equals + 1), where };
}

function memberEntries(set: Variables, problems: string[]): RawEntry[] {
  const value = set.get('ZOO_SERVERS');
  if (value !== undefined)
    return serverLines(value, set.get('ZOO_PORT_NUMBER') ?? '2181', problems).map((line) =>
      lineOf(line, 'ZOO_SERVERS'),
    );
  // The Apache image's entrypoint always writes one server line. It matters only with standaloneEnabled=false.
  const isStandalone = set.get('ZOO_STANDALONE_ENABLED')?.toLowerCase() !== 'false';
  return isStandalone ? [] : [lineOf('server.1=localhost:2888:3888', 'ZOO_STANDALONE_ENABLED')];
}

/**
 * Parses `server.1=host:2888:3888;2181 ...` or Bitnami's `host:2888:3888[:role][::id],...`, where a single entry means
 * standalone.
 */
function serverLines(value: string, clientPort: string, problems: string[]): string[] {
  const isOfficial = value.includes('=');
  const servers = value.split(isOfficial ? /[,\s]+/ : /[;,\s]+/).filter((server) => server !== '');
  const formOf = (server: string): string =>
    isOfficial ? String(server.includes('=')) : String(/::\d+$/.test(server));
  const odd = servers.find((server) => formOf(server) !== formOf(servers[0]));
  if (odd !== undefined) {
    problems.push(
      `ZOO_SERVERS: ${quote(servers[0])} and ${quote(odd)} have different forms; write all servers as ` +
        'server.N=host:2888:3888;2181, or all as host:2888:3888, or all as host:2888:3888::N',
    );
    return [];
  }
  if (isOfficial) return servers;
  if (servers.length < 2) return [];
  return servers.map((server, index) => {
    const [, address = server, id = String(index + 1)] = /^(.*)::(\d+)$/.exec(server) ?? [];
    return `server.${id}=${address};${clientPort}`;
  });
}
