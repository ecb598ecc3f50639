// Attacks on logins: guessing passwords, replaying a cookie, and crowding others out.

import { describe, expect, it } from 'vitest';
import type { FastifyReply } from 'fastify';
import { Logins } from '../../../../packages/admin/src/api/web/logins.ts';
import { apiServer } from './http.ts';
import type { Answer, HttpClient } from './http.ts';
import { asSuper, superDigest } from './operations.ts';

const loginsMax = 1000;

const token = 'a-token-that-is-long-enough';
const guessing = (http: HttpClient, i: number): HttpClient => http.with({ authorization: `digest super:guess${i}` });

async function logIn(http: HttpClient): Promise<{ cookie: string; 'x-csrf-token': string }> {
  const { headers, text } = await http.send('POST /login', { body: { scheme: 'token', token } });
  return { cookie: headers['set-cookie']![0].split(';')[0], 'x-csrf-token': JSON.parse(text).csrfToken };
}

describe('guesses at a digest password are limited', () => {
  const remote = { 'x-forwarded-for': '192.0.2.1', 'x-forwarded-proto': 'https' };
  const ways: Record<string, (http: HttpClient, i: number) => Promise<Answer>> = {
    'in the header': (http, i) => guessing(http, i).send('GET /me'),
    'from the many addresses of this machine': (http, i) =>
      guessing(http, i)
        .with({}, { localAddress: `127.0.1.${i + 1}` })
        .send('GET /me'),
    'from the many addresses of an IPv6 network': (http, i) =>
      guessing(http, i)
        .with({ ...remote, 'x-forwarded-for': `2001:db8:1:2::${i + 1}` })
        .send('GET /me'),
    'by a remote caller who has logged in': async (http, i) => {
      const browser = http.with({ ...remote, ...(await logIn(http)) });
      return await browser.send('POST /login', { body: { scheme: 'digest', user: 'super', password: `guess${i}` } });
    },
    'at an admin command': (http, i) => guessing(http, i).with(remote).raw('GET', '/commands/settings'),
  };
  const settings = { ...superDigest, 'console.token': token, 'IPAuthenticationProvider.usexforwardedfor': true };

  it.each(Object.keys(ways))('%s', async (way) => {
    await using server = await apiServer(settings);
    const answers = await Promise.all(Array.from({ length: 20 }, (_, i) => ways[way](server.http, i)));
    expect(answers.map(({ status }) => status)).toContain(429);
  });

  it('but a script may repeat its password, and guesses do not shut out a token', async () => {
    await using server = await apiServer(settings);
    for (let i = 0; i < 15; i++)
      for (const script of [guessing(server.http, 0), asSuper(server.http)]) await script.call('GET /me');
    await Promise.all(Array.from({ length: 20 }, (_, i) => guessing(server.http, i).send('GET /me')));
    await server.http.with({ authorization: `Bearer ${token}` }).call('GET /me');
  });
});

describe('a web server on another port of this host', () => {
  it('gets the cookie from the browser, and can do nothing with it', async () => {
    await using server = await apiServer({ 'console.mode': 'read', 'console.token': token });
    const login = await logIn(server.http);
    const thief = server.http.with({ cookie: login.cookie });
    for (const client of [thief, thief.with({ 'x-csrf-token': 'guess' })])
      expect(await client.call('GET /me')).toMatchObject({ loggedIn: false, csrfToken: null });
    await thief.call('POST /logout');
    expect((await server.http.with(login).call('GET /me')).can.administer).toBe(true);
    // Streams and downloads cannot set a header.
    expect((await thief.raw('GET', `/api/v1/me?csrfToken=${login['x-csrf-token']}`)).text).toContain('"loggedIn":true');
  });

  it('cannot make the browser call the API', async () => {
    await using server = await apiServer();
    const image = server.http.with({ 'sec-fetch-site': 'same-site', 'sec-fetch-mode': 'no-cors' });
    expect((await image.send('GET /storage/backup')).status).toBe(403);
  });
});

it('a caller who logs in again and again loses its own logins first', () => {
  const logins = new Logins();
  const reply = { request: { socket: {} }, header: () => undefined } as unknown as FastifyReply;
  const begin = (holder: string) => logins.begin({ identities: [], holder }, undefined, reply, false);
  const operator = begin('operator');
  for (let i = 0; i < loginsMax + 10; i++) begin('greedy');
  begin('newcomer');
  expect([logins.isAlive(operator), logins.alive().length]).toEqual([true, loginsMax]);
});
