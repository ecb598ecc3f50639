// Builds one frozen Config at startup. An invalid value fails startup with its source and the expected form, and every
// ignored setting is reported. Precedence, lowest first: JVM flag variables, image variables (only without a file), the
// file, LOG_* variables, -D arguments, flags.

import { readFileSync, readdirSync } from 'node:fs';
import { isIP } from 'node:net';
import { explainFileError } from '@corral/platform';
import type { HostPort, Member } from '@corral/protocol';
import { decodeCommented } from '@corral/text';
import { checkSecurity } from './check-security.ts';
import { quote } from './draft.ts';
import type { Draft, IgnoredSetting, Values } from './draft.ts';
import type { ImageLogins } from './image-logins.ts';
import { takeJaasProperties } from './jaas-properties.ts';
import type { JaasProperties } from './jaas-properties.ts';
import { checkJavaPaths } from './java-paths.ts';
import { javaSpelling, literalSyntax, overlookedByApache, reasonForDefault } from './java-values.ts';
import { takeLocalDefault } from './local-default.ts';
import { isFreeText, secretPlaceholder } from './value-types.ts';
import { bareKey, isSecretKey, meaningOf } from './names.ts';
import type { Membership } from './members.ts';
import { assumedMember, membersOf, membershipOf, readMyId, takeServer } from './membership.ts';
import { takeAuditTimeZone } from './audit-file.ts';
import { deriveTimeouts, deriveValues } from './derived-values.ts';
import { treeCapacity } from './memory-limits.ts';
import { checkLostProtections, lessSafe, reasonToIgnore, removeOrCorrect } from './protections.ts';
import type { Setting } from './setting.ts';
import { settings } from './settings.ts';
import type { SettingName, SettingValues } from './settings.ts';
import { fallbackOf } from './format-value.ts';
import { collect, rows } from './sources.ts';
import type { RawEntry } from './raw-entry.ts';
import type { Collected, LoadInput } from './sources.ts';
import { continueAuditFile } from './takeover.ts';
import { checkUnreadSettings } from './unread-settings.ts';

export type Config = SettingValues & {
  /** The number in the file myid (or ZOO_MY_ID), if there is one. */
  readonly myId: number | undefined;
  /** The server id shown by `conf`: 0 when standalone, as in Apache. */
  readonly serverId: number;
  /** True if the client port is on loopback only because nothing names its address. */
  readonly isLocalByDefault?: true;
  /** SASL users from the image variables. */
  readonly imageLogins?: ImageLogins | undefined;
  /** The system properties that the JAAS file refers to. */
  readonly jaasProperties?: JaasProperties;
  /** Java's `user.timezone`, for ZooKeeper's audit file. */
  readonly auditTimeZone?: string;
};

export interface LoadedConfig {
  readonly config: Config;
  /** This server's id and the members of its ensemble; undefined for a standalone server. */
  readonly ensemble: Membership | undefined;
  /** True if `config.myId` came from a variable and still has to be written to the myid file. */
  readonly isNewId: boolean;
  /** The source of each value: `zoo.cfg:7`, `-Dx`, `--client-port`, `default`. */
  readonly sources: Readonly<Record<SettingName, string>>;
  readonly ignored: readonly IgnoredSetting[];
  /** Differences between the written and the effective settings: corrected values, values set twice. */
  readonly notices: readonly string[];
  readonly configFile: string | undefined;
  /** The configuration file as it was read, secrets masked and comments left out. */
  readonly initialText: string;
}

/** The configuration cannot be used. The message has one line per problem. */
export class ConfigError extends Error {
  readonly problems: readonly string[];
  constructor(problems: readonly string[]) {
    super(problems.join('\n'));
    this.name = 'ConfigError';
    this.problems = problems;
  }
}

const defaultClientPort = 2181;
const anyAddress = '0.0.0.0';

/**
 * Reads the configuration; throws ConfigError when it cannot be used. With `onProblems`, a readable file yields
 * its valid settings: enough to find a running server, but never to start one.
 */
