// Spawns a command that must not outlive corral, such as one that runs under a lock. A watchdog shell (the guard) kills
// the command if corral dies, as by SIGKILL or out of memory. A wrapper shell (the gate) delays the exec until the
// guard has the pid.

import { spawn } from 'node:child_process';
import type { ChildProcess, SpawnOptions } from 'node:child_process';
import type { Writable } from 'node:stream';

/** Time between SIGTERM and SIGKILL. */
export const graceMs = 5000;

/** A watchdog that kills the child if corral dies (`read` fails). It has its own session, so Ctrl-C misses it. */
const guardScript = `read -r child || exit; echo ready; read -r ended && exit; kill -s TERM -- "$child" && sleep ${graceMs / 1000} && kill -s KILL -- "$child"`;
const gateScript = 'read -r go <&3 && exec 3<&- "$@"';
const gate = 3;

export interface GuardedChild {
  readonly child: ChildProcess;
  /** Stops the watchdog shell that kills the command if corral dies. Call it after the command has exited. */
  readonly dismiss: () => void;
}

/**
 * Spawns a command and a watchdog shell that kills it if corral dies; without `sh` there is no watchdog. With
 * `isGroup`, the command leads a process group, which is killed as a whole.
 */
export function spawnGuarded(
  words: readonly string[],
  { stdio, env, isGroup }: { stdio: readonly ('pipe' | 'inherit')[]; env: NodeJS.ProcessEnv; isGroup: boolean },
): GuardedChild {
  const guard = spawn('sh', ['-c', guardScript], { stdio: ['pipe', 'pipe', 'ignore'], detached: true, cwd: '/' });
  guard.on('error', () => undefined);
  const options: SpawnOptions = { env, detached: isGroup };
  if (guard.pid === undefined)
    return { child: spawn(words[0], words.slice(1), { ...options, stdio: [...stdio] }), dismiss: () => undefined };
  const behindGate = ['-c', gateScript, 'sh', ...envWrapper(env), ...words];
  const child = spawn('sh', behindGate, { ...options, stdio: [...stdio, 'pipe'] });
  guard.stdin.on('error', () => undefined);
  const dismiss = (): void => void guard.stdin.end('ended\n');
  if (child.pid === undefined) return { child, dismiss };
  const line = child.stdio[gate] as Writable;
  line.on('error', () => undefined);
  const open = (): void => void (line.writableEnded || line.end('go\n'));
  guard.stdin.write(`${isGroup ? -child.pid : child.pid}\n`);
  // Start the command once the watchdog shell is ready. If the watchdog dies first, start the command anyway.
  guard.stdout.once('data', open).once('close', open);
  return { child, dismiss };
}

/** Shells drop variables whose names are not identifiers, so `env` restores them. */
function envWrapper(env: NodeJS.ProcessEnv): string[] {
  const lost = Object.entries(env).filter(([name, value]) => value !== undefined && !/^[A-Za-z_]\w*$/.test(name));
  return lost.length === 0 ? [] : ['env', ...lost.map(([name, value]) => `${name}=${value!}`)];
}
