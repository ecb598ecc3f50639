// Stops processes. On Windows, any signal sent to another process kills it at once, so a server there accepts SIGTERM
// through a named pipe. By default, only its owner and administrators can write to a pipe.

import { spawnSync } from 'node:child_process';
import type { ChildProcess, SpawnOptions } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { dirname } from 'node:path';
import { isListening, pipeAddress } from './sockets.ts';
import { hasCode, isWindows } from './system.ts';

const stopPipe = (pid: number): string => pipeAddress(`corral-stop.${pid}`);

/** Spawn options that keep Ctrl-C from a child without inherited streams, so that its parent can forward it once. */
export const apartFromTerminal = (): Pick<SpawnOptions, 'detached' | 'windowsHide'> =>
  isWindows() ? { windowsHide: true } : { detached: true };

/** Lets `requestStop` reach the SIGTERM handlers of this process. */
export function acceptStopRequests(): void {
  if (!isWindows()) return;
  const server = createServer((connection) => {
    connection.on('error', () => undefined);
    connection.once('data', () => {
      if (!process.emit('SIGTERM', 'SIGTERM')) process.kill(process.pid);
    });
  });
  server.on('error', () => undefined); // Ctrl-C still works
  server.listen(stopPipe(process.pid)).unref();
}

/** On Windows: true if the process has called `acceptStopRequests`. */
export const acceptsStopRequests = (pid: number): Promise<boolean> => isListening(stopPipe(pid));

/** Asks a server to shut down. Rejects with EPERM if it belongs to another user, but not if it has exited. */
export async function requestStop(pid: number, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
  if (isWindows() && signal !== 'SIGKILL' && (await sendStop(pid))) return;
  try {
    process.kill(pid, signal);
  } catch (error) {
    if (!hasCode(error, 'ESRCH')) throw error;
  }
}

async function sendStop(pid: number): Promise<boolean> {
  const connection = connect(stopPipe(pid)).on('error', () => undefined);
  return once(connection.end('stop\n').resume(), 'finish').then(
    () => true,
    () => false,
  );
}

/** On Windows, which has no process groups: kills a child and its descendants. False if it has exited. */
export function killTree(child: ChildProcess): boolean {
  if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return false;
  // Windows searches the current directory for a program first, so leave the user's.
  const options = { cwd: dirname(process.execPath), stdio: 'ignore', windowsHide: true } as const;
  return spawnSync('taskkill', ['/f', '/t', '/pid', String(child.pid)], options).status === 0 || child.kill('SIGKILL');
}
