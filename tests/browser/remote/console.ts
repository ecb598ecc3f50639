// `corral console` as a process that lives as long as the current test.

import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { tempDir } from '../../harness/fixtures.ts';
import { corral } from '../../harness/places.ts';
import { start, stop } from '../../harness/process.ts';
import type { Server } from '../../harness/server.ts';
import { until } from '../../harness/wait.ts';
import { open } from '../fixtures.ts';
import type { Tab } from '../tab.ts';

/** The number of packets that a server has received, four-letter words included. */
export const requestsTo = async (server: Server): Promise<number> =>
  Number(/Received: (\d+)/.exec(await server.word('srvr'))![1]);

export async function startConsole(args: readonly string[], variables: Readonly<Record<string, string>> = {}) {
  const env = { ...process.env, CORRAL_CONFIG: join(tempDir(), 'none.json'), ...variables };
  const words = [corral, 'console', '--port', '0', '--timeout', '1m', ...args];
  const child = start(process.execPath, words, { env, stdio: ['ignore', 'pipe', 'inherit'] });
  onTestFinished(() => stop(child, 'SIGKILL'));
  let printed = '';
  child.stdout!.on('data', (chunk) => (printed += String(chunk)));
  await until(() => printed.includes('\n') || child.exitCode !== null);
  if (child.exitCode !== null) throw new Error(`corral console ended with exit code ${child.exitCode}`);
  const url = printed.trim();
  const [origin, token] = url.split('/ui/#token=');
  const logIn = async (tab: Tab): Promise<void> => {
    await tab.page.goto(url);
    await tab.button('Log out').waitFor();
  };
  const send = (route: string, body?: object): Promise<Response> => {
    const [method, path] = route.split(' ');
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json', connection: 'close' };
    return fetch(`${origin}/api/v1${path}`, { method, headers, ...(body && { body: JSON.stringify(body) }) });
  };
  return {
    child,
    send,
    json: async (route: string, body?: object) => JSON.parse(await (await send(route, body)).text()),
    open: (view: string) => open(view, { at: `${origin}/ui/`, prepare: logIn }),
  };
}
