// Serves the built files of the console at /ui. They hold no data, so they need no login.

import { readFile } from 'node:fs/promises';
import { extname } from 'node:path';
import { getAsset, isSea } from 'node:sea';
import { acceptsEncoding } from '../../common/accept.ts';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { consolePath, linkTo } from '../../common/links.ts';

/** The console's build output. The bundler rewrites this URL to the copy in a published package. */
const builtFiles = new URL('../../../../console/dist/ui/', import.meta.url);

const mediaTypes = new Map([
  ['.html', 'text/html; charset=utf-8'],
  ['.js', 'text/javascript; charset=utf-8'],
  ['.css', 'text/css; charset=utf-8'],
  ['.json', 'application/json'],
  ['.svg', 'image/svg+xml'],
  ['.png', 'image/png'],
  ['.ico', 'image/x-icon'],
  ['.txt', 'text/plain; charset=utf-8'],
]);

/** Precompressed variants, in order of preference. */
const encodings = [
  ['br', '.br'],
  ['gzip', '.gz'],
] as const;

const securityHeaders = {
  'content-security-policy':
    "default-src 'self'; img-src 'self' data:; object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
};

const notBuilt =
  '<!doctype html><html lang="en"><title>Corral</title><h1>The console is not built</h1>' +
  '<p>Run <code>npm run build</code>, then load this page again. The <a href="../api/v1/openapi.json">HTTP API</a> and the ' +
  '<a href="../commands">admin commands</a> work without it.</p></html>\n';

/** `check` throws to refuse a request. */
export function serveUi(
  app: FastifyInstance,
  check: (request: FastifyRequest) => unknown,
  directory: URL = builtFiles,
): void {
  app.get(consolePath.slice(0, -1), (request, reply) => reply.redirect(linkTo(consolePath, request)));
  app.get(`${consolePath}*`, async (request, reply) => {
    check(request);
    reply.headers(securityHeaders);
    const name = (request.params as Record<string, string>)['*'];
    const isFileName = /^[\w-][\w.-]*(\/[\w-][\w.-]*)*$/.test(name) && mediaTypes.has(extname(name));
    // Files below assets/ have a content hash in their name. Any other URL is a route of the single-page console.
    const isAsset = name.startsWith('assets/');
    const file =
      (isFileName ? await load(directory, name, request) : undefined) ??
      (isAsset ? undefined : await load(directory, 'index.html', request));
    if (file !== undefined) return send(reply, file, isAsset);
    if (isAsset) return reply.code(404).type('text/plain').send('Not found\n');
    return reply.code(503).type('text/html; charset=utf-8').send(notBuilt);
  });
}

interface LoadedFile {
  readonly name: string;
  readonly bytes: Buffer;
  readonly encoding: string | undefined;
}

/** Reads a file of the web console: from disk, or from the assets embedded in the single executable. */
const read = async (directory: URL, name: string): Promise<Buffer> =>
  isSea() ? Buffer.from(getAsset(`ui/${name}`)) : readFile(new URL(name, directory));

async function load(directory: URL, name: string, { headers }: FastifyRequest): Promise<LoadedFile | undefined> {
  const usable = encodings.filter(([encoding]) => acceptsEncoding(headers, encoding));
  for (const [encoding, suffix] of [...usable, [undefined, ''] as const]) {
    const bytes = await read(directory, name + suffix).catch(() => undefined);
    if (bytes !== undefined) return { name, bytes, encoding };
  }
  return undefined;
}

function send(reply: FastifyReply, { name, bytes, encoding }: LoadedFile, isImmutable: boolean): FastifyReply {
  if (encoding !== undefined) reply.header('content-encoding', encoding);
  return reply
    .header('vary', 'accept-encoding')
    .header('cache-control', isImmutable ? 'public, max-age=31536000, immutable' : 'no-cache')
    .type(mediaTypes.get(extname(name))!)
    .send(bytes);
}
