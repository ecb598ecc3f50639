// Requests as reverse proxies and common HTTP clients send them.

import { afterAll, expect, it } from 'vitest';
import { apiServer } from './http.ts';
import type { HttpClient } from './http.ts';
import { superDigest } from './operations.ts';

const token = 'a-token-that-is-long-enough';
const server = await apiServer({
  ...superDigest,
  'console.token': token,
  'admin.allowedHosts': 'ops.test',
  'IPAuthenticationProvider.usexforwardedfor': true,
});
const { http } = server;
afterAll(() => server[Symbol.asyncDispose]());

let browsers = 0;
const newBrowser = (): HttpClient =>
  http.with({
    'x-forwarded-for': `192.0.2.${++browsers}`,
    'x-forwarded-proto': 'https',
    'sec-fetch-site': 'same-origin',
  });
const basic = (pair: string): string => `Basic ${btoa(pair)}`;

it.each(['/', '/commands', '/commands/', '/commands?a=/b/'])('the links of %s stay under a prefix', async (path) => {
  const links = [...(await http.raw('GET', path)).text.matchAll(/href="(.*?)">(.*?)</g)];
  expect(links.length).toBeGreaterThan(3);
  for (const [, href, name] of links)
    expect(new URL(href, `https://ops.test/zk${path}`).pathname).toBe(
      path === '/' ? `/zk${name}` : `/zk/commands/${name}`,
    );
});

it.each(['/', '/ui'])('%s leads from a sign-on page to the console under a prefix', async (path) => {
  const link = http.with({ accept: 'text/html', 'sec-fetch-site': 'cross-site', 'sec-fetch-mode': 'navigate' });
  const { location } = (await link.raw('GET', path)).headers;
  expect(new URL(location!, `https://ops.test/zk${path}`).pathname).toBe('/zk/ui/');
});

it.each<[Record<string, string>, number]>([
  [{ 'sec-fetch-site': 'same-origin' }, 200],
  [{ 'sec-fetch-site': 'same-origin', host: 'ops.test' }, 200],
  [{ 'x-forwarded-host': 'ops.test:8443' }, 200],
  [{ host: 'ops.test' }, 403],
  [{ 'sec-fetch-site': 'same-site', host: 'ops.test' }, 403],
  [{ 'sec-fetch-site': 'same-origin', host: 'other.test' }, 403],
  [{ 'x-forwarded-host': 'other.test', origin: 'http://other.test' }, 403],
])('an Origin that differs from Host, with %j, gets %i', async (headers, status) => {
  const client = http.with({ origin: 'https://ops.test:8443', ...headers });
  expect((await client.raw('GET', '/commands/ruok')).status).toBe(status);
});

it.each<[string, (request: number) => string]>([
  ['password', () => basic('gate:secret')],
  ['changing token', (request) => `Bearer sso-${request}`],
  ['long token', () => `Bearer ${'x'.repeat(4000)}`],
  ['Kerberos ticket', () => 'Negotiate YWJj'],
  ['HTTP digest', (request) => `Digest username="gate", nc=${request}`],
])('a login works beside the %s of a proxy', async (_, headerOf) => {
  const browser = newBrowser();
  let requests = 0;
  const next = (): HttpClient => browser.with({ authorization: headerOf(requests++) });
  for (let i = 0; i < 12; i++) expect((await next().call('GET /me')).can.read).toBe(false);
  await next().call('POST /login', { body: { scheme: 'digest', user: 'super', password: 'x' } });
  const { headers, text } = await next().send('POST /login', { body: { scheme: 'token', token } });
  const login = { cookie: headers['set-cookie']![0].split(';')[0], 'x-csrf-token': JSON.parse(text).csrfToken };
  expect((await next().with(login).call('GET /me')).can.administer).toBe(true);
});

it('a proxy may log the browser in, and wrong passwords in that header are still limited', async () => {
  const browser = newBrowser();
  const me = (authorization: string) => browser.with({ authorization }).call('GET /me');
  for (const header of [`Bearer ${token}`, basic('super:x')]) expect((await me(header)).can.read).toBe(true);
  const answers = [];
  for (let i = 0; i < 20; i++) {
    await me(basic(`super:${i}`));
    answers.push((await me(basic('super:x'))).can.read);
  }
  expect(answers).toContain(false);
});

it('a body may have a byte order mark, and the default type of curl', async () => {
  const curl = http.with({ 'content-type': 'application/x-www-form-urlencoded' });
  const data = '∀"😀,'.repeat(20_000);
  const text = `\ufeff${JSON.stringify({ data })}`;
  const utf16 = (): Buffer => Buffer.from(text, 'utf16le');
  for (const [i, body] of [text, utf16(), utf16().swap16()].entries()) {
    expect((await curl.raw('POST', `/api/v1/node?path=/bom${i}`, body)).status).toBe(201);
    expect((await http.call('GET /node', { query: { path: `/bom${i}` } })).data === data).toBe(true);
  }
  const odd = Buffer.concat([utf16(), Buffer.of(10)]);
  expect((await curl.raw('POST', '/api/v1/node?path=/odd', odd)).text).toContain('the request body:1: not UTF-8');
});
