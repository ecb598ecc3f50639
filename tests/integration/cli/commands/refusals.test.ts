// A command that is refused fails and says so, and its advice keeps the connection.

import { readFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import type { RequestListener } from 'node:http';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { connect } from '@corral/client';
import type { Command } from 'commander';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { AdminPorts } from '../../../../packages/cli/src/admin-client/admin-ports.ts';
import { flagsForServers, withConnection } from '../../../../packages/cli/src/connection/advice.ts';
import { explanations } from '../../../../packages/shell/src/explanations.ts';
import type { Context } from '../../../../packages/cli/src/lib/context.ts';
import { makeProgram } from '../../../../packages/cli/src/run.ts';
import { listening } from '../../../harness/scoped.ts';
import * as f from '../../server/security/fixtures.ts';
import { opened } from '../../server/security/remote-admin.ts';
import { corralBesideServer, runLine } from '../corral.ts';
import type { Ran } from '../corral.ts';

const corral = corralBesideServer({ ...f.adminPort, '4lw.commands.whitelist': 'srvr,vote' });
const run = (line: string): Promise<Ran> => corral(line.split(' '));
const ownAdmin = (): string => new URL(corral.server.adminUrls[0]).host;

const adminPort = (listener: RequestListener): Promise<string> => listening(createHttpServer(listener));
const clientPort = (answer: string, byWord: Record<string, string> = {}): Promise<string> =>
  listening(
    createServer((socket) =>
      socket.on('error', () => undefined).once('data', (word) => socket.end(byWord[`${word}`.trim()] ?? answer)),
    ),
  );

const refusing =
  (status: number, error: string): RequestListener =>
  ({ url = '' }, response) => {
    const isApi = url.startsWith('/api');
    response.writeHead(status, { 'content-type': `application/${isApi ? 'problem+' : ''}json`, connection: 'close' });
    response.end(JSON.stringify(isApi ? { status, detail: error } : { command: 'any', error }));
  };

afterEach(() => void vi.unstubAllGlobals());

const words = ['mntr', 'cons', 'conf', 'envi', 'ruok', 'wchs'];
const notWhitelisted = 'mntr is not executed because it is not in the whitelist.\n';
const notServing = 'This ZooKeeper instance is not currently serving requests';

/** The arguments for each command that takes --admin. */
const argumentsOf: Readonly<Record<string, string>> = {
  ...Object.fromEntries([...words, 'srvr', 'sessions', 'watchers'].map((name) => [name, ''])),
  ...Object.fromEntries(['ls', 'get', 'tree', 'export'].map((name) => [name, '/zookeeper --at 0x1'])),
  diff: '/zookeeper --from 0x1',
  history: '/',
  undo: '0x1 -y',
  restore: '/gone -y',
  changes: '/ --no-follow',
  top: 'clients',
  trace: '/zookeeper',
  'session why': '0x1',
  'session end': '0x1 -y',
  'config get': '',
  'config set': 'logLevel=debug',
  'config diff': '',
  'cluster decision': '0x1',
  'cluster transfer-leader': '',
  'cluster initialize': '',
  'cluster recover': '--timeout 1s',
  'cluster accept-config': '0x1',
  'backup run': 'DIR',
  'snapshot save': 'DIR',
  'snapshot restore': 'SNAPSHOT -y',
};

/** These work without the admin port, and list what it did not tell them. */
const withoutAdminPort = ['doctor', 'migrate plan', 'migrate status', 'migrate check'];

const takingAdmin = (command: Command, name: string[]): string[] => [
  ...(command.options.some(({ long }) => long === '--admin') ? [name.join(' ')] : []),
  ...command.commands.flatMap((child) => takingAdmin(child, [...name, child.name()])),
];

describe('against an admin port that refuses', () => {
  it('every command with --admin is tried', async () => {
    const names = takingAdmin(await makeProgram([], { env: {}, stdout: {} } as Context), []);
    expect(names.sort()).toEqual([...Object.keys(argumentsOf), ...withoutAdminPort].sort());
  });

  const snapshot = join(f.newDir(), 'snapshot');
  it.each(Object.entries(argumentsOf))('%s fails, prints no result, and quotes the refusal', async (name, rest) => {
    if (rest.includes('SNAPSHOT')) await run(`snapshot save ${snapshot}`);
    const line = `${name} ${rest.replace('DIR', f.newDir()).replace('SNAPSHOT', snapshot)}`.trim();
    for (const [status, error] of [
      [401, 'Not authenticated'],
      [403, 'Not authorized'],
    ] as const) {
      const admin = await adminPort(refusing(status, error));
      const { code, out, err } = await run(`${line} --admin ${admin} -o json`);
      expect(code, err).not.toBe(0);
      expect(out).toBe('');
      expect(err).toContain(error);
      // The client's change stream does not say which server refused.
      if (name !== 'changes') expect(err).toContain(admin);
    }
  });

  it.each(Object.entries(argumentsOf))('%s prints the refusal of three members once', async (name, rest) => {
    const line = `${name} ${rest.replace('DIR', f.newDir()).replace('SNAPSHOT', snapshot)}`.trim();
    const admins = await Promise.all([1, 2, 3].map(() => adminPort(refusing(403, 'Not authorized'))));
    const { err } = await run(`${line} --admin ${admins.join()}`);
    expect(err.split('Not authorized'), err).toHaveLength(2);
  });

  it('doctor names the refusal', async () => {
    const admin = await adminPort(refusing(403, 'Not authorized'));
    expect((await run(`doctor --admin ${admin}`)).out).toMatch(new RegExp(`${admin} does not report.*\n.*Not auth`));
  });

  it.each(['sessions', 'watchers', 'mntr', 'config get tickTime', 'history /'])(
    '%s names the member that refused beside the result of another',
    async (line) => {
      await run('touch /node');
      const admin = await adminPort(refusing(403, 'Not authorized'));
      const { code, out, err } = await run(`${line} --admin ${admin},${ownAdmin()} -o json`);
      expect(out).not.toBe('');
      expect(err).toContain(`${admin}: Not authorized`);
      // Every member has the whole history.
      expect(code === 0).toBe(line.startsWith('history'));
    },
  );

  it('a refusal in plain text is quoted', async () => {
    const admin = await adminPort((_, response) => response.writeHead(403).end('Unknown host\n'));
    expect((await run(`sessions --admin ${admin}`)).err).toContain('refused with status 403: Unknown host');
  });
});

it.each([
  ['revoked', f.revoked],
  ['expired', f.expired],
])('a backup quotes why the server refuses a certificate that is %s', async (reason, { file }) => {
  await using running = await f.started(opened);
  const files = Object.fromEntries([f.caFile, file].map((name) => [name, readFileSync(name)]));
  const env = { CORRAL_CONFIG: join(f.newDir(), 'contexts.json') };
  const as = (line: string): Promise<Ran> => runLine(line.split(' '), { files }, env);
  await as(`context add a 127.0.0.1:${running.server.securePort} --ca ${f.caFile} --cert ${file}`);
  const { code, err } = await as(`backup run ${f.newDir()} --admin https://${new URL(running.adminUrl).host}`);
  expect(err).toMatch(new RegExp(`This client is refused: .*${reason}`, 'i'));
  expect(err).not.toContain('admin.allowedHosts');
  expect(code).toBe(1);
});

describe('a server that does not serve', () => {
  it.each([...words, 'sessions', 'watchers'])('fails %s', async (name) => {
    const ports = [
      `-s ${await clientPort(`${notServing}\n`)}`,
      `--admin ${await adminPort(refusing(200, notServing))}`,
    ];
    for (const port of ports) expect(await run(`${name} ${port}`)).toMatchObject({ code: 3, out: '' });
  });

  it('is a status for srvr', async () => {
    expect(await run(`srvr -s ${await clientPort(notServing)}`)).toMatchObject({ code: 0, out: `${notServing}\n` });
  });

  it('is skipped by snapshot save', async () => {
    await using other = await f.started(f.adminPort);
    const admin = await adminPort(refusing(200, notServing));
    const { code, err } = await run(`snapshot save ${f.newDir()} --admin ${admin},${other.adminUrl}`);
    expect(err).toContain(`${admin} refuses: ${notServing}`);
    expect(code).toBe(0);
  });
});

describe('a word that is not in the whitelist', () => {
  it('is answered by the admin port', async () => {
    await using client = await connect(`127.0.0.1:${corral.port}`, { name: 'billing' });
    await client.get('/zookeeper', { watch: () => undefined });
    expect((await run('sessions')).out).toMatch(new RegExp(`127.0.0.1:${corral.port} .* billing`));
    expect((await run('watchers')).out).toContain(`/zookeeper  0x${client.session!.id.toString(16)}`);
    expect((await run('cons')).out).toContain(`sid=0x${client.session!.id.toString(16)}`);
    for (const word of words) {
      const { code, err } = await run(word);
      const hasOtherForm = !['srvr', 'cons'].includes(word);
      expect([code, err.includes("this is the AdminServer's answer")], word).toEqual([0, hasOtherForm]);
    }
  });

  it.each([
    ['names the client port', (port: number) => ({ client_port: port }), 0],
    ['names another client port', () => ({ client_port: 1 }), 2],
    ['names the port 0', () => ({ client_port: 0 }), 2],
    ['does not show its configuration', () => ({ error: 'Not authenticated' }), 2],
    [
      'would name it only after a login',
      (port: number, login: boolean) => (login ? { client_port: port } : { error: 'Not authorized' }),
      2,
    ],
    ['belongs to a server without a quorum', () => ({ error: notServing }), 2],
  ])('is answered by a guessed admin port only if that is its own: one that %s', async (_, configuration, expected) => {
    const server = await clientPort(notWhitelisted);
    vi.stubGlobal('fetch', (url: string, { headers }: RequestInit) => {
      const hasLogin = new Headers(headers).get('authorization')?.startsWith('digest') === true;
      const fields = url.includes('/conf') ? configuration(Number(server.split(':')[1]), hasLogin) : { znode_count: 5 };
      return Promise.resolve(Response.json({ command: 'any', ...fields }));
    });
    const { code, out, err } = await run(`mntr -s ${server} --auth digest:ann:hush`);
    expect([code, out !== '', err.includes('--admin')], err).toEqual([expected, expected === 0, expected !== 0]);
  });

  it.each([
    ['has no admin port', () => ({ admin_port: 0 }), 'admin.enableServer is false'],
    ['has lost its admin port to it', (port: number) => ({ admin_port: 8080, client_ports: [port] }), 'another server'],
  ])('is not answered by a neighbor with the same client port if the server %s', async (_, vote, reason) => {
    const answers: Record<string, string> = { srvr: 'Zookeeper version: 3.9.5-corral-1' };
    const server = await clientPort(notWhitelisted, answers);
    const port = Number(server.split(':')[1]);
    answers.vote = JSON.stringify({ start_id: 'own', ...vote(port) });
    const neighbor = { command: 'any', start_id: 'other', client_port: port, client_ports: [port] };
    vi.stubGlobal('fetch', () => Promise.resolve(Response.json(neighbor)));
    expect(await run(`mntr -s ${server}`)).toMatchObject({ code: 2, out: '', err: expect.stringContaining(reason) });
  });

  it.each(['sessions', 'watchers', 'watchers --by session', 'mntr'])('%s reports three members once', async (line) => {
    const servers = await Promise.all([1, 2, 3].map(() => clientPort(notWhitelisted)));
    vi.stubGlobal('fetch', () => Promise.resolve(new Response('<html>')));
    const { code, err } = await run(`${line} -s ${servers.join()}`);
    expect([code, err.split('4lw.commands.whitelist=').length], err).toEqual([2, 2]);
    for (const server of servers) expect(err).toContain(server);
  });

  it('fails as unserved if the server has no quorum, whatever its admin port says', async () => {
    const server = await clientPort(notWhitelisted, { srvr: notServing });
    vi.stubGlobal('fetch', () => Promise.resolve(new Response('<html>', { status: 500 })));
    const err = expect.stringContaining(`${server} is not currently serving`);
    expect(await run(`mntr -s ${server}`)).toMatchObject({ code: 3, err });
  });

  it('makes doctor say what it has not checked', async () => {
    expect((await run('doctor')).out).toContain(`no metrics from 127.0.0.1:${corral.port}`);
  });
});

it('watchers --by session says that it counts only data watches on a server without the HTTP API', async () => {
  const server = await clientPort('0x1\n\t/a\n0xb\n\t/a\n\t/b\n\n', { srvr: 'Zookeeper version: 3.9.5' });
  const { code, out, err } = await run(`watchers --by session -o json -s ${server}`);
  expect([code, err]).toEqual([0, expect.stringMatching(/counting only data watches.*the server is not Corral/)]);
  expect(JSON.parse(out)).toMatchObject([
    { session: '0xb', watches: 2, child: null },
    { session: '0x1', watches: 1, child: null },
  ]);
});

it('watchers prints a list of more than a megabyte whole', async () => {
  const paths = Array.from({ length: 2000 }, (_, at) => `/${'n'.repeat(1000)}${at}\n\t0x1\n`);
  const { out } = await run(`watchers -s ${await clientPort(paths.join(''))}`);
  expect(out.trimEnd().split('\n')).toHaveLength(paths.length);
});

it.each(['find', 'du', 'tree', 'ephemerals', 'count', 'ls -R', 'export', 'grep x'])(
  '%s fails if it may not read its path',
  async (line) => {
    await run('create -p /closed/child x');
    await run('acl set /closed ip:192.0.2.1:cdrwa -y');
    expect(await run(`${line} /closed`)).toMatchObject({ code: 4, out: '' });
  },
);

it.each([
  ['127.0.0.1', ['ip', 'digest super:hush']],
  ['zk1', ['ip']],
])('after a denial by plain HTTP, %s has received the logins %j', async (host, expected) => {
  const sent: (string | null)[] = [];
  vi.stubGlobal('fetch', (url: string, { headers }: RequestInit) => {
    if (url.endsWith('/connections')) sent.push(new Headers(headers).get('authorization'));
    return Promise.resolve(Response.json({ error: 'Not authorized' }, { status: 403 }));
  });
  const target = { server: host, auth: [{ scheme: 'digest', id: 'super:hush' }], tls: undefined };
  await new AdminPorts({ target, timeout: 300_000 }).ask({ host, port: 1, isNamed: true }, 'connections', {
    login: 'after denial',
  });
  expect(sent).toEqual(expected);
});

it.each([
  'config get -s zks://127.0.0.1:1 --auth digest:super:hush',
  'changes / --no-follow --admin zk1.invalid:1 --auth sasl:super:hush --timeout 1s',
])('%s sends no password by plain HTTP', async (line) => {
  const sent: (string | null)[] = [];
  vi.stubGlobal('fetch', (_: string, { headers }: RequestInit) => {
    sent.push(new Headers(headers).get('authorization'));
    return Promise.resolve(Response.json({ error: 'Not authenticated' }, { status: 401 }));
  });
  expect((await run(line)).code).not.toBe(0);
  expect(sent).not.toEqual([]);
  expect(sent.join()).not.toContain('hush');
});

describe('advice', () => {
  it.each(['members', 'clients'])('names admin.certificates only if it is missing: %s', async (certificates) => {
    const settings = { 'admin.certificates': certificates, 'admin.serverAddress': '127.0.0.1' };
    await using running = await f.started({ ...f.securePort, ...f.adminPort, ...settings });
    const files = Object.fromEntries([f.caFile, f.alice.file].map((file) => [file, readFileSync(file)]));
    const env = { CORRAL_CONFIG: join(f.newDir(), 'contexts.json') };
    const as = (line: string): Promise<Ran> => runLine(line.split(' '), { files }, env);
    await as(`context add a 127.0.0.1:${running.server.securePort} --ca ${f.caFile} --cert ${f.alice.file}`);
    const admin = await adminPort(refusing(401, 'Not authenticated'));
    for (const line of ['sessions', 'history /', 'changes / --no-follow', 'top clients', `backup run ${f.newDir()}`]) {
      const { err } = await as(`${line} --admin ${admin}`);
      expect(err.includes('admin.certificates=clients'), err).toBe(certificates === 'members');
    }
  });

  it.each([
    [{ admin_certificates: 'clients' }, 'no firewall closes it', 'admin.serverAddress'],
    [{ admin_certificates: 'members' }, 'admin.serverAddress', 'firewall'],
    [{ admin_port: -1 }, 'admin.enableServer=true', 'admin.serverAddress'],
  ])('for a closed admin port of a server that reports %j has "%s", not "%s"', async (settings, right, wrong) => {
    const vote = JSON.stringify({ admin_port: 1, ...settings });
    const server = await clientPort('Zookeeper version: 3.9.5-corral-1', { vote });
    const lines = ['sessions', 'history /', 'changes / --no-follow', 'top clients', 'config get', 'session why 0x1'];
    for (const line of [...lines, `backup run ${f.newDir()}`, `snapshot save ${f.newDir()}`]) {
      const { err } = await run(`${line} -s ${server} --admin 127.0.0.1:2 --timeout 2s`);
      expect([err.includes(right), err.includes(wrong)], err).toEqual([true, false]);
    }
  });

  it('names the context of a command that is denied', async () => {
    const env = { CORRAL_CONFIG: join(f.newDir(), 'contexts.json') };
    const as = (line: string): Promise<Ran> => runLine(line.split(' '), {}, env);
    await as(`context add app 127.0.0.1:${corral.port}`);
    await as('create /denied x');
    await as('acl set /denied ip:192.0.2.1:cdrwa -y');
    const admin = await adminPort(refusing(403, 'Not authorized'));
    const hint = 'this command used the context "app"';
    for (const line of ['get /denied', `sessions --admin ${admin}`, `backup run ${f.newDir()} --admin ${admin}`])
      expect(await as(line), line).toMatchObject({ code: 4, err: expect.stringContaining(hint) });
    for (const line of ['get /missing', `get /denied -s 127.0.0.1:${corral.port}`])
      expect((await as(line)).err, line).not.toContain('used the context');
  });

  it('repeats --server without its password', async () => {
    const { err } = await run(`get /missing -s zk://ann:hush@127.0.0.1:${corral.port}`);
    expect(err).toContain(`corral ls -s zk://127.0.0.1:${corral.port} lists`);
  });

  it.each([
    ['path', ['get', '/jobs/corral export nightly'], 'get /jobs/corral export nightly:'],
    ['name', ['config', 'get', 'corral ls', '--admin', 'ADMIN'], 'corral ls: there is no such setting'],
    ['value', ['acl', 'set', '/', 'corral sync now'], '"corral sync now"'],
  ])('leaves a %s that looks like a command as it is', async (_, words, quoted) => {
    const line = words.map((word) => (word === 'ADMIN' ? ownAdmin() : word));
    const { err } = await corral([...line, '-s', `127.0.0.1:${corral.port}`]);
    expect(err).toContain(quoted);
    expect(err.includes('same servers')).toBe(words[0] === 'config');
  });

  it('follows an error that suggests a command with the connection, if one was typed', async () => {
    const server = `127.0.0.1:${corral.port}`;
    const line = `config get nonsense --admin ${ownAdmin()}`;
    const { err } = await run(`${line} -s zk://ann:hush@${server}`);
    expect(err).toContain(`to reach the same servers, give further commands -s zk://${server}\n`);
    expect((await run(line)).err).not.toContain('same servers');
    expect((await run(`get /missing -s ${server}`)).err).not.toContain('same servers');
  });

  const named = { server: 'zk1', auth: [], tls: {}, context: 'prod', isContextNamed: true };
  it.each([
    ['run corral doctor', ['doctor'], 'run corral doctor --context prod'],
    ['`corral cluster status` shows', ['cluster status'], '`corral cluster status --context prod` shows'],
    ['corral restore /a --context prod', [], 'corral restore /a --context prod'],
    ['corral ls /a; corral acl hash', ['ls'], 'corral ls --context prod /a; corral acl hash'],
  ])('turns "%s", which advises %j, into "%s"', (advice, commands, expected) => {
    expect(withConnection({ advice, commands }, named)).toBe(expected);
  });

  it('is added to every command in the explanations that connects', () => {
    const texts = Object.values(explanations).map((one) => withConnection(one, named));
    const bare = texts.flatMap((text) => text.match(/corral (?!(?:[a-z]+ ){1,2}--context)\w+ \w+/g) ?? []);
    expect([...new Set(bare)]).toEqual(['corral dev starts', 'corral context add', 'corral acl hash', 'corral is a']);
  });

  it('keeps TLS when it names other servers', () => {
    expect(flagsForServers(named, ['a:1', 'b:1'])).toEqual(['--context', 'prod', '--server', 'a:1,b:1']);
    const url = { server: 'zks://ann:hush@zk1', auth: [], tls: undefined, isServerNamed: true };
    expect(flagsForServers(url, ['a:1'])).toEqual(['--server', 'zks://a:1']);
  });
});
