// The ensemble in a configuration: its members, and which of them this server is.

import { basename, dirname, join, resolve } from 'node:path';
import { votersOf } from '@corral/core';
import { EnsembleConfigError, parseMember } from '@corral/protocol';
import type { EnsembleConfig, Member } from '@corral/protocol';
import { isGarbled, notUtf8 } from '@corral/text';
import { quote } from './draft.ts';
import type { Draft } from './draft.ts';
import { listedIn, readMembers, readNextMembers } from './members.ts';
import type { Membership, MemberLines } from './members.ts';
import { checkQuorumKeys, standardKey } from './quorum-keys.ts';
import { decideStartupMode } from './startup-mode.ts';
import type { RawEntry } from './raw-entry.ts';
import { settings } from './settings.ts';
import type { Collected, LoadInput } from './sources.ts';

const leaderSilenceMsMin = 100;

export function takeServer(draft: Draft, entry: RawEntry): void {
  const problem = memberProblem(entry);
  if (problem !== undefined) draft.problems.push(`${entry.where}: ${problem}`);
  const key = standardKey(entry.key);
  const before = draft.memberLines.findIndex(
    ({ text, where, isWrong }) => text.startsWith(`${key}=`) && (isWrong || fileOf(where) === fileOf(entry.where)),
  );
  if (before >= 0) {
    const [{ where }] = draft.memberLines.splice(before, 1);
    draft.notices.push(`${entry.where}: ${key} was set before by ${where}; the later value is used`);
  }
  draft.memberLines.push({ text: `${key}=${entry.value}`, where: entry.where, isWrong: problem !== undefined });
}

const fileOf = (where: string): string => where.replace(/:\d+$/, '');

/** Validates a single server.N line. Conflicts between lines are checked separately. */
function memberProblem({ key, value }: RawEntry): string | undefined {
  if (!key.startsWith('server.')) return undefined;
  const digits = key.slice('server.'.length);
  const id = serverIdOf(digits);
  if (id === undefined) return `${quote(key)}: expected server.N with N from 0 to ${serverIdMax}`;
  try {
    parseMember(id, value);
    return undefined;
  } catch (error) {
    if (!(error instanceof EnsembleConfigError)) throw error;
    return error.message;
  }
}

/** Highest server id. Ids are 64-bit on the wire, but must be exact as a JavaScript number. */
const serverIdMax = Number.MAX_SAFE_INTEGER;
/** Highest server id with TTL nodes enabled: an ephemeralOwner whose top byte is 255 encodes a TTL. */
const serverIdMaxWithTtl = 254;

function serverIdOf(text: string): number | undefined {
  const id = /^\+?\d{1,16}$/.test(text) ? Number(text) : NaN;
  return id <= serverIdMax ? id : undefined;
}

interface Members {
  readonly config: EnsembleConfig;
  readonly next: EnsembleConfig | undefined;
}

export function membersOf(
  draft: Draft,
  collected: Collected,
  readFile: LoadInput['readFile'],
  cwd: string,
): Members | undefined {
  const { dynamicConfigFile } = draft.values;
  if (draft.memberLines.some(({ isWrong }) => isWrong)) return undefined; // a partial list would cause misleading errors
  const lines: MemberLines = {
    lines: draft.memberLines,
    dynamicFile: dynamicConfigFile === undefined ? undefined : resolve(cwd, dynamicConfigFile),
    configFile: collected.configFile === undefined ? undefined : resolve(cwd, collected.configFile),
    readFile,
  };
  try {
    const config = readMembers(lines);
    checkQuorumKeys(draft, collected.entries);
    return config && { config, next: readNextMembers(config, lines, draft.notices) };
  } catch (error) {
    if (!(error instanceof EnsembleConfigError)) throw error;
    draft.problems.push(error.message);
    return undefined;
  }
}

type Files = Pick<LoadInput, 'readFile' | 'listDir' | 'cwd'> & Pick<Collected, 'configFile'>;

