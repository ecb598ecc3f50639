// The names of the admin sockets, which a server keeps in its data directory. Their modes admit those who can read the
// data files, so connecting is the proof of that, and there is no secret to leak.

/** `owner` is the server's user, or root. `group` is the group that may read the data files. */
export type FileAccess = 'owner' | 'group';

export const adminSocketNames: Readonly<Record<FileAccess, string>> = {
  owner: 'corral-admin.sock',
  group: 'corral-backup.sock',
};