export function loadConfig(
  input: Omit<LoadInput, 'readFile' | 'listDir'> &
    Partial<Pick<LoadInput, 'readFile' | 'listDir'>> & { readonly onProblems?: (problems: readonly string[]) => void },
): LoadedConfig {
  const readFile = input.readFile ?? readTextFile;
  const listDir = input.listDir ?? (input.readFile === undefined ? namesIn : () => []);
  const files = { ...input, readFile, listDir };
  const collected = collect(files);
  if (!collected.isFileRead) throw new ConfigError(collected.problems);
  const draft = draftOf(defaults());
  draft.problems.push(...collected.problems);
  draft.ignored.push(...collected.ignored);
  takeAll(draft, collected.entries);
  const members = membersOf(draft, collected, readFile, input.cwd);
  if (input.readFile === undefined) checkJavaPaths(draft, collected.configFile, input.cwd);
  deriveValues(draft, collected, input);
  const known = draft.problems.length;
  const { myId, isNewId } = readMyId(draft, collected, readFile, members !== undefined);
  // Do not report an invalid server id as missing too.
  const hasWrongId = draft.problems.length > known;
  const ensemble = hasWrongId
    ? undefined
    : membershipOf(draft, members, myId, { ...files, configFile: collected.configFile });
  if (draft.sources.treeBytesMax === 'default')
    draft.values.treeBytesMax = treeCapacity(ensemble === undefined ? 'standalone' : 'member', input.memory);
  takeClientPort(draft, collected, members?.config.members.get(myId ?? -1) ?? assumedMember(draft, members));
  const { imageLogins } = collected;
  checkCombinations(draft);
  checkSecurity(draft, imageLogins, ensemble !== undefined);
  const jaasProperties = takeJaasProperties(draft, collected.entries, readFile);
  checkLostProtections(draft, collected);
  checkUnreadSettings(draft, collected, files);
  continueAuditFile(draft, collected.logDir, files);
  const auditTimeZone = takeAuditTimeZone(draft, collected.entries);
  const isLocalByDefault = ensemble === undefined && takeLocalDefault(draft, collected);
  if (draft.problems.length > 0) {
    const problems = [...draft.problems, ...typoHints(draft)];
    if (input.onProblems === undefined) throw new ConfigError(problems);
    input.onProblems(problems);
  }
  const config: Config = {
    ...draft.values,
    myId,
    serverId: ensemble?.sid ?? 0,
    imageLogins,
    ...(isLocalByDefault && { isLocalByDefault }),
    ...(jaasProperties && { jaasProperties }),
    ...(auditTimeZone && { auditTimeZone }),
  };
  return {
    config: deepFreeze(config),
    ensemble,
    isNewId,
    sources: draft.sources,
    ignored: draft.ignored,
    notices: draft.notices,
    configFile: collected.configFile,
    initialText: collected.fileEntries.map(shownEntry).join(''),
  };
}

/**
 * Returns a copy with changed settings, validated like those of a file. An empty string unsets a setting that has no
 * default. `where` is the source shown in messages. Throws ConfigError.
 */
export function changeConfig(
  before: Config,
  texts: ReadonlyMap<SettingName, string>,
  where: string,
): Pick<LoadedConfig, 'config' | 'notices'> {
  const draft = draftOf({ ...before });
  for (const [name, value] of texts) {
    if (value === '' && settings[name].fallback === undefined) Object.assign(draft.values, { [name]: undefined });
    else take(draft, { key: name, value, where, naming: 'row' });
  }
  deriveTimeouts(draft.values);
  checkTimeouts(draft);
  if (draft.problems.length > 0) throw new ConfigError(draft.problems);
  return { config: deepFreeze({ ...before, ...draft.values }), notices: draft.notices };
}

/** Validates entries without cross-checks, for a client that shares settings with the server. Throws ConfigError. */
export function parseSettings(entries: readonly RawEntry[]): SettingValues {
  const draft = draftOf(defaults());
  for (const entry of entries) take(draft, entry);
  if (draft.problems.length > 0) throw new ConfigError(draft.problems);
  return draft.values;
}

const defaults = (): Values => Object.fromEntries(rows.map(([name, row]) => [name, row.fallback])) as Values;

const draftOf = (values: Values): Draft => ({
  values,
  sources: Object.fromEntries(rows.map(([name]) => [name, 'default'])) as Record<SettingName, string>,
  memberLines: [],
  families: new Map(),
  problems: [],
  ignored: [],
  notices: [],
});

/** Typo hints, added to errors because a missing key is often misspelled. */
const typoHints = ({ ignored }: Draft): string[] =>
  ignored.filter(({ reason }) => reason.includes('did you mean')).map(({ key, reason }) => `${key}: ${reason}`);

