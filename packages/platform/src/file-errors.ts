// Explains a failed operation on a file or directory in one sentence, with advice.

/** Docker creates a missing host directory as root, and only the host can change that. */
function ownerAdvice(): string {
  const uid = process.getuid?.() ?? 0;
  return uid === 0
    ? ''
    : ` (user ${uid}; for a directory that a container mounts, run chown -R ${uid} on it on the host)`;
}

/** Explains a file system error to the operator; undefined for an unexpected error code. */
export function explainFileError({
  code,
  path,
  dest,
  syscall,
  message,
}: NodeJS.ErrnoException & { readonly dest?: string }): string | undefined {
  const name = dest ?? path ?? 'the current directory';
  switch (code) {
    case 'EACCES':
    case 'EPERM':
      return `no permission: ${message}; give the user of this process access to ${name}${ownerAdvice()}`;
    case 'EROFS':
      return `${name} is on a file system that is mounted read-only; choose another dataDir or dataLogDir`;
    case 'ENOSPC':
    case 'EDQUOT':
      return `no space is left for ${name}; free up disk space and start again`;
    case 'ENOTDIR':
    case 'EEXIST':
      return `${name}: a part of this path is a file where a directory is needed, or a dangling symlink; choose another dataDir or dataLogDir, or move the file away`;
    case 'ELOOP':
    case 'ENAMETOOLONG':
      return `${name} is not a usable path (${code}); choose another one`;
    case 'EISDIR':
      return `${name} is a directory where a file is needed; move it away or name another file`;
    case 'ENOENT':
      return `${name} does not exist${syscall === 'mkdir' ? ' and cannot be created there' : ''}; create it, or choose another dataDir or dataLogDir`;
    case 'EIO':
      return `${name} cannot be read: I/O error (EIO); check the disk first`;
    default:
      return undefined;
  }
}
