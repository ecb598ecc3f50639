// `doctor --config` fails exactly if the server would not start, and changes no file.

import * as fs from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { asUser } from '@corral/platform';
import { startServer } from '@corral/server';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { asset } from '../../../harness/places.ts';
import { freePorts } from '../../../harness/ports.ts';
import { listenOnPort } from '../../../harness/scoped.ts';
import { stores } from '../../server/security/fixtures.ts';
import { cwd, doctor, put, runApache, useInstallation } from './installation.ts';

useInstallation();

type Settings = Record<string, string | number>;

let settings: Settings;
let ports: number[];
beforeEach(async () => {
  fs.cpSync(asset('packages/storage/test-data/golden/apache-3.9.5-standalone'), join(cwd, 'kept'), { recursive: true });
  ports = await freePorts(3);
  const address = { clientPortAddress: '127.0.0.1', clientPort: ports[0] };
  settings = { dataDir: join(cwd, 'kept'), ...address, 'admin.enableServer': 'false' };
});

const inData = (name: string): string => join(cwd, 'kept/version-2', name);
const named = (start: string): string[] =>
  fs
    .readdirSync(inData(''))
    .filter((name) => name.startsWith(start))
    .map(inData);
const remove = (start: string): void => named(start).forEach((file) => fs.rmSync(file));
const held = (): Promise<number> => listenOnPort(createServer((socket) => socket.resume().end()));

function member(quorum = ports[1], election = ports[2], host = '127.0.0.1'): Settings {
  put('kept/myid', '1');
  return { standaloneEnabled: 'false', electionPortBindRetry: 1, 'server.1': `${host}:${quorum}:${election}` };
}

async function problems(more: Settings = {}): Promise<string> {
  const lines = Object.entries({ ...settings, ...more }).map(([key, value]) => `${key}=${value}\n`);
  put('conf/zoo.cfg', lines.join(''));
  return (await doctor()).match(/(?<=^problem ).*/gm)?.join('\n') ?? '';
}

/** Any write changes the ctime of a file, or of its directory. */
const changeTimes = (): string[] =>
  ['', ...fs.readdirSync(cwd, { recursive: true, encoding: 'utf8' })]
    .filter((name) => !name.startsWith('conf'))
    .map((name) => `${name} ${fs.lstatSync(join(cwd, name), { bigint: true }).ctimeNs}`);

const starts = (more: Settings): Promise<boolean> =>
  startServer({ ...settings, ...more }).then(
    (server) => server.stop().then(() => true),
    () => false,
  );

type Row = [name: string, change: () => Settings | void | Promise<Settings>, problem: string];

test.each<Row>([
  ['nothing unusual', () => undefined, ''],
  ['a new directory', () => ({ dataDir: join(cwd, 'new/data') }), ''],
  ['a temporary file', () => put('kept/version-2/.tmp-snapshot.9', ''), ''],
  ['an empty newest log', () => put('kept/version-2/log.ffff', ''), ''],
  ['an added dataLogDir', () => ({ dataLogDir: join(cwd, 'logs') }), 'a transaction log is in the snapshot directory'],
  ['no snapshot', () => remove('snapshot.'), 'no snapshot to replay them on'],
  ['a file in place of dataLogDir', () => ({ dataLogDir: join(cwd, 'bin/zkServer.sh') }), 'is a file'],
  ['no autocreate', () => ({ dataDir: join(cwd, 'new'), 'datadir.autocreate': 'false' }), 'does not exist'],
  ['no place for the audit', () => ({ 'audit.enable': 'true', 'audit.file': join(cwd, 'no/file') }), 'audit.file'],
  ['a client port in use', async () => ({ clientPort: await held() }), 'in use by another program'],
  ['an address of another machine', () => ({ clientPortAddress: '192.0.2.1' }), 'not an address of this machine'],
  ['a member', () => member(), ''],
  ['a new member', () => (fs.rmSync(inData(''), { recursive: true }), member()), ''],
  ['an election port in use', async () => member(ports[1], await held()), 'in use by another program'],
  ['one port for two purposes', () => member(ports[0]), 'and clientPort are both'],
  ["another member's myid", () => member(ports[1], ports[2], '192.0.2.1'), 'change .*myid'],
  // The resolver reads this name as 192.0.2.1, without DNS.
  ["another member's myid and host names", () => member(ports[1], ports[2], '192.0.513'), 'change .*myid'],
  [
    "another member's myid and TLS",
    () => ({ ...member(ports[1], ports[2], '192.0.2.1'), sslQuorum: 'true', ...(stores('ssl.quorum') as Settings) }),
    '^the server would not start: .*change .*myid.*\n.*does not name',
  ],
  ['a damaged epoch', () => (put('kept/version-2/acceptedEpoch', 'x'), member()), 'is not an epoch'],
])('with %s, the doctor agrees with the server', async (_, change, problem) => {
  const more = (await change()) ?? {};
  const before = changeTimes();
  expect(await problems(more)).toMatch(new RegExp(problem || '^$'));
  expect(changeTimes()).toEqual(before);
  expect(await starts(more)).toBe(problem === '');
});

test.runIf(process.geteuid?.() === 0)('a user who may not read the data gets no success', async () => {
  const running = createServer((socket) => socket.resume().end('Zookeeper version: 3.9.5\nMode: standalone\n'));
  expect(await problems({ clientPort: await listenOnPort(running) })).not.toContain('not rehearsed');
  fs.chmodSync(cwd, 0o755);
  for (const file of named('log.')) fs.chmodSync(file, 0o600);
  expect(await asUser({ uid: 4711, gid: 4711 }, doctor)).toMatch(/^problem .*the start was not rehearsed/m);
});

