// Calls a server's admin commands as the owner of its data files, through the admin socket.

import { once } from 'node:events';
import { request } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';

export const adminSocketIn = (dataDir: string): string => join(dataDir, 'corral-admin.sock');

interface Init {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array | null;
}

export async function fetchAsOwner(dataDir: string, path: string, { body, ...init }: Init = {}): Promise<Response> {
  const asked = request({ ...init, socketPath: adminSocketIn(dataDir), path, agent: false });
  const [answer] = (await once(asked.end(body ?? undefined), 'response')) as [IncomingMessage];
  asked.on('error', () => undefined); // the server may answer before it has read everything
  // A test may pass the response on over another connection.
  delete answer.headers.connection;
  const headers = Object.entries(answer.headers).map(([name, value]): [string, string] => [name, String(value)]);
  return new Response(await buffer(answer), { status: answer.statusCode!, headers });
}
