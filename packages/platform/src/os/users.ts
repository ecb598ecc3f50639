// Lets root see the files as another user does. The kernel decides, so ACLs and network file systems count too.

import { spawnSync } from 'node:child_process';
import { accessSync, constants } from 'node:fs';

export interface User {
  readonly uid: number;
  readonly gid: number;
  /** By default, those of the user's account. */
  readonly groups?: readonly number[] | undefined;
}

type Posix = Required<NodeJS.Process> & { initgroups(user: number, extraGroup: number): void };

/** Runs `work` with the permissions of `user`. Needs root. The change affects all threads, so nothing else may run. */
export async function asUser<T>(user: User | undefined, work: () => Promise<T>): Promise<T> {
  if (user === undefined) return work();
  const posix = process as Posix;
  const [gid, groups] = [posix.getegid(), posix.getgroups()];
  posix.setegid(user.gid);
  try {
    joinGroups(posix, user);
    posix.seteuid(user.uid);
    return await work();
  } finally {
    posix.seteuid(0);
    posix.setgroups(groups);
    posix.setegid(gid);
  }
}

/** False for all but root, and for a root that lacks the capability, as in some containers. */
export const canActAs = async (user: User): Promise<boolean> =>
  process.geteuid?.() === 0 && (await asUser(user, () => Promise.resolve(true)).catch(() => false));

function joinGroups(posix: Posix, { uid, gid, groups }: User): void {
  posix.setgroups([gid, ...(groups ?? [])]);
  try {
    if (groups === undefined) posix.initgroups(uid, gid);
  } catch {
    // The user has no account, and so no other groups.
  }
}

/** Throws the error that a write would meet, without trying one. */
export function checkWritable(path: string): void {
  accessSync(path, constants.W_OK);
  // That call asks for the real user. Node has none that asks for the effective user, but `test` does.
  if (process.geteuid?.() === process.getuid?.() || spawnSync('test', ['-w', path]).status !== 1) return;
  throw Object.assign(new Error(`EACCES: permission denied, access '${path}'`), { code: 'EACCES', path });
}
