// Checks a data directory offline: reads every snapshot and log in full, and runs a read-only recovery.
// doctor-repair.ts has the repairs.

import * as path from 'node:path';
import { RecoveryRefused, asideBytes, logFilesIn, recover, snapshotsIn } from '@corral/core/storage';
import type { Files, HistoryDirs, RecoveryTarget, RefusalFacts } from '@corral/core';
import { epochOf, formatZxid } from '@corral/protocol';
import type { Zxid } from '@corral/protocol';
import {
  NodeFiles,
  historyReach,
  measureDisk,
  purgeAsideCommand,
  purgeCommand,
  takenOverFiles,
  temporaryPrefix,
  volumeStates,
} from '@corral/storage';
import { describeLogEnd, inspectLog, inspectSnapshot, isSoundEnd } from './inspect.ts';
import type { InspectedFiles } from './inspect.ts';

export interface Finding {
  readonly level: 'ok' | 'note' | 'problem';
  readonly file: string;
  readonly text: string;
}

export interface Diagnosis {
  readonly snapDir: string;
  readonly logDir: string;
  readonly findings: readonly Finding[];
  /** True if a server would start on the examined data directory. */
  readonly starts: boolean;
  /** The zxid after recovery. Defined exactly when `starts` is true. */
  readonly lastZxid: Zxid | undefined;
  /** The recovery error. Defined exactly when `starts` is false. */
  readonly refused: RefusalFacts | undefined;
}

export interface DataDirectories {
  readonly dataDir: string;
  readonly dataLogDir?: string | undefined;
}

/** A recovery target that discards all data, for checking only whether recovery succeeds. */
export const emptyTarget = (): RecoveryTarget => ({
  session: () => undefined,
  acl: () => undefined,
  node: () => undefined,
  snapshotDone: () => undefined,
  txn: () => undefined,
});

const versionDir = 'version-2';

export function directoriesOf({ dataDir, dataLogDir }: DataDirectories): { snapDir: string; logDir: string } {
  return { snapDir: path.resolve(dataDir, versionDir), logDir: path.resolve(dataLogDir ?? dataDir, versionDir) };
}

/** Checks the data directories. Pass `inspected` to check an overlay, such as a planned repair, instead. */
export function diagnose(directories: DataDirectories, inspected: InspectedFiles = new NodeFiles()): Diagnosis {
  const files = inspected as Files;
  const { snapDir, logDir } = directoriesOf(directories);
  const start = tryStart(files, snapDir, logDir);
  const findings = [
    ...snapshotFindings(files, snapDir),
    ...logFindings(files, logDir),
    ...leftoverFindings(files, snapDir),
    ...(logDir === snapDir ? [] : leftoverFindings(files, logDir)),
    ...epochFindings(files, snapDir, start.lastZxid),
    ...start.findings,
  ];
  return {
    snapDir,
    logDir,
    findings,
    starts: start.refused === undefined,
    lastZxid: start.lastZxid,
    refused: start.refused,
  };
}

/** Reports how far back snapshots and logs reach. Empty if the directory has a problem, as the log may have a gap. */
export function reachFindings(diagnosis: Diagnosis): Finding[] {
  const reach = historyReach(diagnosis);
  if (reach === undefined || diagnosis.findings.some(({ level }) => level === 'problem')) return [];
  const text = `the history reaches back to ${formatZxid(reach.zxid)}, written at ${new Date(reach.since).toISOString()}`;
  return [{ level: 'ok', file: diagnosis.snapDir, text }];
}

const mib = (bytes: number): string => `${(bytes / 2 ** 20).toFixed(1)} MiB`;

/** Lists the set-aside data, and reports the volumes that are low on space. */
export async function spaceFindings(dirs: HistoryDirs): Promise<Finding[]> {
  const usage = await measureDisk(dirs);
  const logsOf = (name: string): string =>
    dirs.logDir === dirs.snapDir ? '' : ` with its logs in ${path.join(dirs.logDir, name)}`;
  const parents = { dataDir: path.dirname(dirs.snapDir), dataLogDir: path.dirname(dirs.logDir) };
  const command = purgeAsideCommand(parents);
  const asides = usage.asides.map((aside): Finding => ({
    level: 'note',
    file: path.join(dirs.snapDir, aside.name),
    text: `set-aside data, which takes ${mib(asideBytes([aside]))}${logsOf(aside.name)}: it may be the only copy of some writes, and stays until you run \`${command}\``,
  }));
  const takenOver = (await takenOverFiles(dirs)).reduce((sum, { bytes }) => sum + bytes, 0);
  const text = `the files from before the takeover take ${mib(takenOver)}, and stay until you run \`${purgeCommand(parents)}\``;
  const kept: Finding[] = takenOver > 0 ? [{ level: 'ok', file: dirs.snapDir, text }] : [];
  const low = volumeStates(dirs, usage)
    .filter(({ isLow }) => isLow)
    .map(({ dir, usedPercent, freeBytes }): Finding => ({
      level: 'note',
      file: dir,
      text: `disk space is low: the volume is ${usedPercent} % full, with ${mib(freeBytes)} free, and a full disk halts the server`,
    }));
  return [...asides, ...kept, ...low];
}

interface Start {
  readonly findings: Finding[];
  readonly lastZxid: Zxid | undefined;
  readonly refused: RefusalFacts | undefined;
}

/** Comes before any advice to repair, which loses transactions that the other members still have. */
const rejoin = 'if the other members form a quorum, start this member without a repair';

