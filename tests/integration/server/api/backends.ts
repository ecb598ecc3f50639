// The API's two trees, for tests that must pass on both: a server's own, and that of `corral console`.

import { readFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { afterAll } from 'vitest';
import type { FlatSettings } from '@corral/config';
import { run } from '../../../../packages/cli/src/run.ts';
import { until } from '../../../harness/wait.ts';
import { HttpClient, apiServer } from './http.ts';
import type { ApiServer } from './http.ts';

export interface RunningConsole extends AsyncDisposable {
  readonly token: string;
  /** Sends the token. */
  readonly http: HttpClient;
  readonly stderr: string;
}

/** Runs `corral console` in this process. Rejects with its exit code and message if it does not start. */
export async function corralConsole(
  args: readonly string[],
  env: Record<string, string> = {},
): Promise<RunningConsole> {
  const stop = new AbortController();
  let [stdout, stderr, code] = ['', '', -1];
  const ended = run(['console', '--port', '0', '--timeout', '2m', '--scan-rate', '1000000', ...args], {
    env: { CORRAL_CONFIG: '/nonexistent/contexts.json', ...env },
    stdout: { write: (text) => (stdout += Buffer.from(text).toString()) },
    stderr: { write: (text) => (stderr += text) },
    stdin: Readable.from([]),
    readFile,
    interrupted: () => stop.signal,
  }).then((result) => void (code = result));
  await until(() => stdout !== '' || code >= 0);
  if (code >= 0) throw new Error(`exit code ${code}: ${stderr}`);
  const [url, token] = stdout.trim().split('/ui/#token=');
  const http = new HttpClient(url, { authorization: `Bearer ${token}` });
  return { token, http, stderr, [Symbol.asyncDispose]: () => (stop.abort(), ended) };
}

export const backends = ['local', 'remote'] as const;

/** A server whose `http` is its own API, or that of a writable `corral console` with its data directory. */
export async function serverWith(backend: (typeof backends)[number], settings?: FlatSettings): Promise<ApiServer> {
  // Without the server's API, the console's scans walk the tree, as they do on ZooKeeper.
  const server = await apiServer({ ...settings, ...(backend === 'remote' && { 'console.mode': 'off' }) });
  if (backend === 'local') return server;
  // The first transaction creates the log.
  await server.wire();
  const remote = await corralConsole([
    '-s',
    `127.0.0.1:${server.port}`,
    '--write',
    '--data-dir',
    server.server.config.dataDir,
  ]);
  return {
    ...server,
    http: remote.http,
    async [Symbol.asyncDispose]() {
      await remote[Symbol.asyncDispose]();
      await server[Symbol.asyncDispose]();
    },
  };
}

/** Rows for `describe.each`, local first. The servers end with the file. */
export function bothBackends(settings?: FlatSettings) {
  return Promise.all(
    backends.map(async (backend) => {
      const server = await serverWith(backend, settings);
      afterAll(() => server[Symbol.asyncDispose]());
      return { backend, isLocal: backend === 'local', server, http: server.http, wire: await server.wire() };
    }),
  );
}
