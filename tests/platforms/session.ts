// A user's terminal in a checkout, on any platform: sh or cmd.exe, with the checkout's commands on PATH.

import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { delimiter, resolve } from 'node:path';
import { ended, start } from '../harness/process.ts';
import { eventually, until } from '../harness/wait.ts';

export const isWindows = process.platform === 'win32';
process.env.PATH = [resolve('node_modules/.bin'), process.env.PATH].join(delimiter);

/** On a busy machine, Node takes minutes to start under Wine. */
export const patience = { timeoutMs: 1_800_000, intervalMs: 500 };

export class Job {
  readonly child: ChildProcessWithoutNullStreams;
  stdout = '';
  /** Both streams. */
  output = '';
  readonly #line: string;
  readonly #code: Promise<number | null>;

  constructor(line: string, cwd = '.') {
    this.#line = line;
    this.child = start(line, [], { shell: true, cwd });
    this.child.stdout.setEncoding('utf8').on('data', (text: string) => (this.stdout += text));
    for (const stream of [this.child.stdout, this.child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (this.output += text));
    this.#code = ended(this.child).then(([code]) => code);
  }

  prints(pattern: RegExp): Promise<RegExpExecArray> {
    const found = () => {
      if (this.child.exitCode !== null)
        throw new Error(`${this.#line} exited with ${this.child.exitCode}:\n${this.output}`);
      return pattern.exec(this.output);
    };
    return until(found, { what: `${this.#line} to print ${pattern}`, ...patience });
  }

  async exits(expected = 0): Promise<this> {
    this.child.stdin.end();
    const code = await this.#code;
    if (code !== expected) throw new Error(`${this.#line} exited with ${code}:\n${this.output}`);
    return this;
  }
}

export const type = async (line: string, cwd?: string): Promise<string> => (await new Job(line, cwd).exits()).stdout;
/** Repeats a command until it succeeds. */
export const retype = (line: string): Promise<string> => eventually(() => type(line), patience);
export const fails = async (line: string, code = 1): Promise<string> => (await new Job(line).exits(code)).output;
