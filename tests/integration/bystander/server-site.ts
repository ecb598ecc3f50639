// An ensemble with real sockets. Its bystanders also use the HTTP API, as browsers behind a proxy do.

import { createHash } from 'node:crypto';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';
import type { EventData } from '@corral/api';
import type { FlatSettings } from '@corral/config';
import { onTestFinished } from 'vitest';
import { until } from '../../harness/wait.ts';
import { HttpClient, apiSettings } from '../server/api/http.ts';
import { alice, stores } from '../server/security/fixtures.ts';
import { TestEnsemble } from '../server/serving-ensemble.ts';
import { roles } from './site.ts';
import type { Role, Sideline, Site, Tenant } from './site.ts';

const names = [...roles.map((role) => `quiet-${role}`), ...Array.from({ length: 8 }, (_, at) => `noisy-${at}`)];
const digestOf = (name: string): string => createHash('sha1').update(`${name}:secret`).digest('base64');

const common = {
  ...apiSettings,
  ...stores('ssl'),
  'client.portUnification': true,
  'console.users': names.map((name) => `admin digest:${name}:${digestOf(name)}`).join(';'),
  'IPAuthenticationProvider.usexforwardedfor': true,
  maxSessionTimeout: 300_000,
  forceSync: 'no',
  preAllocSize: 64,
};

/** The client with a login, or with one more identity in the login that it has. */
export async function withLogin(http: HttpClient, user: string): Promise<HttpClient> {
  const { status, headers, text } = await http.send('POST /login', {
    body: { scheme: 'digest', user, password: 'secret' },
  });
  if (status !== 200) throw new Error(text);
  return http.with({ cookie: headers['set-cookie']![0].split(';')[0], 'x-csrf-token': JSON.parse(text).csrfToken });
}

export class ServerSite implements Site {
  /** Long, so that a busy machine costs no answer. */
  readonly sessionTimeoutMs = 300_000;
  readonly beats = 3;
  readonly beatsMax = 600;
  /** The servers at which an offender has met the limit. */
  readonly met = new Set<Role>();
  readonly #ensemble: TestEnsemble;
  readonly #sockets = new Set<Socket>();

  constructor(ensemble: TestEnsemble) {
    this.#ensemble = ensemble;
    onTestFinished(() => {
      for (const socket of this.#sockets) socket.destroy();
      return ensemble.stop();
    });
  }

  get now(): number {
    return performance.now();
  }

  server(role: Role) {
    return this.#ensemble.one(role).server;
  }

  /** A connection that has sent nothing yet. */
  open({ role, address }: Tenant, to: 'client' | 'admin'): Socket {
    const { port, adminUrls } = this.#ensemble.one(role);
    const number = to === 'client' ? port : Number(new URL(adminUrls[0]).port);
    const socket = connect({ host: '127.0.0.1', port: number, localAddress: address, noDelay: true });
    this.#sockets.add(socket);
    return socket.on('error', () => undefined).on('close', () => this.#sockets.delete(socket));
  }

  dial(tenant: Tenant): Socket {
    const socket = this.open(tenant, 'client');
    return tenant.isBystander ? connectTls({ ...alice, host: '127.0.0.1', socket }) : socket;
  }

  /** The limit on guesses takes all of loopback for one caller, so the tenant's address is also given as a proxy would. */
  http({ role, address }: Tenant): HttpClient {
    const proxied = { 'x-forwarded-for': address.replace('127.', '10.'), 'x-forwarded-proto': 'https' };
    return new HttpClient(this.#ensemble.one(role).adminUrls[0], proxied, { localAddress: address });
  }

  sleep(ms: number): Promise<void> {
    return sleep(ms);
  }

  async pass(look: () => void): Promise<void> {
    for (let step = 0; step < 10; step++) await sleep(25).then(look);
  }

  finish<T>(work: Promise<T>): Promise<T> {
    return work;
  }

  async sideline(tenant: Tenant, lose: (loss: string, cause: unknown) => void): Promise<Sideline> {
    const path = `/${tenant.name}`;
    const http = await withLogin(this.http(tenant), tenant.name);
    const attempt = (loss: string, work: Promise<unknown>) => work.catch((error: unknown) => lose(loss, error));
    const stream = await http.events(`tree:${path}`);
    await stream.until(({ event }) => event === 'ready');
    let [heard, isOver] = [0n, false];
    const reading = stream.until(({ event, data }) => {
      if (event === 'tree') heard = BigInt((data as EventData<'tree'>).changes.at(-1)!.zxid);
      return event === 'reset';
    });
    void Promise.allSettled([reading]).then(() => (isOver = true));
    const firstUses = {
      'new logins': () => withLogin(this.http(tenant), tenant.name),
      'new event streams': async () => (await http.events(`tree:${path}`))[Symbol.dispose](),
      'new change streams': async () => (await changesOf(http)).destroy(),
      'history requests': () => http.call('GET /history', { query: { path } }),
      exports: () => http.call('POST /subtree/export', { body: { path } }),
      'changes of subtrees': () => http.call('POST /subtree/plan', { body: { change: { action: 'delete', path } } }),
    };
    return {
      beat: async () => void (await attempt('HTTP answers', http.call('GET /node', { query: { path } }))),
      async arrive() {
        for (const [loss, use] of Object.entries(firstUses)) await attempt(loss, use());
      },
      async end(zxid) {
        await until(() => isOver || heard >= zxid);
        if (isOver) lose('event stream', 'it has ended, or skipped events');
        stream[Symbol.dispose]();
      },
    };
  }
}

export async function changesOf(http: HttpClient) {
  const response = await http.open('GET', '/api/v1/changes?follow=true');
  if (response.statusCode === 200) return response;
  throw new Error(Buffer.concat(await response.toArray()).toString());
}

export const onServers =
  (settings: FlatSettings = {}) =>
  async (): Promise<ServerSite> =>
    new ServerSite(await TestEnsemble.start({ ...common, ...settings }));