function tryStart(files: Files, snapDir: string, logDir: string): Start {
  const isMember = files.list(snapDir).includes('acceptedEpoch');
  try {
    const { lastZxid, notes, snapshotFile, replayed, missingFile } = recover(
      files,
      { snapDir, logDir, readOnly: true, needsAllFiles: !isMember },
      emptyTarget,
    );
    const from = snapshotFile === undefined ? 'without a snapshot' : `from ${snapshotFile}`;
    const text = `a server would start ${from}, replay ${replayed} transactions and be at ${formatZxid(lastZxid)}`;
    const found = notes.map((note): Finding => ({ level: 'note', file: logDir, text: note }));
    const lost = `is missing or empty, so transactions may be lost and a member has no vote: ${rejoin}, and it synchronizes. Otherwise put the file back, or use --repair`;
    if (missingFile !== undefined) found.push({ level: 'problem', file: missingFile, text: lost });
    return { findings: [...found, { level: 'ok', file: snapDir, text }], lastZxid, refused: undefined };
  } catch (error) {
    if (!(error instanceof RecoveryRefused)) throw error;
    const advice = `${rejoin}: unless setAsideDamage=false, it sets this data aside and synchronizes. Otherwise, ${error.facts.advice.replace(/^in an ensemble: .*?; standalone: /, '')}`;
    const { facts, message } =
      isMember && error.facts.isDamage === true ? new RecoveryRefused({ ...error.facts, advice }) : error;
    const finding: Finding = {
      level: 'problem',
      file: facts.file,
      text: `a server would not start: ${message}`,
    };
    return { findings: [finding], lastZxid: undefined, refused: facts };
  }
}

function snapshotFindings(files: Files, snapDir: string): Finding[] {
  return snapshotsIn(files.list(snapDir)).map(({ name }): Finding => {
    const file = path.join(snapDir, name);
    const facts = inspectSnapshot(files, file);
    if (!facts.valid) return { level: 'problem', file, text: `cannot be used: ${facts.problem}` };
    const { nodes, sessions, bytes } = facts.summary;
    return { level: 'ok', file, text: `${nodes} nodes, ${sessions} sessions, ${bytes} bytes, checksums valid` };
  });
}

function logFindings(files: Files, logDir: string): Finding[] {
  const logs = logFilesIn(files.list(logDir));
  return logs.map(({ name }, index): Finding => {
    const file = path.join(logDir, name);
    const { records, first, last, end } = inspectLog(files, file);
    const range = first === undefined || last === undefined ? '' : ` ${formatZxid(first)} to ${formatZxid(last)}`;
    const text = `${records} transactions${range}, ${describeLogEnd(end)}`;
    if (!isSoundEnd(end)) return { level: 'problem', file, text };
    const unusual = end.kind === 'torn' || (end.kind === 'empty' && index < logs.length - 1);
    return { level: unusual ? 'note' : 'ok', file, text };
  });
}

/** Temporary files that were never renamed. Neither Corral nor Apache reads them. */
export const leftoversIn = (files: Files, dir: string): string[] =>
  files
    .list(dir)
    .filter((name) => name.startsWith(temporaryPrefix))
    .map((name) => path.join(dir, name));

const leftoverFindings = (files: Files, dir: string): Finding[] =>
  leftoversIn(files, dir).map((file) => ({
    level: 'note',
    file,
    text: 'left over from an interrupted write; can be deleted: --fix',
  }));

/** Checks the acceptedEpoch and currentEpoch files, which only ensemble members have. */
function epochFindings(files: Files, snapDir: string, lastZxid: Zxid | undefined): Finding[] {
  const names = files.list(snapDir);
  const [accepted, current] = ['acceptedEpoch', 'currentEpoch'].map((name) =>
    names.includes(name) ? readEpoch(files, path.join(snapDir, name)) : undefined,
  );
  const file = path.join(snapDir, 'currentEpoch');
  const findings: Finding[] = [];
  for (const [name, epoch] of [
    ['acceptedEpoch', accepted],
    ['currentEpoch', current],
  ] as const) {
    if (epoch !== undefined && !Number.isSafeInteger(epoch)) {
      findings.push({ level: 'problem', file: path.join(snapDir, name), text: 'does not hold a number' });
    }
  }
  if (findings.length > 0 || current === undefined) return findings;
  if (current < 0) {
    const text =
      'the damaged history of this server was set aside (damaged-*): it has no vote until a leader has synchronized it, or --restore-vote moves it back';
    return [{ level: 'note', file, text }];
  }
  if (accepted !== undefined && accepted < current) {
    findings.push({
      level: 'problem',
      file,
      text: `currentEpoch ${current} is greater than acceptedEpoch ${accepted}`,
    });
  }
  if (lastZxid !== undefined && epochOf(lastZxid) > current) {
    const text = `the log has transactions of epoch ${epochOf(lastZxid)}, but currentEpoch is ${current}: the server stopped while it joined the ensemble`;
    findings.push({ level: 'note', file, text });
  }
  return findings;
}

/** Reads an epoch file, such as currentEpoch. Returns NaN if it holds no number. */
export function readEpoch(files: Files, file: string): number {
  const text = Buffer.from(files.read(file, 0, 32))
    .toString('latin1')
    .trim();
  return /^(\d+|-[12])$/.test(text) ? Number(text) : Number.NaN;
}

/** Formats the diagnosis for a terminal, with absolute paths that can be pasted. */
export function describeDiagnosis({ findings, starts, refused }: Diagnosis): string {
  const marks = { ok: 'ok     ', note: 'note   ', problem: 'PROBLEM' } as const;
  const lines = findings.map(({ level, file, text }) => `${marks[level]}  ${file}: ${text}`);
  const verdict = starts
    ? 'A server can start on this directory.'
    : `A server refuses to start on this directory. ${refused?.advice ?? ''}`;
  return [...lines, '', verdict].join('\n');
}
