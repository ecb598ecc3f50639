// The HTTP client with which one member queries the HTTP API of another.

import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';

/** How to reach one member. The caller supplies it, because this layer must not import net/ or config/. */
export interface Transport {
  readonly dial: (port: number, signal: AbortSignal) => Socket;
  /** Runs the TLS handshake and verifies the member. Undefined if this server's AdminServer has no TLS. */
  readonly startTls: ((raw: Socket) => Promise<Socket>) | undefined;
  /** The setting console.token. */
  readonly token: { reveal(): string } | undefined;
}

/** Default size limit of a member's response: generous, yet small enough to parse without stalling the event loop. */
const responseBytesMax = 64 * 1024;

/**
 * Sends a GET and parses the response; undefined if it is not JSON. Follows no redirect. The token is sent only over
 * verified TLS, because any process could be listening on a plaintext port.
 */
export async function getJson(
  url: URL,
  transport: Transport,
  signal: AbortSignal,
  bytesMax = responseBytesMax,
): Promise<unknown> {
  const isSecure = url.protocol === 'https:';
  const startTls = isSecure ? transport.startTls : undefined;
  if (isSecure && startTls === undefined)
    throw new Error('this server needs admin.forceHttps or admin.portUnification to call an https address');
  const token = startTls && transport.token?.reveal();
  const raw = transport.dial(Number(url.port) || (isSecure ? 443 : 80), signal);
  try {
    await once(raw, 'connect');
    const socket = startTls === undefined ? raw : await startTls(raw);
    const headers = { host: url.host, ...(token !== undefined && { authorization: `Bearer ${token}` }) };
    // An import would evaluate every export of the module, and so load Node's WebSocket client: 4 MB.
    const { get } = process.getBuiltinModule('node:http');
    const request = get({ createConnection: () => socket, path: url.pathname + url.search, headers });
    // An error after the response headers is reported by the body stream.
    request.on('error', () => undefined);
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    return await bodyOf(response, bytesMax);
  } finally {
    raw.destroy();
  }
}

async function bodyOf(response: IncomingMessage, bytesMax: number): Promise<unknown> {
  const { statusCode = 0 } = response;
  if (statusCode === 401 || statusCode === 403)
    throw new Error('the member refuses this server; all members need HTTPS and the same console.token');
  if (statusCode === 400) throw new Error('the member responded with status 400; does it run an older release?');
  if (statusCode === 404)
    throw new Error('the member responded with status 404; is its console on, or does it run an older release?');
  if (statusCode !== 200) throw new Error(`the member responded with status ${statusCode}; is its console on?`);
  let body = Buffer.alloc(0);
  for await (const chunk of response as AsyncIterable<Buffer>) {
    body = Buffer.concat([body, chunk]);
    if (body.length > bytesMax) throw new Error(`the member's response exceeds ${bytesMax} bytes`);
  }
  try {
    return JSON.parse(body.toString());
  } catch {
    return undefined; // do not rethrow: the parser's message would quote the response
  }
}
