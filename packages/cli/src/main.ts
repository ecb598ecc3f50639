// The entry point. `corral server` bypasses the command parser, so that a server restarts fast; all else goes through
// run.ts. Only this file reads the environment and sets the exit code.

import { basename } from 'node:path';
import type { Context } from './lib/context.ts';
import { exitCodes } from './lib/exit-codes.ts';
import { withNameLookups } from './connection/name-lookups.ts';

const scriptOf = (path = ''): string | undefined => /^(zkCli|zkServer)(?:\.(?:sh|m?js))?$/.exec(basename(path))?.[1];

// Acts as zkCli or zkServer when invoked under that name. In a container, the name is the entry point's first argument.
const nameAt = scriptOf(process.argv[1]) === undefined && scriptOf(process.argv[2]) !== undefined ? 2 : 1;
const calledAs = scriptOf(process.argv[nameAt]);
const argv = [...(calledAs === 'zkCli' ? ['cli'] : []), ...process.argv.slice(nameAt + 1)];
const isServer = argv[0] === 'server' || calledAs === 'zkServer';

let ignoresClosedStdout = false;

const written = (): Promise<void> =>
  new Promise((resolve, reject) => {
    process.stdout.write('', (error) => (error ? reject(error) : resolve()));
  });

function processContext(): Context {
  let interruption: AbortController | null = null;
  return {
    env: process.env,
    script: calledAs === undefined ? undefined : process.argv[nameAt],
    enter({ env, cwd, umask }) {
      for (const name of Object.keys({ ...process.env, ...env })) {
        if (env[name] === undefined) Reflect.deleteProperty(process.env, name);
        else process.env[name] = env[name];
      }
      if (cwd !== process.cwd()) process.chdir(cwd);
      if (umask !== undefined) process.umask(umask);
    },
    stdout: process.stdout,
    written,
    async beforeShortWrite() {
      const { stdout } = process;
      if (stdout.writableNeedDrain) await written();
      if (stdout.writableCorked > 0) return;
      stdout.cork();
      setImmediate(() => stdout.uncork());
    },
    ignoreClosedStdout: () => void (ignoresClosedStdout = true),
    stderr: process.stderr,
    stdin: process.stdin,
    terminal:
      process.stdin.isTTY && process.stdout.isTTY ? { input: process.stdin, output: process.stdout } : undefined,
    // oxlint-disable-next-line corral/synced-files -- it only reads
    readFile: async (path) => (await import('node:fs/promises')).readFile(path),
    interrupted() {
      if (interruption === null) {
        const controller = new AbortController();
        interruption = controller;
        const abort = (signal: string): void => controller.abort(new DOMException(signal, 'AbortError'));
        for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'] as const) process.once(signal, abort);
        // While a child command runs, these signals are only forwarded to it (see child.ts).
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
  (await import('@corral/platform')).acceptStopRequests();
  const { ownCommand } = await import('./lib/own-command.ts');
  const service = { command: ownCommand(), cwd: process.cwd(), context: processContext() };
  return calledAs === 'zkServer' ? zkServer({ ...service, argv }) : server({ ...service, argv: argv.slice(1) });
}

async function main(): Promise<number> {
  if (isServer) return serve();
  // Run as the Kerberos child process: the single executable has no separate script for it.
  if (argv[0] === '--kerberos-helper' && process.send !== undefined) {
    await import('@corral/kerberos/helper');
    return exitCodes.ok;
  }
  // A closed pipe, as in `corral ls -R / | head`, is not an error.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE' && ignoresClosedStdout) return;
    if (error.code === 'EPIPE') process.exit(exitCodes.ok);
    process.stderr.write(`corral: cannot write to standard output: ${error.message}\n`);
    process.exit(exitCodes.failed);
  });
  // A closed stderr must not kill corral while it holds a lock for a command.
  process.stderr.on('error', () => undefined);
  return (await import('./run.ts')).run(argv, processContext());
}

// PID 1 ignores signals that have no handler, so a container could not be stopped during startup.
if (process.pid === 1)
  for (const [signal, code] of Object.entries({ SIGINT: 130, SIGTERM: 143 }))
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(code);
    });

// Preset a failure exit code, in case the command's promise never settles. Top-level await is not available: the single
// executable is CommonJS.
process.exitCode = exitCodes.failed;
void withNameLookups(isServer ? 'server' : 'command', main).then((code) => {
  // After a second stop signal, pending work must not keep the server alive.
  if (isServer) process.exit(code);
  process.exitCode = code;
});
