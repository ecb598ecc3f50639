// Checks that a member with reconfigEnabled can rewrite its configuration. One that cannot halts at a change of members.

import { accessSync, constants, statSync } from 'node:fs';
import { dirname } from 'node:path';
import type { LoadedConfig } from '@corral/config';
import { errorCode } from '@corral/platform';
import { isMountPoint } from '@corral/storage';

export function unwritableConfigNotes({ config, ensemble, configFile }: LoadedConfig): string[] {
  if (!config.reconfigEnabled || ensemble === undefined || configFile === undefined) return [];
  const dir = dirname(configFile);
  const problem = isMountPoint(configFile)
    ? `the server cannot replace ${configFile}, which is a mount point`
    : (mountProblem(dir) ?? modeProblem(dir, config.dataDir));
  if (problem === undefined) return [];
  return [
    `reconfigEnabled=true: ${problem}, so a change of members would halt the server; see docs/guide/operate/reconfiguration.md`,
  ];
}

function mountProblem(dir: string): string | undefined {
  try {
    accessSync(dir, constants.W_OK);
  } catch (error) {
    // Any other error concerns the user of this check, who may not be the server's.
    if (errorCode(error) === 'EROFS') return `the server cannot write to ${dir}, which is mounted read-only`;
  }
  return undefined;
}

/** Takes the owner of `dataDir` for the server's user, because the check may run as root. So it only warns. */
function modeProblem(dir: string, dataDir: string): string | undefined {
  const [server, found] = [dataDir, dir].map(statsOf);
  if (server === undefined || found === undefined || server.uid === 0) return undefined;
  const writeBit = found.uid === server.uid ? 0o200 : found.gid === server.gid ? 0o020 : 0o002;
  return (found.mode & writeBit) === 0 ? `user ${server.uid}, who owns dataDir, cannot write to ${dir}` : undefined;
}

function statsOf(path: string): { uid: number; gid: number; mode: number } | undefined {
  try {
    return statSync(path);
  } catch {
    return undefined; // it does not exist yet, or belongs to another user
  }
}