/** Builds this server's ensemble membership. Undefined if it is standalone, or if `draft.problems` has the reason. */
export function membershipOf(
  draft: Draft,
  members: Members | undefined,
  myId: number | undefined,
  files: Files,
): Membership | undefined {
  const { values } = draft;
  const { standaloneEnabled, reconfigEnabled } = values;
  const dynamicFile = values.dynamicConfigFile === undefined ? undefined : resolve(files.cwd, values.dynamicConfigFile);
  if (members === undefined && draft.problems.length > 0) return undefined; // the error is already reported
  const facts = {
    standaloneEnabled,
    reconfigEnabled,
    configFile: files.configFile === undefined ? undefined : resolve(files.cwd, files.configFile),
    dynamicFile,
    config: members?.config,
    next: members?.next,
    strayList: strayList(files, members?.config),
    myId,
    myIdFile: join(values.dataDir, 'myid'),
    epochFile: epochFile(values.dataDir, files),
  };
  const mode = decideStartupMode(facts);
  if (mode.kind === 'refused') draft.problems.push(mode.problem);
  if (mode.kind !== 'member' || members === undefined || myId === undefined) return undefined;
  checkAddresses(draft, members.config);
  checkLimits(draft);
  checkLeaderSilence(draft);
  const voters = votersOf(members.config).length;
  if (voters === 2) draft.notices.push('server.N: two participants: if either fails, the ensemble loses its quorum');
  else if (voters % 2 === 0)
    draft.notices.push(
      `server.N: ${voters} participants survive no more failures than ${voters - 1}; an odd number is better`,
    );
  warnOfUnusedWeights(draft, members.config);
  warnOfSessionIdCollisions(draft, members.config);
  return { sid: myId, config: members.config, nextConfig: members.next, dynamicFile };
}

/**
 * Warns of `weight.N` keys for non-participants. ZooKeeper adds such weights to the group total and Corral does not,
 * but every ZooKeeper quorum is also a quorum for Corral.
 */
function warnOfUnusedWeights({ ignored }: Draft, { members, weights }: EnsembleConfig): void {
  for (const [sid, weight] of weights ?? [])
    if (weight > 0 && members.get(sid)?.role !== 'participant')
      ignored.push({ key: `weight.${sid}`, reason: `server ${sid} is not a participant` });
}

/** Session ids start with the low byte of the server id, so servers that share it may issue the same session id. */
function warnOfSessionIdCollisions(draft: Draft, { members }: EnsembleConfig): void {
  const byLastByte = new Map<number, number>();
  for (const sid of members.keys()) {
    const twin = byLastByte.get(sid % 256);
    if (twin !== undefined)
      draft.notices.push(
        `server.N: ${twin} and ${sid} are the same modulo 256 and may issue the same session ids; choose other ids`,
      );
    byLastByte.set(sid % 256, sid);
  }
}

/** Finds a dynamic configuration file next to zoo.cfg that lists members missing from `config`. */
function strayList(
  { configFile, readFile, listDir, cwd }: Files,
  config: EnsembleConfig | undefined,
): string | undefined {
  if (configFile === undefined) return undefined;
  const file = resolve(cwd, configFile);
  const prefix = `${basename(file)}.dynamic.`;
  const versions = listDir(dirname(file)).filter((name) => name.startsWith(prefix) && name !== `${prefix}next`);
  const candidates = [...versions.sort().reverse(), `${prefix}next`].map((name) => join(dirname(file), name));
  const isOther = (sid: number): boolean => config?.members.has(sid) !== true;
  return candidates.find((path) => listedIn(readFile(path) ?? '').some(isOther));
}

/** The file in dataDir that records which zoo.cfg this server last used as an ensemble member. */
export const memberConfigFile = (dataDir: string): string => join(dataDir, 'version-2', 'memberConfig');

/**
 * Finds an epoch file, as evidence that the configuration file has lost its member list. Ignored if the member ran with
 * a different configuration file, or if the epoch is negative, which recovery reports.
 */
