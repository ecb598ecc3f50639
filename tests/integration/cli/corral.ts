// Runs command lines in this process, against an in-process server.

import { join } from 'node:path';
import { startServer } from '@corral/server';
import type { RunningServer } from '@corral/server';
import { afterAll, beforeAll } from 'vitest';
import type { Terminal } from '../../../packages/cli/src/lib/context.ts';
import { run } from '../../../packages/cli/src/run.ts';
import { noContainerSweep, shippedTimeouts } from '../../harness/server.ts';
import { suiteDir } from '../../harness/scoped.ts';

export interface Ran {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

export interface Surroundings {
  /** A function runs when the command first reads its input. */
  readonly stdin?: string | (() => Promise<string>);
  /** Standard input is a terminal. */
  readonly tty?: boolean;
  /** Standard output and standard error are a terminal. */
  readonly screen?: boolean;
  readonly terminal?: Terminal;
  readonly interrupted?: AbortSignal;
  readonly env?: Readonly<Record<string, string>>;
  readonly files?: Readonly<Record<string, string | Uint8Array>>;
  readonly onOut?: (text: string) => void;
  readonly onErr?: (text: string) => void;
}

export interface Corral {
  (args: readonly string[], around?: Surroundings): Promise<Ran>;
  readonly port: number;
  readonly server: RunningServer;
}

export const withAdmin = { 'admin.enableServer': true, 'admin.serverAddress': '127.0.0.1', 'admin.serverPort': 0 };

/** For a whole test file: one server, and a function that runs command lines on it. */
export function corralBesideServer(settings: Parameters<typeof startServer>[0] = {}): Corral {
  const dataDir = suiteDir();
  let server: RunningServer | undefined;
  beforeAll(async () => {
    server = await startServer({
      clientPort: 0,
      dataDir,
      ...shippedTimeouts,
      ...noContainerSweep,
      ...settings,
    });
  });
  afterAll(() => server?.stop());
  const corral = (args: readonly string[], around: Surroundings = {}): Promise<Ran> =>
    runLine(args, around, {
      CORRAL_SERVER: `127.0.0.1:${server!.port}`,
      CORRAL_CONFIG: join(dataDir, 'contexts.json'),
    });
  return Object.defineProperties(corral, {
    port: { get: () => server!.port },
    server: { get: () => server },
  }) as Corral;
}

/** Runs a command line without starting a server. */
export async function runLine(
  args: readonly string[],
  around: Surroundings,
  env: Record<string, string>,
): Promise<Ran> {
  const out: Buffer[] = [];
  let err = '';
  async function* stdin() {
    yield typeof around.stdin === 'function' ? await around.stdin() : (around.stdin ?? '');
  }
  const code = await run(args, {
    env: { ...env, ...around.env },
    stdout: {
      isTTY: around.screen ?? false,
      write(bytes) {
        out.push(Buffer.from(bytes as Uint8Array));
        around.onOut?.(Buffer.from(bytes as Uint8Array).toString());
      },
    },
    written: () => Promise.resolve(),
    stderr: {
      isTTY: around.screen ?? false,
      write(text) {
        err += text;
        around.onErr?.(text);
      },
    },
    stdin: Object.assign(stdin(), { isTTY: around.tty ?? false }),
    readFile: (path) => Promise.resolve(Buffer.from((around.files?.[path] ?? `content of ${path}`) as string)),
    terminal: around.terminal,
    interrupted: () => around.interrupted ?? new AbortController().signal,
  });
  return { code, out: Buffer.concat(out).toString(), err };
}
