// A command that must not outlive this process: while a lock is held for it, for instance. A small shell beside it, the guard,
// ends it when this process is gone without having said so: killed with 9, or by a lack of memory. The command begins only when
// the guard knows of it, behind a gate: a shell that waits for a line, and becomes the command then.

import { spawn } from 'node:child_process';
import type { ChildProcess, SpawnOptions } from 'node:child_process';
import type { Writable } from 'node:stream';

/** How long a command that was told to end may take. */
export const graceMs = 5000;

/** A read that fails means that the pipe broke. The guard has a session of its own, where no key at the terminal reaches it. */
const guardScript = `read -r child || exit; echo heard; read -r ended && exit; kill -s TERM -- "$child" && sleep ${graceMs / 1000} && kill -s KILL -- "$child"`;
const gateScript = 'read -r go <&3 && exec 3<&- "$@"';
const gate = 3;

export interface GuardedChild {
  readonly child: ChildProcess;
  /** To be called when the command has ended. */
  readonly dismiss: () => void;
}

/** `isGroup`: the command leads a process group, and all of it is ended. A machine without a shell does without a guard. */
export function spawnGuarded(
  words: readonly string[],
  { stdio, env, isGroup }: { stdio: readonly ('pipe' | 'inherit')[]; env: NodeJS.ProcessEnv; isGroup: boolean },
): GuardedChild {
  const guard = spawn('sh', ['-c', guardScript], { stdio: ['pipe', 'pipe', 'ignore'], detached: true, cwd: '/' });
  guard.on('error', () => undefined);
  const options: SpawnOptions = { env, detached: isGroup };
  if (guard.pid === undefined)
    return { child: spawn(words[0], words.slice(1), { ...options, stdio: [...stdio] }), dismiss: () => undefined };
  const behindGate = ['-c', gateScript, 'sh', ...unnameable(env), ...words];
  const child = spawn('sh', behindGate, { ...options, stdio: [...stdio, 'pipe'] });
  guard.stdin.on('error', () => undefined);
  const dismiss = (): void => void guard.stdin.end('ended\n');
  if (child.pid === undefined) return { child, dismiss };
  const line = child.stdio[gate] as Writable;
  line.on('error', () => undefined);
  const open = (): void => void (line.writableEnded || line.end('go\n'));
  guard.stdin.write(`${isGroup ? -child.pid : child.pid}\n`);
  // Should somebody end the guard, the command runs without one.
  guard.stdout.once('data', open).once('close', open);
  return { child, dismiss };
}

/** Shells drop variables whose names are none to them: `env` brings them back. */
function unnameable(env: NodeJS.ProcessEnv): string[] {
  const lost = Object.entries(env).filter(([name, value]) => value !== undefined && !/^[A-Za-z_]\w*$/.test(name));
  return lost.length === 0 ? [] : ['env', ...lost.map(([name, value]) => `${name}=${value!}`)];
}