export function readTextFile(path: string): string | undefined {
  try {
    return decodeCommented(readFileSync(path));
  } catch (error) {
    if (error instanceof Error && 'code' in error && (error.code === 'ENOENT' || error.code === 'ENOTDIR')) {
      return undefined;
    }
    // Errors from read(2) carry no path.
    const reason = explainFileError({ ...(error as NodeJS.ErrnoException), message: (error as Error).message, path });
    throw new ConfigError([reason ?? `${path}: cannot be read: ${String(error)}`]);
  }
}

export function namesIn(dir: string): readonly string[] {
  try {
    return readdirSync(dir);
  } catch {
    return []; // treat an unreadable directory as empty: listings are used only for optional checks
  }
}

/** Applies entries to the draft. Errors are reported last, because a later entry may override an invalid one. */
function takeAll(draft: Draft, entries: readonly RawEntry[]): void {
  const results = entries.map((entry) => {
    const problems: string[] = [];
    take({ ...draft, problems }, entry);
    return { entry, problems };
  });
  for (const [at, { entry, problems }] of results.entries()) {
    if (problems.length === 0) continue;
    const later = entries.slice(at + 1).find((other) => replaces(other, entry));
    const reason =
      later === undefined
        ? reasonToIgnore(draft, entry)
        : `${later.where} replaces the invalid value of ${entry.where}`;
    if (reason === undefined) draft.problems.push(...problems);
    else draft.ignored.push({ key: entry.key, reason });
  }
}

const replaces = (later: RawEntry, entry: RawEntry): boolean =>
  bareKey(later.key) === bareKey(entry.key) && meaningOf(later).kind !== 'ignored';

function take(draft: Draft, entry: RawEntry): void {
  const meaning = meaningOf(entry);
  switch (meaning.kind) {
    case 'ignored':
      draft.ignored.push({ key: entry.key, reason: meaning.reason });
      return;
    case 'refused':
      draft.problems.push(
        `${entry.where}: ${entry.key}=${isSecretKey(entry.key) ? secretPlaceholder : quote(entry.value)}: ${meaning.reason}, ${lessSafe}${meaning.unknown === 'misspelled' ? `. ${removeOrCorrect}` : ''}`,
      );
      return;
    case 'server':
      takeServer(draft, entry);
      return;
    case 'row': {
      const value = isFreeText(meaning.row.kind) ? (entry.exact ?? entry.value) : entry.value;
      takeValue(draft, { ...entry, value }, meaning.name, meaning.row);
      return;
    }
  }
}

function takeValue(draft: Draft, entry: RawEntry, name: SettingName, row: Setting<unknown>): void {
  const text = entry.naming === 'row' ? entry.value : javaSpelling(name, entry.value);
  const parsed = row.kind.parse(text);
  const shown = `${entry.where}: ${row.key}=${row.kind.secret ? secretPlaceholder : quote(row.kind.redact?.(entry.value) ?? entry.value)}`;
  const reason = entry.naming === 'row' ? undefined : reasonForDefault(name, text);
  if (reason !== undefined) {
    draft.notices.push(`${shown}: ${reason}; the default is used (${fallbackOf(row)})`);
    Object.assign(draft.values, { [name]: row.fallback });
    draft.sources[name] = 'default';
    return;
  }
  if (parsed === undefined) {
    draft.problems.push(`${shown}: expected ${row.kind.expects}`);
    draft.sources[name] = entry.where; // avoids also reporting the setting as missing
    return;
  }
  const notice =
    parsed.notice ??
    (text === entry.value ? overlookedByApache(name, text) : `read as ${quote(text)}`) ??
    (entry.naming === 'cfg' && !row.kind.secret ? literalSyntax(row, entry.value) : undefined);
  if (notice !== undefined) draft.notices.push(`${shown}: ${notice}`);
  const isDefault = String(parsed.value) === String(row.fallback);
  if (row.status === 'refused' && !isDefault) {
    const advice = row.remark === undefined ? '' : `. Remove it: ${row.remark}`;
    draft.problems.push(`${shown}: not supported by this version, ${lessSafe}${advice}`);
  }
  if (row.status === 'later' && !isDefault) {
    draft.ignored.push({ key: row.key, reason: row.remark ?? 'not supported by this version' });
  }
  const before = draft.sources[name];
  let { value } = parsed;
  if (row.isFamily === true) {
    const family = draft.families.get(name) ?? new Map<string, unknown>();
    draft.families.set(name, family.set(bareKey(entry.key), value));
    value = [...family.values()].flat();
  } else if (before !== 'default' && String(draft.values[name]) !== String(parsed.value)) {
    draft.notices.push(`${entry.where}: ${row.key} was set before by ${before}; the later value is used`);
  }
  // The cast is safe: the settings table ties each parser to the type of its value at compile time.
  (draft.values as Record<SettingName, unknown>)[name] = value;
  draft.sources[name] = entry.where;
}

