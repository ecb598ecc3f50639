// Runs the steps of a start that read or write files, for `corral doctor --config`. Every write stays in memory, and no
// lock is taken, so the server of these files may be running. server.ts has the real start.

import assert from 'node:assert';
import { lstatSync, statSync, statfsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { ConfigError, LiveSettings, availableMemory, loadConfig, replicaOptions } from '@corral/config';
import type { Config, LoadedConfig } from '@corral/config';
import { RecoveryRefused, RestoredState } from '@corral/core';
import type { Restored } from '@corral/core';
import { FrozenFiles, OutlineState, TooLarge, reviewMeasured } from '@corral/doctor';
import type { Reviewed } from '@corral/doctor';
import { reconcileMembership, restoreAsMember } from '@corral/member';
import { Logger, asUser, checkWritable, errorCode } from '@corral/platform';
import type { LogFields, User } from '@corral/platform';
import { formatZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import { Security, readSecurityFile, unusable } from '@corral/security';
import {
  PlannedFiles,
  awaitsTakeover,
  dataDirs,
  isPurging,
  measureDisk,
  missingDirs,
  provideDirs,
  purgeCommand,
  readLastRestore,
  restore,
} from '@corral/storage';
import type { RecoveryMeans } from '@corral/storage';
import { clientThreads } from './client-port.ts';
import { explainStartError } from './start-errors.ts';

export interface RehearsalOptions {
  /** The server's user, if root rehearses for another one. */
  readonly user?: User | undefined;
  /** False if this process is not the server's user and cannot act as it, so that its permissions say nothing. */
  readonly isServersUser: boolean;
}

/** What the server would begin with. */
export interface RehearsedData {
  readonly lastZxid: Zxid;
  /** The epoch of the last leader that a member synchronized with. */
  readonly epoch: number;
  /** There is no snapshot and no transaction. */
  readonly isEmpty: boolean;
  /** The damage for which a member would set its history aside. */
  readonly damage: string | undefined;
}

export interface Rehearsal {
  readonly findings: readonly Reviewed[];
  /** Undefined if the server would not start, or the files cannot be read. */
  readonly data: RehearsedData | undefined;
}

/** A fault of the files is there at each attempt. One that a running server causes does not last. */
const attemptsMax = 5;
const pauseMs = 300;
/** A larger tree is only measured: beside its server, a second one could exhaust the memory of their container. */
const loadedBytesMax = (): number => Math.min(32 << 20, availableMemory().container / 32);
/** The first files of a start take a few blocks. */
const startBytesMin = 16 << 10;

const notRead = 'the tree was not measured, and the start was not rehearsed';

/** `input` must be a valid configuration. Ports are left to `portFailures`. */
export async function rehearseStart(
  input: Parameters<typeof loadConfig>[0],
  options: RehearsalOptions,
): Promise<Rehearsal> {
  const loaded = loadConfig(input);
  try {
    return await asUser(options.user, async () => {
      // That user must be able to read the configuration too.
      prepare(loadConfig(input), options);
      const room = options.isServersUser ? await reviewRoom(loaded) : [];
      const { findings, data } = await recoverSteadily(loaded, options);
      return { findings: [...findings, ...room], data };
    });
  } catch (error) {
    const isExpected = [RecoveryRefused, ConfigError, TooLarge].some((kind) => error instanceof kind);
    if (!isExpected && errorCode(error) === undefined) throw error;
    const reason = error instanceof TooLarge ? error.message : explainStartError(error, loaded);
    if (!options.isServersUser && errorCode(error) === 'EACCES') {
      const text = `${notRead}: ${(error as Error).message}. Run this as the server's user, or as root`;
      return { findings: [{ level: 'problem', text }], data: undefined };
    }
    const who = options.user === undefined ? '' : ` as user ${options.user.uid}`;
    return { findings: [{ level: 'problem', text: `the server would not start${who}: ${reason}` }], data: undefined };
  }
}

/** The steps before the recovery. */
function prepare(loaded: LoadedConfig, { isServersUser }: RehearsalOptions): void {
  const { config } = loaded;
  for (const login of Object.values(new Security(loaded).kerberosLogins))
    for (const file of login === undefined ? [] : [config.krb5File, login.keytab])
      if (file !== undefined) readSecurityFile(file);
  const ignore = (): void => undefined;
  clientThreads(config, undefined, new Warnings(), { failed: ignore, sampled: ignore });
  provideDirs(config, { makeDir: ignore });
  if (!isServersUser) return;
  // The lock is a socket in each of them.
  for (const dir of [config.dataDir, config.dataLogDir]) checkCreatable(dir);
  for (const dir of Object.values(dataDirs(config)) as string[]) checkCreatable(dir);
  checkAuditFile(config);
}

/** Throws unless files can be created in the directory, or else the directory in its nearest ancestor. */
function checkCreatable(dir: string): void {
  const path = missingDirs(dir).at(0);
  if (path !== undefined && lstatSync(path, { throwIfNoEntry: false }) !== undefined)
    throw Object.assign(new Error(`${path} is a dangling symbolic link`), { code: 'EEXIST', path });
  checkWritable(nearestDir(dir));
}

const nearestDir = (dir: string): string => missingDirs(dir).map(dirname).at(0) ?? dir;

function checkAuditFile({ auditEnabled, auditFile, dataDir, dataLogDir }: Config): void {
  if (!auditEnabled || auditFile === undefined) return;
  try {
    const found = statSync(auditFile, { throwIfNoEntry: false });
    if (found?.isDirectory() === true) throw new Error(`${auditFile} is a directory`);
    if (found !== undefined) return checkWritable(auditFile);
    // By then, the start has created the data directories.
    const dir = resolve(dirname(auditFile));
    if (![dataDir, dataLogDir].flatMap(missingDirs).includes(dir)) checkWritable(dir);
  } catch (error) {
    throw unusable('audit.file', `cannot be written (${(error as Error).message})`);
  }
}

/** Repeats the recovery until it succeeds, or fails twice for the same reason on files that are not being written. */
async function recoverSteadily(loaded: LoadedConfig, options: RehearsalOptions): Promise<Rehearsal> {
  let [before, unfinished]: (string | undefined)[] = [];
  for (let attempt = 1; ; attempt++) {
    const frozen = new FrozenFiles(dataDirs(loaded.config));
    try {
      const outcome = tryRecovery(loaded, frozen, unfinished, options);
      const fault = 'error' in outcome ? outcome.error.message : outcome.data?.damage;
      if (fault !== undefined && attempt < attemptsMax) await sleep(pauseMs);
      unfinished = frozen.growingSnapshot();
      const isFinal = fault === undefined || attempt === attemptsMax || (fault === before && unfinished === undefined);
      if (isFinal && 'error' in outcome) throw outcome.error;
      if (isFinal && !('error' in outcome)) return outcome;
      before = fault;
    } finally {
      frozen.close();
    }
  }
}

function tryRecovery(
  loaded: LoadedConfig,
  frozen: FrozenFiles,
  unfinished: string | undefined,
  { isServersUser }: RehearsalOptions,
): Rehearsal | { readonly error: Error } {
  const recoverAs = (State: RecoveryMeans['State'], log: Warnings): Restored =>
    recoverWith(loaded, { files: isServersUser ? new CheckedFiles(frozen) : new PlannedFiles(frozen), State }, log);
  try {
    frozen.freeze(unfinished);
    const log = new Warnings();
    const { state, result, epochs } = recoverAs(OutlineState, log);
    assert(state instanceof OutlineState);
    const { meter, peakBytes } = state;
    if (peakBytes > availableMemory().container) throw new TooLarge();
    // Only a whole tree shows a snapshot whose nodes do not fit together.
    const whole = peakBytes <= loadedBytesMax() ? recoverAs(RestoredState, log) : undefined;
    const { lastZxid, snapshotFile, replayed } = whole?.result ?? result;
    const isEmpty = snapshotFile === undefined && replayed === 0;
    const where = loaded.config.dataDir;
    const text = isEmpty
      ? `the server would start without data in ${where}`
      : `the server would load the data in ${where}, up to zxid ${formatZxid(lastZxid)}`;
    return {
      findings: [{ level: isEmpty ? 'note' : 'ok', text }, ...reviewMeasured(loaded, meter.sizeBytes)],
      data: { lastZxid, epoch: epochs.current, isEmpty, damage: log.damage },
    };
  } catch (error) {
    if (error instanceof RecoveryRefused || errorCode(error) !== undefined) return { error: error as Error };
    throw error;
  }
}

function recoverWith({ config, ensemble }: LoadedConfig, means: RecoveryMeans, log: Logger): Restored {
  const options = replicaOptions(config, Date.now(), ensemble !== undefined);
  const restored =
    ensemble === undefined
      ? restore(config, options, log, means)
      : restoreAsMember(config, ensemble, options, log, means);
  if (ensemble !== undefined) reconcileMembership(ensemble, config, restored.state, log);
  readLastRestore(dataDirs(config).snapDir, restored.result.lastZxid);
  return restored;
}

/** Most changes replace a file, which needs only its directory. A few write into it. */
class CheckedFiles extends PlannedFiles {
  override rewrite(file: string, offset: number, content: Uint8Array | number): void {
    if (!this.isReplaced(file)) checkWritable(file);
    super.rewrite(file, offset, content);
  }
}

/** Keeps the one line of the server's log that matters here. */
class Warnings extends Logger {
  damage: string | undefined;

  constructor() {
    super({ level: 'fatal', format: 'json', destination: new Writable(), now: Date.now });
  }

  override error({ file, problem }: LogFields): void {
    if (typeof file === 'string' && typeof problem === 'string') this.damage = `${file}: ${problem}`;
  }
}

/** A start purges before it writes, and how much that frees shows only then. */
async function reviewRoom(loaded: LoadedConfig): Promise<Reviewed[]> {
  const dirs = dataDirs(loaded.config);
  const { snapshots, temporaryBytes } = await measureDisk(dirs);
  const isRoot = process.geteuid?.() === 0;
  const full = [dirs.snapDir, dirs.logDir].find((dir) => {
    const { blocks, bsize, bfree, bavail, files, ffree } = statfsSync(nearestDir(dir));
    return (blocks > 0 && (isRoot ? bfree : bavail) * bsize < startBytesMin) || (files > 0 && ffree === 0);
  });
  if (full === undefined) return [];
  const subject = `the volume of ${full} is full`;
  const settings = new LiveSettings(loaded);
  const isFirstStart = awaitsTakeover(settings);
  const remedy = isFirstStart
    ? `ZooKeeper's files are kept; free some space, or run \`${purgeCommand(loaded.config)}\``
    : 'nothing can be purged; free some space';
  const ownSnapshots = isFirstStart ? [] : snapshots.filter(({ isTakenOver }) => isTakenOver !== true);
  return temporaryBytes > 0 || (isPurging(settings) && ownSnapshots.length > 1)
    ? [{ level: 'note', text: `${subject}, so the server starts only if its purge frees enough` }]
    : [
        {
          level: 'problem',
          text: `the server would not start: ${subject}, and ${remedy}`,
        },
      ];
}