describe.runIf(process.geteuid?.() === 0)('root checks for the owner of the data', () => {
  const owner = { uid: 4711, gid: 4711 };
  const giveToRoot = (path: string, mode: number): void => {
    fs.chownSync(path, 0, 0);
    fs.chmodSync(path, mode);
  };

  test.each<[string, () => void, boolean]>([
    ['nothing', () => undefined, true],
    ['readable logs', () => named('log.').forEach((file) => giveToRoot(file, 0o644)), true],
    ['private logs', () => named('log.').forEach((file) => giveToRoot(file, 0o600)), false],
    ['dataDir', () => giveToRoot(join(cwd, 'kept'), 0o755), false],
    ['a subdirectory', () => fs.mkdirSync(inData('history'), 0o700), false],
  ])('if root owns %s', async (_, change, isFine) => {
    fs.chmodSync(cwd, 0o755);
    for (const path of [join(cwd, 'kept'), inData(''), ...named('')]) fs.chownSync(path, owner.uid, owner.gid);
    change();
    expect(await problems()).toMatch(isFine ? /^$/ : /^the server would not start as user 4711: no permission/);
    expect(await doctor()).not.toContain('root owns');
    expect(await asUser(owner, () => starts({}))).toBe(isFine);
  });

  test.each<[string, () => void, string]>([
    ['all data', () => undefined, 'kept/version-2'],
    ['what its own start has created', () => fs.chownSync(join(cwd, 'kept'), owner.uid, owner.gid), 'kept/version-2'],
    ['an empty dataDir', () => fs.rmSync(inData(''), { recursive: true }), 'kept'],
  ])("it cannot know the server's user if it owns %s, and says so", async (_, change, dir) => {
    change();
    expect(await problems()).toBe('');
    expect(await doctor()).toContain(`note root owns ${join(cwd, dir)}, so`);
  });

  test('it need not know it if it starts the server itself, or one runs', async () => {
    await problems();
    expect(await doctor(true)).not.toContain('root owns');
    const server = await startServer(settings);
    onTestFinished(() => server.stop());
    expect(await doctor()).not.toContain('root owns');
  });
});

describe('beside a running Corral', () => {
  beforeEach(async () => {
    const server = await startServer({ ...settings, ...member() });
    onTestFinished(() => server.stop());
  });

  test('its own lock and ports are no obstacle', async () => {
    expect(await problems(member())).toBe('');
  });

  test("its directory is one for another server's dataLogDir", async () => {
    const other = { dataDir: join(cwd, 'other'), dataLogDir: join(cwd, 'kept'), clientPort: (await freePorts(1))[0] };
    expect(await problems(other)).toContain('is in use by a server with another dataDir');
  });
});

describe('beside a ZooKeeper whose process is hidden', () => {
  const answering = async (text: string): Promise<Settings> => ({
    clientPort: await listenOnPort(createServer((socket) => socket.resume().end(text))),
  });
  const at = (zxid: string): Promise<Settings> =>
    answering(`Zookeeper version: 3.9.5\nZxid: ${zxid}\nMode: standalone\n`);

  test('its zxid must be that of the files', async () => {
    await problems();
    const [, zxid] = /up to zxid (\w+)/.exec(await doctor())!;
    expect(await problems(await at(zxid))).toBe('');
    expect(await problems(await at('0xfffff'))).toContain(`end at ${zxid}`);
  });

  test('an empty directory is not its own, even while it does not serve', async () => {
    const dataDir = join(cwd, 'new');
    const idle = await answering('This ZooKeeper instance is not currently serving requests\n');
    expect(await problems(idle)).toBe('');
    for (const server of [idle, await at('0x0')])
      expect(await problems({ ...server, dataDir })).toContain(`there is no data in ${dataDir}`);
  });
});

test('a member that would set its history aside is a problem only while its server runs', async () => {
  const more = { ...member(), 'server.2': '127.0.0.2:1:2', 'server.3': '127.0.0.3:1:2' };
  fs.writeFileSync(named('snapshot.')[0], 'damaged');
  expect(await problems(more)).toBe('');
  expect(await doctor()).toContain('note this member would set its history aside');
  await runApache();
  expect(await problems(more)).toContain('this member would set its history aside');
});

test("a relative dataDir must lead to ZooKeeper's data from here too", async () => {
  await runApache();
  expect(await problems({ dataDir: 'kept' })).toMatch(/dataDir is relative.* Write dataDir=\/.*\/kept$/);
  expect(await problems()).toBe('');
});

test('a relative dataDir keeps its escaped backslashes', async () => {
  const name = String.raw`D:\zookeeper\data`;
  fs.mkdirSync(join(cwd, name));
  await runApache();
  expect(await problems({ dataDir: name.replaceAll('\\', '\\\\') })).toContain(
    `would use ${join(process.cwd(), name)}.`,
  );
});

test('a relative dataDir with an escape is read as the server reads it', async () => {
  fs.mkdirSync(join(cwd, 'données'));
  await runApache();
  fs.writeFileSync(join(cwd, 'conf/zoo.cfg'), `# é\ndataDir=donn\\u00e9es\nclientPort=${ports[0]}\n`, 'latin1');
  expect(await doctor()).toContain(`would use ${join(process.cwd(), 'données')}.`);
});

test.each<[string, () => Settings, boolean]>([
  ['nothing', () => ({}), false],
  ['a client address', () => ({ clientPortAddress: '192.0.2.1' }), true],
  ["a member's address", () => member(ports[1], ports[2], '192.0.2.1'), true],
  ['a directory', () => ({ dataDir: join(cwd, 'new'), 'datadir.autocreate': 'false' }), true],
])('if this machine lacks %s, a failure says that the file may be meant for another', async (_, change, isSaid) => {
  await problems(change());
  expect(/^note .*If the server runs on another machine/m.test(await doctor())).toBe(isSaid);
});
