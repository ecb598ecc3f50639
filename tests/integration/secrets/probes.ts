// One attempt to find a secret: a four-letter word, an HTTP request or a command line. main.ts runs them as another user.

import { readFileSync, readdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { request } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { run } from '@corral/cli';

/** A stream ends once it has shown the text so many times. */
export type Until = readonly [text: string, times: number];

export type Probe = { readonly until?: Until | undefined } & (
  | { readonly kind: 'word'; readonly port: number; readonly from: string; readonly word: string }
  | {
      readonly kind: 'http';
      readonly url: string;
      readonly from: string;
      readonly method: string;
      readonly headers: Readonly<Record<string, string>>;
      readonly body?: string | undefined;
    }
  /** The files that the command leaves in `dir` count as its output. */
  | {
      readonly kind: 'command';
      readonly args: readonly string[];
      readonly dir: string;
      readonly env: Readonly<Record<string, string>>;
      readonly stdin: string;
    }
  /** Starts `corral console`, which runs until `stopConsoles`. The output is its address. */
  | { readonly kind: 'console'; readonly args: readonly string[]; readonly dir: string }
);

export interface Outcome {
  /** The HTTP status or the exit code. */
  readonly status: number;
  /** Bytes, as Latin-1. */
  readonly output: string;
}

const hasEnough = (output: string, until: Until | undefined): boolean =>
  until !== undefined && output.split(until[0]).length > until[1];

const consoles: { readonly interrupt: AbortController; readonly ended: Promise<unknown> }[] = [];

export async function stopConsoles(): Promise<void> {
  for (const { interrupt, ended } of consoles.splice(0)) {
    interrupt.abort(new Error('SIGINT'));
    await ended;
  }
}

async function read(stream: AsyncIterable<Buffer>, until?: Until): Promise<string> {
  let output = '';
  for await (const chunk of stream) if (hasEnough((output += chunk.toString('latin1')), until)) break;
  return output;
}

function command(probe: Extract<Probe, { dir: string }>, interrupt: AbortController, onOutput: (all: string) => void) {
  let output = '';
  const write = (bytes: string | Uint8Array): void => onOutput((output += Buffer.from(bytes).toString('latin1')));
  const ended = run(probe.args, {
    env: {
      HOME: probe.dir,
      CORRAL_CONFIG: join(probe.dir, 'contexts.json'),
      EDITOR: 'true',
      PATH: '/usr/bin:/bin',
      ...('env' in probe && probe.env),
    },
    stdout: { write },
    stderr: { write },
    written: () => Promise.resolve(),
    stdin: Readable.from(['stdin' in probe ? probe.stdin : '']),
    readFile,
    interrupted: () => interrupt.signal,
  });
  return ended.then((status) => ({ status, output }));
}

function filesIn(dir: string): Map<string, string> {
  const files = readdirSync(dir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return new Map(files.map((one) => join(one.parentPath, one.name)).map((at) => [at, readFileSync(at, 'latin1')]));
}

export async function perform(probe: Probe): Promise<Outcome> {
  const interrupt = new AbortController();
  switch (probe.kind) {
    case 'word': {
      const socket = connect({ host: '127.0.0.1', port: probe.port, localAddress: probe.from });
      socket.write(probe.word);
      return { status: 0, output: await read(socket) };
    }
    case 'http': {
      const { url, method, headers, from: localAddress, body, until } = probe;
      return new Promise((resolve, reject) => {
        const sent = request(url, { method, headers, localAddress, agent: false }, (response) =>
          resolve(read(response, until).then((output) => ({ status: response.statusCode!, output }))),
        );
        sent.on('error', reject).end(body);
      });
    }
    case 'command': {
      const before = filesIn(probe.dir);
      const { status, output } = await command(probe, interrupt, (all) => {
        if (hasEnough(all, probe.until)) interrupt.abort(new Error('SIGINT'));
      });
      const written = [...filesIn(probe.dir)].filter(([name, content]) => before.get(name) !== content);
      return { status, output: [output, ...written.flat()].join('\n') };
    }
    case 'console':
      return new Promise((resolve, reject) => {
        const ended = command(probe, interrupt, (all) => {
          const url = /^http:\S+(?=\n)/m.exec(all)?.[0];
          if (url !== undefined) resolve({ status: 0, output: url });
        });
        consoles.push({ interrupt, ended: ended.then(({ output }) => reject(new Error(output)), reject) });
      });
  }
}
