// Requests to an AdminServer, by HTTP or HTTPS. Node's fetch cannot show a certificate or trust a private authority.

import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { ConnectionOptions } from 'node:tls';

export type Fetch = (url: string, init: RequestInit) => Promise<Response>;

/** With `tls` it follows no redirect, and a body must be a stream. */
export function fetchWith(tls: ConnectionOptions | undefined): Fetch {
  if (tls === undefined) return fetch;
  const { ca, cert, key } = tls;
  return (url, { method, headers, signal, body: sent }) =>
    new Promise<IncomingMessage>((resolve, reject) => {
      const options = {
        ca,
        cert,
        key,
        method,
        headers: Object.fromEntries(new Headers(headers)),
        signal: signal ?? undefined,
      };
      const asked = request(url, options, resolve).on('error', reject);
      if (sent instanceof ReadableStream) pipeline(sent, asked).catch(reject);
      else asked.end();
    }).then((answer) => {
      const fields = Object.entries(answer.headers).map(([name, value]): [string, string] => [name, String(value)]);
      const body = Readable.toWeb(answer) as ReadableStream<Uint8Array>;
      return new Response(body, { status: answer.statusCode ?? 500, headers: fields });
    });
}
