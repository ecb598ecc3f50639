// One server of `corral dev --nodes 3 --persist`. It is a child process, so a kill tests recovery from disk.

import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { join } from 'node:path';
import { askServer } from '@corral/admin-client';
import { apartFromTerminal, requestStop } from '@corral/platform';
import type { Context } from '../../lib/context.ts';
import { ownCommand } from '../../lib/own-command.ts';
import type { Member } from './member.ts';

const queryMs = 2000;
const stopMs = 20_000;

export interface MemberLayout {
  readonly id: number;
  readonly dir: string;
  readonly ports: Readonly<Record<'client' | 'quorum' | 'election' | 'admin', number>>;
}

export class ProcessMember implements Member {
  readonly #layout: MemberLayout;
  readonly #context: Context;
  #child: ChildProcess | undefined;
  #serving: string | undefined;
  #isStopping = false;

  constructor(layout: MemberLayout, context: Context) {
    this.#layout = layout;
    this.#context = context;
  }

  /** The server's role as of the last `poll`, or `stopped`. */
  get role(): string {
    return this.#child === undefined ? 'stopped' : (this.#serving ?? 'looking');
  }

  async poll(): Promise<void> {
    const facts = this.#child && (await askServer({ host: '127.0.0.1', port: this.#layout.ports.client }, queryMs));
    this.#serving =
      facts?.kind === 'serving'
        ? `${facts.mode.replace('leader', 'LEADER')} epoch ${facts.zxid >> 32n} 0x${facts.zxid.toString(16)}`
        : undefined;
  }

  async restart(): Promise<string> {
    const { id, dir, ports } = this.#layout;
    if (this.#child !== undefined) throw new Error(`server ${id} is running; to kill it, type k ${id} and press Enter`);
    const [program, ...args] = [...ownCommand(), 'server', join(dir, 'zoo.cfg')];
    const env = { ...this.#context.env, LOG_FORMAT: 'json' };
    const child = spawn(program, args, { cwd: dir, env, ...apartFromTerminal(), stdio: ['ignore', 'pipe', 'pipe'] });
    this.#child = child;
    this.#isStopping = false;
    const log = createWriteStream(join(dir, 'server.log'), { flags: 'a' });
    const tail = { stdout: '', stderr: '' };
    for (const stream of ['stdout', 'stderr'] as const) {
      child[stream].pipe(log, { end: false });
      child[stream].on('data', (chunk: Buffer) => (tail[stream] = (tail[stream] + chunk.toString()).slice(-4000)));
    }
    const killChild = (): void => void child.kill('SIGKILL');
    process.once('exit', killChild);
    child.on('close', (code, signal) => {
      process.off('exit', killChild);
      log.end();
      this.#child = this.#serving = undefined;
      if (this.#isStopping) return;
      const why = tail.stderr || (tail.stdout.match(/^.*"level":"(error|fatal)".*\n/gm)?.at(-1) ?? '');
      this.#context.stderr.write(`server ${id} has stopped: ${signal ?? `exit code ${code}`}\n${why}`);
    });
    await once(child, 'spawn');
    return `http://127.0.0.1:${ports.admin}/ui/`;
  }

  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    const child = this.#child;
    if (child?.pid === undefined) return;
    this.#isStopping = true;
    const timer = setTimeout(() => child.kill('SIGKILL'), stopMs);
    await Promise.all([once(child, 'close'), requestStop(child.pid, signal)]);
    clearTimeout(timer);
  }

  cutOff(isCutOff: boolean): void {
    if (isCutOff) throw new Error('only an ensemble without --persist can be partitioned');
  }
}
