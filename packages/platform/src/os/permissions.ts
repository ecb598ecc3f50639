// The modes of new files and directories that hold data. Other users get no access. The group gets the access that the
// operator has given it on the directory, within the umask. Windows ignores these modes, and inherits ACLs instead.

import { chmodSync, mkdirSync, statSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { errorCode, isWindows } from './system.ts';

const setgid = 0o2000;

/** The usual 0755 shows no intent: the group may be one of all users. */
const favorsGroup = ({ mode }: Stats): boolean => (mode & setgid) !== 0 || ((mode >> 3) & ~mode & 0o7) !== 0;

function groupAccess(dirs: readonly Stats[]): number {
  const [{ mode, gid }] = dirs;
  // Without setgid, a new file gets the group of the process, which the operator may not have chosen.
  const isSameGroup = (mode & setgid) !== 0 || gid === process.getegid?.();
  return isSameGroup && dirs.some(favorsGroup) ? mode & 0o070 : 0;
}

/** An operator sets up dataDir, and ZooKeeper creates version-2 in it with the usual mode. */
function directoriesOf(path: string): string[] {
  const dir = dirname(path);
  return basename(dir) === 'version-2' ? [dir, dirname(dir)] : [dir];
}

const inheritedSync = (path: string): number => groupAccess(directoriesOf(path).map((dir) => statSync(dir)));

export const newFileModeSync = (file: string): number => (0o600 | inheritedSync(file)) & 0o660;

export async function newFileMode(file: string): Promise<number> {
  const dirs: Stats[] = [];
  for (const dir of directoriesOf(file)) dirs.push(await stat(dir));
  return (0o600 | groupAccess(dirs)) & 0o660;
}

/** The group that the operator lets read the data files in all of these `version-2` directories, if the umask agrees. */
export async function readingGroupOf(versionDirs: readonly string[]): Promise<number | undefined> {
  const groupOf = async (dir: string): Promise<number | undefined> => {
    const [own, above] = await Promise.all([stat(dir), stat(dirname(dir))]);
    const access = groupAccess([own, above]) | (own.gid === above.gid ? groupAccess([above]) & own.mode : 0);
    return (access & 0o050) === 0o050 ? own.gid : undefined;
  };
  const groups = new Set(await Promise.all(versionDirs.map((dir) => groupOf(dir).catch(() => undefined))));
  return groups.size === 1 && !isWindows() ? [...groups][0] : undefined;
}

/** A umask such as 027 admits the group too. Node cannot read the umask safely, but the empty directory shows it. */
export function makePrivateDirectory(dir: string): void {
  const inherited = inheritedSync(dir);
  mkdirSync(dir, inherited === 0 ? 0o775 : 0o700 | inherited);
  if (inherited === 0) restrict(dir, (mode) => ((mode & 0o044) === 0o040 ? 0o7770 : 0o7700));
}

/** Gives an existing file the mode of a new one, if every user can read it. */
export const protectSecret = (file: string): void =>
  restrict(file, (mode) => ((mode & 0o004) === 0 ? mode : newFileModeSync(file)));

function restrict(path: string, allowed: (mode: number) => number): void {
  try {
    const mode = statSync(path).mode & 0o7777;
    const restricted = mode & allowed(mode);
    if (restricted !== mode) chmodSync(path, restricted);
  } catch (error) {
    // The file may have another owner, and some volumes have fixed modes.
    if (!['ENOENT', 'EPERM', 'EACCES', 'ENOTSUP', 'ENOSYS', 'EROFS'].includes(errorCode(error) ?? '')) throw error;
  }
}
