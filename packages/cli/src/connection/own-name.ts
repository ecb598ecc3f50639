// The name under which this command appears in the history and in session lists.

import { hostname, userInfo } from 'node:os';
import { labelField } from '@corral/protocol';

/** CORRAL_CLIENT_NAME, or else `user@host`. */
export const ownName = (env: NodeJS.ProcessEnv): string =>
  labelField(env['CORRAL_CLIENT_NAME'] || `${env['SUDO_USER'] || userName()}@${hostname()}`);

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return `uid-${process.getuid?.()}`; // in a container, the user id may have no entry in /etc/passwd
  }
}
