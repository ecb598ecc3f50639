// A bare HTTP client for tests of the API: any header, any body, and events as they come.

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { request as plainRequest } from 'node:http';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { request as secureRequest } from 'node:https';
import type { RequestOptions } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { routes } from '@corral/api';
import type { Problem, Route, RouteInput, RouteName, RouteOutput } from '@corral/api';
import type { FlatSettings } from '@corral/config';
import { opcodes, openAcl, records } from '@corral/protocol';
import { startServer } from '@corral/server';
import type { RunningServer } from '@corral/server';
import { adminSocketIn } from '../../../harness/admin-socket.ts';
import { WireClient } from '../wire.ts';

type Headers = Readonly<Record<string, string>>;

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

export interface ServerEvent {
  readonly event: string;
  readonly id: string | undefined;
  readonly data: Record<string, unknown>;
}

export class HttpClient {
  readonly url: string;
  readonly #headers: Headers;
  readonly #options: RequestOptions;

  constructor(url: string, headers: Headers = {}, options: RequestOptions = {}) {
    this.url = url;
    this.#headers = headers;
    this.#options = options;
  }

  /** The same client with more headers, or with options of TLS. */
  with(headers: Headers, options: RequestOptions = {}): HttpClient {
    return new HttpClient(this.url, { ...this.#headers, ...headers }, { ...this.#options, ...options });
  }

  async open(method: string, path: string, body?: string | Uint8Array): Promise<IncomingMessage> {
    const headers = { ...(body !== undefined && { 'content-type': 'application/json' }), ...this.#headers };
    const options = { ...this.#options, method, path, headers, agent: false };
    const request = (this.url.startsWith('https') ? secureRequest : plainRequest)(this.url, options);
    const [response] = await once(request.end(body === undefined ? undefined : Buffer.from(body)), 'response');
    request.on('error', () => undefined); // the server may answer before it has read everything
    return response as IncomingMessage;
  }

  async raw(method: string, path: string, body?: string | Uint8Array): Promise<Answer> {
    const response = await this.open(method, path, body);
    return { status: response.statusCode!, headers: response.headers, text: await text(response) };
  }

  send<N extends RouteName>(name: N, input?: RouteInput<N>): Promise<Answer> {
    const { params, query, body, ifMatch } = (input ?? {}) as Record<string, Record<string, string> | undefined>;
    const [method, pattern] = name.split(' ');
    const path = pattern.replace(/\{(\w+)\}/g, (_, key: string) => params![key]);
    const search = new URLSearchParams(Object.entries(query ?? {}).filter(([, value]) => value !== undefined));
    const client = ifMatch === undefined ? this : this.with({ 'if-match': `"${JSON.stringify(ifMatch)}"` });
    return client.raw(method, `/api/v1${path}?${search.toString()}`, body && JSON.stringify(body));
  }

  /** Throws unless the answer is a success that fits the schema of its route. */
  async call<N extends RouteName>(name: N, input?: RouteInput<N>): Promise<RouteOutput<N>> {
    const answer = await this.send(name, input);
    const { response, status }: Route = routes[name];
    if (answer.status !== (status ?? 200) || typeof response === 'string') throw new Error(`${name}: ${answer.text}`);
    return response.parse(JSON.parse(answer.text)) as RouteOutput<N>;
  }

  /** Throws unless the answer is a problem. */
  async problem<N extends RouteName>(name: N, input?: RouteInput<N>): Promise<Problem> {
    return problemIn(await this.send(name, input));
  }

  async events(topics: string): Promise<Events> {
    const response = await this.open('GET', `/api/v1/events?topics=${encodeURIComponent(topics)}`);
    if (response.statusCode !== 200) throw new Error(await text(response));
    return new Events(response);
  }
}

export function problemIn({ status, headers, text: body }: Answer): Problem {
  if (headers['content-type']?.startsWith('application/problem+json') !== true) throw new Error(`no problem: ${body}`);
  const problem = JSON.parse(body) as Problem;
  if (problem.status !== status) throw new Error(`status ${status} with ${body}`);
  return problem;
}

/** Reads from the socket only while `next` waits. */
export class Events implements Disposable {
  readonly #response: IncomingMessage;
  readonly #chunks: AsyncIterator<string, undefined>;
  #text = '';

  constructor(response: IncomingMessage) {
    this.#response = response;
    this.#chunks = response.setEncoding('utf8')[Symbol.asyncIterator]();
  }

  /** Undefined when the stream has ended. */
  async next(): Promise<ServerEvent | undefined> {
    for (;;) {
      const end = this.#text.indexOf('\n\n');
      if (end < 0) {
        const { value } = await this.#chunks.next().catch(() => ({ value: undefined }));
        if (value === undefined) return undefined;
        this.#text += value;
        continue;
      }
      const block = this.#text.slice(0, end);
      this.#text = this.#text.slice(end + 2);
      const [event, id, data] = ['event', 'id', 'data'].map(
        (name) => new RegExp(`^${name}: ([^\n]*)`, 'm').exec(block)?.[1],
      );
      if (event !== undefined) return { event, id, data: JSON.parse(data!) };
    }
  }

  /** The events up to and including the first that passes the test. */
  async until(isLast: (event: ServerEvent) => boolean): Promise<ServerEvent[]> {
    const events: ServerEvent[] = [];
    for (let event = await this.next(); event !== undefined; event = await this.next()) {
      events.push(event);
      if (isLast(event)) return events;
    }
    throw new Error(`the stream ended after ${JSON.stringify(events.slice(-3))}`);
  }

  [Symbol.dispose](): void {
    this.#response.destroy();
  }
}

/** Creates nodes with these paths and data, many in each transaction. */
export async function createAll(wire: WireClient, paths: readonly string[], data = ''): Promise<void> {
  for (let from = 0; from < paths.length; from += 1000)
    await wire.exchange((to) => {
      records.requestHeader.write(to, { xid: 1, type: opcodes.multi });
      for (const path of paths.slice(from, from + 1000)) {
        records.multiHeader.write(to, { type: opcodes.create, done: false, err: -1 });
        records.createRequest.write(to, { path, data: Buffer.from(data), acl: openAcl, flags: 0 });
      }
      records.multiHeader.write(to, { type: -1, done: true, err: -1 });
    });
}

export const apiSettings = { 'admin.enableServer': true, 'admin.serverPort': 0, 'console.mode': 'write' } as const;

export interface ApiServer extends RunningServer, AsyncDisposable {
  readonly http: HttpClient;
  /** A client of the admin socket, and so an administrator. */
  readonly owner: HttpClient;
  /** A client of the client port, which is closed with the server. */
  wire(): Promise<WireClient>;
}

export const ownerOf = ({ server }: RunningServer): HttpClient =>
  new HttpClient('http://localhost', {}, { socketPath: adminSocketIn(server.config.dataDir) });

/** A standalone server whose API takes writes. */
export async function apiServer(settings: FlatSettings = {}): Promise<ApiServer> {
  const dataDir = mkdtempSync(join(tmpdir(), 'corral-api-'));
  const patient = { minSessionTimeout: 600_000, maxSessionTimeout: 600_000 };
  const quick = { forceSync: 'no', preAllocSize: 64 };
  const running = await startServer({ dataDir, clientPort: 0, ...patient, ...quick, ...apiSettings, ...settings });
  return {
    ...running,
    http: new HttpClient(running.adminUrls[0]),
    owner: ownerOf(running),
    wire: () => WireClient.open(running.port),
    async [Symbol.asyncDispose]() {
      await running.stop();
      rmSync(dataDir, { recursive: true, force: true });
    },
  };
}