const mayNameMembers = ({ entries }: Collected): boolean =>
  entries.some(({ key }) => key.startsWith('server.') || key === 'dynamicConfigFile');

/** This server's server.N line may supply a client port, but must not conflict with the settings. */
function takeListedPort(
  { values, sources, problems }: Draft,
  name: 'clientPort' | 'secureClientPort',
  { host, port }: HostPort,
  sid: number,
): void {
  const address = `${name}Address` as const;
  const conflict = (key: typeof name | typeof address, listed: string | number): void =>
    void problems.push(`${sources[key]}: ${key}=${values[key]}: expected ${listed}, as in the line server.${sid}`);
  if ((values[name] ?? port) !== port) conflict(name, port);
  const configured = values[address] ?? host;
  if (configured !== host && isAddress(configured) && isAddress(host)) conflict(address, host);
  values[name] = port;
  if (host !== anyAddress) values[address] = configured;
}

function takeClientPort(draft: Draft, collected: Collected, own: Member | undefined): void {
  const { values, sources } = draft;
  if (own?.secureClient !== undefined) {
    takeListedPort(draft, 'secureClientPort', own.secureClient, own.sid);
    if (sources.secureClientPort === 'default') sources.secureClientPort = `server.${own.sid}`;
  }
  if (own?.client !== undefined && own.client.port === values.secureClientPort) {
    // Before ZooKeeper 3.10, a line had no other place for a TLS port.
    if (own.client.host !== anyAddress) values.secureClientPortAddress ??= own.client.host;
  } else if (own?.client !== undefined) takeListedPort(draft, 'clientPort', own.client, own.sid);
  if (values.clientPort !== undefined) return;
  if (collected.configFile === undefined && values.secureClientPort === undefined)
    values.clientPort = defaultClientPort;
  // Report a missing client port, unless an invalid server.N line may contain it.
  else if (
    values.secureClientPort === undefined &&
    draft.sources.clientPort === 'default' &&
    !(mayNameMembers(collected) && draft.problems.length > 0)
  ) {
    draft.problems.push(`${collected.configFile}: clientPort: required, unless secureClientPort or server.N sets one`);
  }
}

/** True for one specific IP address, as opposed to a host name or a wildcard. */
const isAddress = (host: string): boolean => isIP(host) !== 0 && host !== anyAddress && host !== '::';

function checkTimeouts({ values, sources, problems }: Draft): void {
  if (values.maxSessionTimeoutMs === 0)
    problems.push(
      `${sources.maxSessionTimeoutMs}: maxSessionTimeout=0: every session would expire at once; -1 is the default`,
    );
  if (values.minSessionTimeoutMs > values.maxSessionTimeoutMs) {
    const where = sources.minSessionTimeoutMs === 'default' ? sources.maxSessionTimeoutMs : sources.minSessionTimeoutMs;
    problems.push(
      `${where}: minSessionTimeout=${values.minSessionTimeoutMs}: expected at most ` +
        `maxSessionTimeout=${values.maxSessionTimeoutMs}`,
    );
  }
}

function checkCombinations(draft: Draft): void {
  const { values, sources, problems } = draft;
  checkTimeouts(draft);
  if (!/^(\/[A-Za-z0-9._~-]+)+$/.test(values.adminCommandUrl)) {
    problems.push(
      `${sources.adminCommandUrl}: admin.commandURL=${quote(values.adminCommandUrl)}: expected a path like /commands`,
    );
  }
}

function shownEntry(entry: { readonly key: string; readonly value: string }): string {
  return `${entry.key}=${isSecretKey(entry.key) ? secretPlaceholder : entry.value}\n`;
}

function deepFreeze<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  for (const part of Object.values(value)) deepFreeze(part);
  return Object.freeze(value);
}
