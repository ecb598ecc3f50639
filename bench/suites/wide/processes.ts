// Runs the client of a measurement: a command as a whole, or the timed part of a program.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { ended, killGroup, start, stop } from '../../../tests/harness/process.ts';
import type { Command } from '../../../tests/harness/server.ts';

export interface ClientCost {
  readonly seconds: number;
  readonly peakBytes: number;
  readonly httpRequests: number;
}

/** Takes the other figures while `work` runs. */
export type Meter<R> = (work: () => Promise<ClientCost>) => Promise<R>;

export interface Limits {
  readonly dir: string;
  readonly limitSeconds: number;
  readonly mayRefuse?: boolean | undefined;
}

export const peakBytesOf = (pid: number): number =>
  1024 * Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]);

/** Starts a child that is killed at the limit. `failure` explains its early end. */
function startLimited([program, args]: Command, { limitSeconds }: Limits) {
  // No saved context may redirect a command.
  const child = start(program, args, { env: { ...process.env, CORRAL_CONFIG: '' } });
  const errors = text(child.stderr);
  const timer = setTimeout(() => killGroup(child, 'SIGKILL'), 1000 * limitSeconds);
  child.once('exit', () => clearTimeout(timer));
  const failure = async (): Promise<Error> => {
    const lines = (await errors).trim().split('\n');
    const cause = lines.find((line) => /^(\S*(Error|Exception)\b|corral:)/.test(line)) ?? lines.at(-1);
    return new Error(child.signalCode === 'SIGKILL' ? `over ${limitSeconds} s` : cause);
  };
  return { child, failure };
}

/** The exit codes for a refusal or a finding, and for a missing node. */
const refusals: readonly unknown[] = [1, 5];

/** GNU time reports what the process has used when it ends. */
export async function runCommand([program, args]: Command, limits: Limits): Promise<ClientCost> {
  const report = join(limits.dir, 'usage');
  const { child, failure } = startLimited(['time', ['-q', '-f', '%U %S %M', '-o', report, program, ...args]], limits);
  child.stdin.end();
  child.stdout.resume();
  const [code] = await ended(child);
  if (code !== 0 && !(limits.mayRefuse === true && refusals.includes(code))) throw await failure();
  const [user, system, kilobytes] = readFileSync(report, 'utf8').split(' ').map(Number);
  return { seconds: user + system, peakBytes: 1024 * kilobytes, httpRequests: 0 };
}

/** See worker.ts for the dialog. The peak of the memory includes the setup. */
export async function runProgram<R>(command: Command, limits: Limits, meter: Meter<R>): Promise<R> {
  const { child, failure } = startLimited(command, limits);
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const end = ended(child);
  const nextLine = async (): Promise<string> => {
    const line = await lines.next();
    if (line.done !== true) return line.value;
    await end;
    throw await failure();
  };
  try {
    await nextLine();
    return await meter(async () => {
      child.stdin.write('go\n');
      const [seconds, httpRequests] = (await nextLine()).split(' ').map(Number);
      return { seconds, httpRequests, peakBytes: peakBytesOf(child.pid!) };
    });
  } finally {
    await stop(child, 'SIGKILL');
  }
}
