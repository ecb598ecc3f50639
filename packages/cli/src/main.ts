// The corral command. `corral server` goes straight to the server: a restarting server should not wait for code that
// prints tables. Everything else goes through run.ts. Only this file reads the environment and sets the exit code.

import { basename } from 'node:path';
import type { Context } from './lib/context.ts';
import { exitCodes } from './lib/exit-codes.ts';
import { withNameLookups } from './connection/name-lookups.ts';
import { ownCommand } from './lib/own-command.ts';

const scriptOf = (path = ''): string | undefined => /^(zkCli|zkServer)(?:\.(?:sh|js))?$/.exec(basename(path))?.[1];

// Called as zkCli it is zkCli, called as zkServer it is that. In a container the name comes behind the entry point.
const nameAt = scriptOf(process.argv[1]) === undefined && scriptOf(process.argv[2]) !== undefined ? 2 : 1;
const calledAs = scriptOf(process.argv[nameAt]);
const argv = [...(calledAs === 'zkCli' ? ['cli'] : []), ...process.argv.slice(nameAt + 1)];
const isServer = argv[0] === 'server' || calledAs === 'zkServer';

function processContext(): Context {
  let interruption: AbortController | null = null;
  return {
    env: process.env,
    stdout: process.stdout,
    written: () =>
      new Promise((resolve, reject) => {
        process.stdout.write('', (error) => (error ? reject(error) : resolve()));
      }),
    stderr: process.stderr,
    stdin: process.stdin,
    terminal:
      process.stdin.isTTY && process.stdout.isTTY ? { input: process.stdin, output: process.stdout } : undefined,
    readFile: async (path) => (await import('node:fs/promises')).readFile(path),
    interrupted() {
      if (interruption === null) {
        const controller = new AbortController();
        interruption = controller;
        const abort = (signal: string): void => controller.abort(new DOMException(signal, 'AbortError'));
        for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const) process.once(signal, abort);
        // A command of the user's may mean something else by these. While one runs it gets them alone, see child.ts.
        for (const signal of ['SIGUSR1', 'SIGUSR2'] as const)
          process.on(signal, () => {
            if (process.listenerCount(signal) === 1) abort(signal);
          });
      }
      return interruption.signal;
    },
  };
}

async function serve(): Promise<number> {
  const { server, zkServer } = await import('./commands/server/server.ts');
  const service = { command: ownCommand(), cwd: process.cwd(), context: processContext() };
  return calledAs === 'zkServer' ? zkServer({ ...service, argv }) : server({ ...service, argv: argv.slice(1) });
}

async function main(): Promise<number> {
  if (isServer) return serve();
  // A reader that has seen enough (`corral ls -R / | head`) is not an error.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(exitCodes.ok);
    process.stderr.write(`corral: what it found cannot be written: ${error.message}\n`);
    process.exit(exitCodes.failed);
  });
  // A program that ignores notices still has its command under a lock.
  process.stderr.on('error', () => undefined);
  return (await import('./run.ts')).run(argv, processContext());
}

// Process 1 of a container gets no signal that it has no handler for. It could not be stopped while it loads or waits.
if (process.pid === 1)
  for (const [signal, code] of Object.entries({ SIGINT: 130, SIGTERM: 143 }))
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(code);
    });

// The single executable is CommonJS, which has no await at the top level. A command that never settles has failed.
process.exitCode = exitCodes.failed;
void withNameLookups(isServer ? 'server' : 'command', main).then((code) => {
  // A server that was told twice to stop may have work left that nobody waits for.
  if (isServer) process.exit(code);
  process.exitCode = code;
});
