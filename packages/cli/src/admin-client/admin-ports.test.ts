// Finds admin ports in a simulated network, where a silent port uses up each timeout on a simulated clock.

import { formatHostPort } from '@corral/protocol';
import type * as AdminClient from '@corral/admin-client';
import { beforeEach, expect, test, vi } from 'vitest';
import { AdminPorts } from './admin-ports.ts';
import type { Vote } from './votes.ts';

const network = vi.hoisted(() => ({
  now: 0,
  timeouts: 0,
  silent: [] as string[],
  closed: [] as string[],
  expired: [] as string[],
  adminPort: 8080,
  logins: [] as string[],
  /** How the vote at an admin port differs from that at the client port, by address. */
  others: {} as Record<string, object>,
}));

vi.mock('@corral/admin-client', async (original) => {
  const real = await original<typeof AdminClient>();
  const member = { server_id: 1, start_id: 'a', has_data: true, client_ports: [2181] };
  const vote = (): object => ({ ...member, admin_port: network.adminPort });
  async function reach(at: string, ms: number): Promise<void> {
    await Promise.resolve();
    if (network.closed.includes(at)) throw new Error('connection refused');
    if (network.expired.includes(at)) throw Object.assign(new Error('expired'), { code: 'CERT_HAS_EXPIRED' });
    if (!network.silent.includes(at)) return;
    network.now += ms;
    network.timeouts++;
    throw new DOMException('', 'TimeoutError');
  }
  const waiting = { ms: 0 };
  const fake: AdminClient.Fetch = async (url, { headers }) => {
    await reach(new URL(url).host, waiting.ms);
    network.logins.push(`${new URL(url).host} ${new Headers(headers).get('authorization')}`);
    return Response.json(url.endsWith('/vote') ? { ...vote(), ...network.others[new URL(url).host] } : {});
  };
  const askByWord: typeof real.askByWord = (port, name, ms, init, send = fake) => {
    waiting.ms = ms;
    return real.askByWord(port, name, ms, init, send);
  };
  const fourLetterWord: typeof real.fourLetterWord = async (word, { host, port }, ms) => {
    await reach(`${host}:${port}`, ms);
    return word === 'srvr' ? '3.9.5-corral-1' : JSON.stringify(vote());
  };
  return { ...real, fetchWith: () => fake, askByWord, askCommand: askByWord, fourLetterWord };
});

beforeEach(() => {
  Object.assign(network, { silent: [], closed: [], expired: [] });
  Object.assign(network, { now: 0, timeouts: 0, adminPort: 8080, logins: [], others: {} });
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => network.now);
  return () => clock.mockRestore();
});

const [one, two] = ['192.0.2.1', '192.0.2.2'];
const portsOf = (server: string, timeout = 10_000): AdminPorts =>
  new AdminPorts({ target: { server, auth: [{ scheme: 'digest', id: 'ann:hush' }], tls: undefined }, timeout });

/** One step of a command. Returns the addresses that gave no answer. */
async function step(ports: AdminPorts): Promise<string[]> {
  const results = await Promise.all((await ports.find(undefined)).map((port) => ports.ask(port, 'settings')));
  return results.filter(({ answer }) => answer === null).map(({ at }) => at);
}

test.each([
  ['machine', [`${one}:2181`, `${one}:8080`], 10_000],
  ['machine', [`${one}:2181`, `${one}:8080`], 2000],
  ['machine', [`${one}:2181`, `${one}:8080`], 60_000],
  ['admin port', [`${one}:8080`], 10_000],
])('a silent %s (%j) costs three steps one timeout of %i ms, and fails each', async (_, silent, timeout) => {
  network.silent = silent;
  const ports = portsOf(`${one},${two}`, timeout);
  for (let count = 0; count < 3; count++) expect(await step(ports)).toEqual([`${one}:8080`]);
  expect(network.now).toBe(timeout);
  network.silent = [];
  expect([ports.retry(), await step(ports), ports.retry()]).toEqual([true, [], false]);
});

test('a member whose client port is behind a firewall still answers at its admin port', async () => {
  network.silent = [`${one}:2181`];
  expect(await step(portsOf(one, 1000))).toEqual([]);
});

test.each(['silent', 'closed'] as const)('a %s member is not mistaken for its neighbor on port 8080', async (how) => {
  network[how] = [`${one}:2182`];
  expect(await step(portsOf(`${one}:2181,${one}:2182`))).toEqual([`${one}:2182`]);
});

test('a closed port that the server reports is named in place of the guess', async () => {
  Object.assign(network, { adminPort: 9090, closed: [`${one}:9090`, `${one}:8080`] });
  expect((await portsOf(one).find(undefined)).map(formatHostPort)).toEqual([`${one}:9090`]);
});

test('a request to a reported port with a bad certificate keeps that cause', async () => {
  Object.assign(network, { adminPort: 9090, expired: [`${one}:9090`], closed: [`${one}:8080`] });
  const ports = portsOf(one);
  const [port] = await ports.find(undefined);
  expect(await ports.ask(port, 'settings')).toMatchObject({ at: `${one}:9090`, listener: 'distrusted' });
});

test.each([[[]], [[`${one}:9090`]]])(
  'port 8080 gets no password once a server with another port is down',
  async (closed) => {
    Object.assign(network, { adminPort: 9090, closed });
    const ports = portsOf(one);
    await step(ports);
    network.closed = [`${one}:2181`, `${one}:9090`];
    ports.retry();
    await step(ports);
    expect(network.logins).not.toContain(`${one}:8080 digest ann:hush`);
  },
);

async function portOfVoter(host: string): Promise<string> {
  const ports = portsOf(host);
  const [vote] = await ports.votes(undefined);
  const port = await ports.ofVoter(vote as Vote);
  expect(network.logins.filter((login) => !login.endsWith(' null'))).toEqual([]);
  return typeof port === 'string' ? port : formatHostPort(port);
}

test.each([{ server_id: 2 }, { start_id: 'b' }, { client_ports: [2182] }, { client_ports: [2181, 2281] }])(
  'a port that answers with %j is not that of the voter',
  async (other) => {
    expect(await portOfVoter(one)).toBe(`${one}:8080`);
    network.others = { [`${one}:8080`]: other };
    expect(await portOfVoter(one)).toContain(`is not at ${one}:8080: another server answers`);
  },
);

test('a voter whose client port is mapped keeps its admin port', async () => {
  expect(await portOfVoter(`${one}:32181`)).toBe(`${one}:8080`);
});

test('only a voter on this machine is looked for on loopback, and must answer there itself', async () => {
  network.closed = [`${one}:8080`, '127.0.0.2:8080'];
  expect(await portOfVoter(one)).toContain('connection refused');
  expect(await portOfVoter('127.0.0.2')).toBe('localhost:8080');
  network.others = { 'localhost:8080': { start_id: 'b' } };
  expect(await portOfVoter('127.0.0.2')).toContain('connection refused');
});

test('the status at a silent port costs one timeout, although HTTPS is left to try', async () => {
  network.silent = [`${one}:8080`];
  expect(await portsOf(one).statusAt({ host: one, port: 8080, tls: {} })).toMatchObject({ kind: 'unreachable' });
  expect(network.timeouts).toBe(1);
});