function epochFile(dataDir: string, { readFile, configFile, cwd }: Files): string | undefined {
  const memberConfig = readFile(memberConfigFile(dataDir))?.trimEnd();
  if (memberConfig !== undefined && configFile !== undefined && resolve(cwd, configFile) !== memberConfig)
    return undefined;
  const [current, accepted] = ['currentEpoch', 'acceptedEpoch'].map((name) => join(dataDir, 'version-2', name));
  if (readFile(current)?.startsWith('-') === true) return undefined;
  return [current, accepted].find((file) => readFile(file) !== undefined);
}

/** Rejects initLimit=0 and syncLimit=0, with which every connection to the leader would time out. */
function checkLimits({ values, sources, problems }: Draft): void {
  for (const name of ['initLimitTicks', 'syncLimitTicks'] as const)
    if (values[name] === 0)
      problems.push(`${sources[name]}: ${settings[name].key}=0: expected at least 1 in an ensemble`);
}

/** A smaller value was probably meant as seconds or ticks, and would replace healthy leaders. */
function checkLeaderSilence({ values: { leaderSilenceMs: ms = 0 }, sources, problems }: Draft): void {
  if (ms > 0 && ms < leaderSilenceMsMin)
    problems.push(
      `${sources.leaderSilenceMs}: ${settings.leaderSilenceMs.key}=${ms}: expected 0, or at least ${leaderSilenceMsMin} milliseconds`,
    );
}

function checkAddresses(draft: Draft, config: EnsembleConfig): void {
  if (draft.values.multiAddressEnabled) return;
  for (const { sid, addresses } of config.members.values())
    if (addresses.length > 1) draft.problems.push(`server.${sid}: several addresses need multiAddress.enabled=true`);
}

/** A single server.N line applies to a standalone server regardless of myid, unless it conflicts with clientPort. */
export function assumedMember({ values, ignored }: Draft, members: Members | undefined): Member | undefined {
  if (members?.config.members.size !== 1) return undefined;
  const [only] = members.config.members.values();
  const { clientPort, secureClientPort } = values;
  if (
    only.client === undefined ||
    clientPort === undefined ||
    [clientPort, secureClientPort].includes(only.client.port)
  )
    return only;
  ignored.push({
    key: `server.${only.sid}`,
    reason: `myid does not match this line, so clientPort=${clientPort} is used`,
  });
  return undefined;
}

/** Reads this server's id. An invalid id is an error if there are server.N lines (`isListed`), else a warning. */
export function readMyId(
  draft: Draft,
  collected: Collected,
  readFile: LoadInput['readFile'],
  isListed: boolean,
): { readonly myId: number | undefined; readonly isNewId: boolean } {
  const file = join(draft.values.dataDir, 'myid');
  const written = readFile(file)?.trimStart().split('\n')[0].trim(); // only the first line of myid counts, as in Apache
  const { text, variable } = collected.imageServerId ?? {};
  if (written === undefined) {
    const myId = text === undefined ? undefined : checkId(draft, text, `${variable} (environment)`, isListed);
    return { myId, isNewId: myId !== undefined };
  }
  if (variable !== undefined && text !== written)
    draft.notices.push(
      `${variable}=${quote(text!)} is ignored: ${file} contains ${quote(written)}, and the id of existing data cannot change`,
    );
  return { myId: checkId(draft, written, file, isListed), isNewId: false };
}

function checkId(draft: Draft, written: string, where: string, isListed: boolean): number | undefined {
  const id = serverIdOf(written);
  if (!isListed) {
    if (id === undefined)
      draft.notices.push(`${where}: ${quote(written)}: not a server id; a standalone server needs none`);
    return id;
  }
  const { extendedTypesEnabled } = draft.values;
  const idMax = extendedTypesEnabled ? serverIdMaxWithTtl : serverIdMax;
  if (id !== undefined && id <= idMax) return id;
  const reason = extendedTypesEnabled ? ', as extendedTypesEnabled=true reserves 255 for TTL nodes' : '';
  const expected = `${where}: ${quote(written)}: expected a server id from 0 to ${idMax}${reason}`;
  draft.problems.push(isGarbled(written) ? `${where}:1: ${notUtf8}` : expected);
  return undefined;
}
