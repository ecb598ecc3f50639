// Opens the history that a command reads: from a server, a backup or a data directory.

import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { keptDirs, logFilesIn, snapshotsIn } from '@corral/core/storage';
import { HistoryError, directoryArchive, observed } from '@corral/history';
import type { Archive } from '@corral/history';
import { hardMemoryLimit } from '@corral/platform';
import { pathProblem } from '@corral/protocol';
import { labelsInDirectory } from '@corral/storage';
import type { ClientLabels } from '@corral/storage';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import { linesOf } from '../../admin-client/failures.ts';
import { commandText, connectionFlags } from '../../connection/advice.ts';
import { serversOf } from '../../connection/servers.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import type { Context } from '../../lib/context.ts';
import { CodedError, UsageError } from '../../lib/exit-codes.ts';
import { progress } from '../../lib/progress.ts';
import { absolutePath, below } from '../../nodes/subtree.ts';
import { warn } from '../../lib/user-input.ts';

export interface SourceFlags {
  readonly admin?: string;
  readonly dataDir?: string;
  readonly dataLogDir?: string;
  readonly backup?: string;
  readonly history?: string;
}

export interface Invocation<Flags = SourceFlags> {
  readonly flags: Flags;
  readonly globals: GlobalOptions;
  readonly context: Context;
  /** Given by a command of several steps, so that only the first waits for a silent member. */
  readonly ports?: AdminPorts;
}

export interface History {
  readonly archive: Archive;
  readonly labels: ClientLabels;
  /** Erases the progress line. Call it before printing. */
  readonly hideProgress: () => void;
}

const memoryMax = hardMemoryLimit() / 2;

export async function withHistory<T>(invocation: Invocation, work: (history: History) => Promise<T>): Promise<T> {
  const { archive, labels } = await openHistory(invocation);
  const shown = progress(invocation.context, 'MiB of snapshots and logs replayed');
  let mib = 0;
  const onRead = (bytes: number): void => {
    mib += bytes / 2 ** 20;
    if (mib >= 1) shown.count(Math.floor(mib));
  };
  try {
    return await work({ archive: observed(archive, onRead), labels, hideProgress: shown.end });
  } catch (error) {
    if (!(error instanceof HistoryError) || error.kind === 'gap' || error.kind === 'tooLarge') throw error;
    throw new CodedError(error.kind === 'notFound' ? 'NoNode' : 'BadVersion', error.message, { cause: error });
  } finally {
    shown.end();
  }
}

export async function openHistory({
  flags,
  globals,
  context,
  ports = new AdminPorts(globals),
}: Invocation): Promise<Omit<History, 'hideProgress'>> {
  const { admin, dataDir, dataLogDir, backup, history } = flags;
  if (dataLogDir !== undefined && dataDir === undefined) throw new UsageError('--data-log-dir needs --data-dir');
  if (history !== undefined && backup === undefined) throw new UsageError('--history needs --backup');
  if (backup !== undefined) return (await import('./from-backup.ts')).openBackup(backup, history, context, memoryMax);
  if (dataDir === undefined) {
    const { openMembers } = await import('./from-server.ts');
    const { archive, labels, failed } = await ports.withAnyMember(async () =>
      openMembers(ports, await ports.find(admin), memoryMax),
    );
    for (const why of linesOf(ports.unmentioned(failed))) warn(context, `reading the history without ${why}`);
    return { archive, labels };
  }
  const [snapDir, logDir] = [await filesDirOf(dataDir), await filesDirOf(dataLogDir ?? dataDir)];
  if (snapshotsIn(await readdir(snapDir)).length === 0)
    throw new UsageError(`${snapDir} has no snapshot to replay a log on; --data-dir must be the server's dataDir`);
  const kept = await readdir(keptDirs({ snapDir, logDir }).logDir).catch(() => []);
  if (logFilesIn([...kept, ...(await readdir(logDir))]).length === 0)
    throw new UsageError(`${logDir} has no transaction log; name the server's dataLogDir with --data-log-dir`);
  return { archive: await directoryArchive({ snapDir, logDir }, memoryMax), labels: labelsInDirectory(snapDir) };
}

/** Returns the directory with the data files. `dir` may be a dataDir, or its version-2 subdirectory. */
const filesDirOf = async (dir: string): Promise<string> =>
  (await readdir(dir)).includes('version-2') ? join(dir, 'version-2') : dir;

/** Converts between the user's paths, which are below the chroot of --server, and those in the log. */
export class Chroot {
  readonly path: string;

  constructor({ target }: GlobalOptions) {
    this.path = serversOf(target).chroot || '/';
  }

  full(path: string): string {
    const problem = pathProblem(path);
    if (problem !== undefined) throw new UsageError(`invalid path "${path}": ${problem}`);
    return absolutePath(this.path, below('/', path));
  }

  /** The ancestors of the chroot are shown as `/`. */
  shown(full: string): string {
    return below(this.path, full) || '/';
  }
}

/** A command to suggest, for the same servers and the same history. It contains no password. */
export function suggested({ flags, globals: { target } }: Invocation, ...words: readonly string[]): string {
  const options = Object.entries({
    '--admin': flags.admin,
    '--data-dir': flags.dataDir,
    '--data-log-dir': flags.dataLogDir,
    '--backup': flags.backup,
    '--history': flags.history,
  }).flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
  return commandText(['corral', ...words, ...connectionFlags(target), ...options]);
}
