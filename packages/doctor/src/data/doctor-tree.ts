// Tells before a switch or an upgrade whether a tree is within `treeBytesMax`.

import { availableMemory, throttlingWarning, treeCapacity, treeWarningShare } from '@corral/config';
import type { LoadedConfig } from '@corral/config';
import { RecoveryRefused, logFilesIn, recover } from '@corral/core';
import type { TreeMeter } from '@corral/core';
import { byteText } from '@corral/protocol';
import { NodeFiles, errorCode } from '@corral/storage';
import type { Diagnosis, Finding } from './doctor.ts';
import { TooLarge, newMeter } from './outline-state.ts';

type Verdict = Pick<Finding, 'level' | 'text'>;
type Kind = 'standalone' | 'member';

const mebibyte = 1 << 20;

interface Measured {
  readonly bytes: number;
  readonly failure?: string;
  /** More is missing than the end of the newest log, to which a server may be appending. */
  readonly isUnknown?: boolean;
}

/** Only reads. A running server may write and purge meanwhile, so a failure leaves the size up to that point. */
function measure({ snapDir, logDir }: Pick<Diagnosis, 'snapDir' | 'logDir'>): Measured {
  let meter: TreeMeter | undefined;
  let newestLog: string | undefined;
  try {
    newestLog = logFilesIn(new NodeFiles().list(logDir)).at(-1)?.name;
    const options = { snapDir, logDir, readOnly: true, trustEmptySnapshot: true, forceSync: false };
    return { bytes: recover(new NodeFiles(), options, () => (meter = newMeter())).target.sizeBytes };
  } catch (error) {
    if (!(error instanceof TooLarge || error instanceof RecoveryRefused) && errorCode(error) === undefined) throw error;
    const isAtEnd = error instanceof RecoveryRefused && error.facts.file === `${logDir}/${newestLog}`;
    const failure = isAtEnd
      ? `${error.facts.file} is being written, or else needs doctor --data-dir`
      : (error as Error).message;
    return { bytes: meter?.sizeBytes ?? 0, failure, isUnknown: !isAtEnd && !(error instanceof TooLarge) };
  }
}

/** The memory with which `treeBytesMax` is at least this by default, rounded up. */
function memoryFor(limit: number, kind: Kind): number {
  const step = 128 * mebibyte;
  let container = step * Math.ceil((2 * limit) / step);
  while (treeCapacity(kind, { container, heap: Infinity }) < limit) container += step;
  return container;
}

/** Compares a size with `treeBytesMax`, or if that is not set, with its default for the memory of this process. */
export function reviewTreeSize(bytes: number, kind: Kind, treeBytesMax?: number): Verdict {
  const limit = treeBytesMax ?? treeCapacity(kind);
  const memory = `the ${byteText(availableMemory().container)} of memory here`;
  const basis =
    treeBytesMax === undefined
      ? `assuming ${memory}, its default limit is ${byteText(limit)}`
      : `treeBytesMax sets ${limit === 0 ? 'no limit' : `a limit of ${byteText(limit)}`}, regardless of ${memory}`;
  const text = `the tree takes ${byteText(bytes)}; ${basis}`;
  if (limit === 0 || bytes < treeWarningShare * limit) return { level: 'ok', text };
  const enough = Math.ceil(bytes / treeWarningShare / mebibyte) * mebibyte;
  const unset = treeBytesMax === undefined ? '' : 'remove the setting and ';
  const advice =
    `At the limit, writes that grow the tree fail: ${unset}give the server at least ${memoryFor(enough, kind) / mebibyte} MiB of memory, ` +
    `or set treeBytesMax=${enough} in the configuration file (0 means no limit), which with less memory risks running out`;
  return { level: bytes > limit ? 'problem' : 'note', text: `${text}. ${advice}` };
}

function reviewSize(bytes: number, kind: Kind, treeBytesMax?: number): Verdict[] {
  const found = bytes === 0 ? [] : [reviewTreeSize(bytes, kind, treeBytesMax)];
  const throttling = throttlingWarning(bytes, kind);
  return throttling === undefined ? found : [...found, { level: 'note', text: throttling }];
}

const limitOf = ({ config, sources, ensemble }: LoadedConfig): [Kind, number | undefined] => [
  ensemble === undefined ? 'standalone' : 'member',
  sources.treeBytesMax === 'default' ? undefined : config.treeBytesMax,
];

/** Compares the size of a configuration's tree with its limit. */
export const reviewMeasured = (loaded: LoadedConfig, bytes: number): Verdict[] => reviewSize(bytes, ...limitOf(loaded));

function reviewFiles(dirs: Pick<Diagnosis, 'snapDir' | 'logDir'>, kind: Kind): Verdict[] {
  const first = measure(dirs);
  // A new snapshot or a purge may have come in between.
  const { bytes, failure } = first.isUnknown === true ? measure(dirs) : first;
  const found = reviewSize(bytes, kind);
  if (failure !== undefined) found.push({ level: 'note', text: `the tree was not measured to its end: ${failure}` });
  return found;
}

/** Reports the size of the tree, and the limit that a server would have with the memory of this process. */
export function treeFindings(diagnosis: Diagnosis): Finding[] {
  if (!diagnosis.starts) return [];
  const { snapDir: file } = diagnosis;
  const kind = new NodeFiles().list(file).includes('currentEpoch') ? 'member' : 'standalone';
  // Without the configuration, the limit is only a default.
  return reviewFiles(diagnosis, kind).map(({ level, text }) => ({ level: level === 'ok' ? 'ok' : 'note', file, text }));
}
