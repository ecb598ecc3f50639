// Checks the output of `corral init`, and that deploy/ matches it. After changing a template, run this file with
// `vitest -u`.

import { spawnSync } from 'node:child_process';
import { chmod, mkdir, mkdtemp, readFile, readdir, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { loadConfig } from '@corral/config';
import { parseMember } from '@corral/protocol';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { run } from '../../run.ts';
import { deployFiles } from './files.ts';

const deploy = fileURLToPath(new URL('../../../../../deploy', import.meta.url));
let dir = '';
beforeEach(async () => {
  dir = await mkdtemp(join(tmpdir(), 'corral-init-'));
});
afterEach(() => rm(dir, { recursive: true, force: true }));

const init = (...args: readonly string[]) => initOn(false, args);

async function initOn(isTTY: boolean, args: readonly string[]) {
  let out = '';
  let err = '';
  const code = await run(['init', '--dir', dir, ...args], {
    env: {},
    stdout: { isTTY, write: (text) => (out += String(text)) },
    stderr: { write: (text) => (err += text) },
    stdin: Object.assign(Readable.from([]) as AsyncIterable<string>, { isTTY: false }),
    readFile: () => Promise.reject(new Error('nothing to read')),
    interrupted: () => new AbortController().signal,
    written: () => Promise.resolve(),
  });
  return { code, out, err };
}
const text = (...path: string[]): Promise<string> => readFile(join(dir, ...path), 'utf8');

describe('corral init', () => {
  it('writes a directory per machine, with the same members in each', async () => {
    const { code, out, err } = await init(
      '--ensemble',
      '3',
      '--observers',
      '1',
      '--hosts',
      'zk1,zk2,10.0.0.3,[fd00::4]',
    );
    expect({ code, err }).toEqual({ code: 0, err: `Next steps: ${join(dir, 'README.txt')}\n` });
    const written = await readdir(dir, { recursive: true, withFileTypes: true });
    expect(out.trimEnd().split('\n')).toHaveLength(written.filter((entry) => entry.isFile()).length);
    const lines = async (id: number): Promise<string[]> =>
      (await text(`server-${id}`, 'zoo.cfg')).split('\n').filter((line) => line.startsWith('server.'));
    expect(await lines(1)).toEqual([
      'server.1=zk1:2888:3888:participant;0.0.0.0:2181',
      'server.2=zk2:2888:3888:participant;0.0.0.0:2181',
      'server.3=10.0.0.3:2888:3888:participant;0.0.0.0:2181',
      'server.4=[fd00::4]:2888:3888:observer;0.0.0.0:2181',
    ]);
    for (const line of await lines(4)) parseMember(Number(line[7]), line.slice(9));
    expect(await lines(4)).toEqual(await lines(1));
    expect(await text('server-4', 'zoo.cfg')).toContain('peerType=observer');
    expect(await text('server-2', 'data', 'myid')).toBe('2\n');
  });

  it('prints one line for each directory on a terminal', async () => {
    const { out } = await initOn(true, ['--ensemble', '3']);
    const parts = ['server-1', 'server-2', 'server-3', join('certs', 'members'), 'docker', 'kubernetes'];
    expect(out.match(/^.*?(?= {2})/gm)).toEqual(parts.map((part) => join(dir, part)));
  });

  it('names every file in its JSON output', async () => {
    const { files } = JSON.parse((await init('--ensemble', '3', '--tls', '-o', 'json')).out) as { files: string[] };
    const written = await readdir(dir, { recursive: true, withFileTypes: true });
    expect(files).toHaveLength(written.filter((entry) => entry.isFile()).length);
  });

  it('writes no file initialize, with which a reinstalled member would vote while it is empty', async () => {
    await init('--ensemble', '3', '--data-log-dir', '/log');
    expect((await readdir(dir, { recursive: true })).filter((name) => name.endsWith('initialize'))).toEqual([]);
  });

  it('lets the service write to both directories', async () => {
    await init('--ensemble', '3', '--data-log-dir', '/log');
    expect(await text('server-1', 'corral.service')).toContain('ReadWritePaths=/var/lib/corral /log\n');
  });

  it('documents the settings for console.members, but opens no port by default', async () => {
    await init('--ensemble', '3', '--hosts', 'zk1,10.0.0.2,[fd00::3]');
    const forMachines = (await text('README.txt')).replace('=TOKEN', `=${'a'.repeat(48)}`);
    const zooCfg = await text('server-1', 'zoo.cfg');
    expect(zooCfg).not.toMatch(/admin\.|console\./);
    const configOf = (part: string) => {
      const lines = part.match(/(?<=^ +)(admin|console)\.\w+=.*$/gm)!;
      const files = new Map([
        [resolve('/zoo.cfg'), zooCfg + lines.join('\n')],
        [resolve('/var/lib/corral/myid'), '1'],
      ]);
      return loadConfig({ argv: ['/zoo.cfg'], env: {}, cwd: '/', readFile: (path) => files.get(path) }).config;
    };
    expect(configOf(forMachines)).toMatchObject({
      adminAddress: '::',
      adminPortUnification: true,
      consoleMembers: ['1=https://zk1:8080', '2=https://10.0.0.2:8080', '3=https://[fd00::3]:8080'],
      consoleToken: expect.anything(),
    });
  });

  it.each([[[]], [['--reconfig']], [['--no-member-tls']]])(
    'with --tls %j opens the admin port by one key, which 0.3.0 ignores, and says so',
    async (flags) => {
      const { err } = await init('--ensemble', '3', '--tls', ...flags);
      expect(err).toContain('open the admin port, 8080, to other machines');
      const zooCfg = await text('server-1', 'zoo.cfg');
      expect(zooCfg.match(/^(admin|console)\..*/gm)).toEqual(['admin.certificates=clients']);
      const files = new Map([
        [resolve('/zoo.cfg'), zooCfg],
        [resolve('/var/lib/corral/myid'), '1'],
      ]);
      const loaded = loadConfig({ argv: ['/zoo.cfg'], env: {}, cwd: '/', readFile: (path) => files.get(path) });
      expect(loaded).toMatchObject({ config: { adminAddress: '::' }, ignored: [], notices: [] });
      expect(await text('kubernetes', 'corral.yaml')).toContain('admin.certificates=clients');
      expect(await text('README.txt')).not.toContain('console.token');
      expect(await text('README.txt')).toMatch(/Anyone gets probes[^]*admin\.serverAddress=127\.0\.0\.1/);
    },
  );

  it('overwrites nothing without --force', async () => {
    await init('--ensemble', '3');
    await writeFile(join(dir, 'server-1', 'zoo.cfg'), 'mine');
    expect(await init('--ensemble', '3')).toMatchObject({ code: 2, err: expect.stringContaining('--force') });
    expect(await text('server-1', 'zoo.cfg')).toBe('mine');
    const key = join(dir, 'server-1', 'tls', 'members.pem');
    await chmod(key, 0o644);
    expect((await init('--ensemble', '3', '--force')).code).toBe(0);
    expect(await text('server-1', 'zoo.cfg')).not.toBe('mine');
    if (process.platform !== 'win32') expect((await stat(key)).mode & 0o777).toBe(0o600);
  });

  it('starts the installed command, and a clone only when one is named', async () => {
    const flags = ['--ensemble', '3', '--no-member-tls', '--force'];
    await init(...flags);
    expect(await text('server-1', 'corral.service')).toContain('ExecStart=corral server /etc/corral/zoo.cfg\n');
    expect(await text('README.txt')).not.toContain('clone');
    await init(...flags, '--install-dir', '/srv/clone');
    expect(await text('server-1', 'corral.service')).toContain('node /srv/clone/packages/cli/bin/corral.js server');
  });

  it.each([
    ['--ensemble 1', 'survives no failure'],
    ['--ensemble three', 'expected a number'],
    ['--ensemble 3 --hosts a,b', 'names 2, but there are 3'],
    ['--ensemble 3 --hosts a,b,a', 'a is listed twice'],
    ['--ensemble 3 --hosts a,b,c:2181', 'without ports'],
    ['--ensemble 3 --hosts a,b,localhost', 'corral dev'],
    ['--ensemble 3 --hosts a,b,300.1.1.1', 'not an IPv4 address'],
    ['--ensemble 3 --hosts a,b,c_$', 'neither a host name'],
    ['--ensemble 3 --client-port 70000', 'from 1 to 65535'],
    ['--ensemble 3 --quorum-port 2181', 'must differ'],
    ['--ensemble 3 --data-dir data', 'absolute path'],
    ['--ensemble 3 --user root', 'other than root'],
  ])('refuses %s', async (args, message) => {
    expect(await init(...args.split(' '))).toMatchObject({ code: 2, err: expect.stringContaining(message) });
    expect(await readdir(dir)).toEqual([]);
  });

  it('warns of placeholder host names and an even number of voters', async () => {
    const { err } = await init('--ensemble', '4');
    expect(err).toContain('placeholders');
    expect(err).toContain('no more failures than 3');
  });

  it('lets servers rewrite their configuration only when members may change', async () => {
    await init('--ensemble', '3', '--reconfig');
    expect(await text('server-1', 'zoo.cfg')).toContain('reconfigEnabled=true');
    expect(await text('server-1', 'corral.service')).toContain('ReadWritePaths=/var/lib/corral /etc/corral\n');
  });
});

it('the manifest has the partition that Kubernetes 1.37 needs, and client certificates last five years', async () => {
  await init('--ensemble', '3', '--tls');
  expect(await text('kubernetes', 'corral.yaml')).toContain('rollingUpdate: { partition: 0 }');
  expect(await text('README.txt')).toContain('corral certs issue NAME --days 1825');
});

it('deploy/ matches the templates', async () => {
  for (const [name, content] of deployFiles()) await expect(content).toMatchFileSnapshot(join(deploy, name));
});

interface Resource {
  data: Record<string, string>;
  spec: { template: { spec: { containers: { command: string[]; env: { name: string; value: string }[] }[] } } };
}

const withSh = it.skipIf(process.platform === 'win32');

withSh.each(['--no-member-tls', '--reconfig'])(
  'a pod of the manifest with %s loads its configuration',
  async (flag) => {
    await init('--ensemble', '3', flag);
    const manifest = (await text('kubernetes', 'corral.yaml'))
      .replace(/\/data\b/g, `${dir}/data`)
      .replaceAll('/etc/corral/', `${dir}/`);
    const resources = parseAllDocuments(manifest).map((document) => document.toJS() as Resource);
    await mkdir(join(dir, 'data'));
    for (const [name, content] of Object.entries(resources[0].data)) await writeFile(join(dir, name), content);
    const prepare = (POD_NAME: string): number | null =>
      spawnSync('sh', [join(dir, 'prepare.sh')], { env: { ...process.env, POD_NAME } }).status;
    expect(['corral-1', 'corral-1', 'corral-2'].map(prepare)).toEqual([0, 0, 1]);

    const [container] = resources.at(-1)!.spec.template.spec.containers;
    const env: Record<string, string> = {};
    for (const [, name, value] of (await text('docker', 'Dockerfile')).matchAll(/^ +(\w+)=(\S+)/gm)) env[name] = value;
    for (const { name, value } of container.env) env[name] = value;
    expect(loadConfig({ argv: container.command.slice(2), env, cwd: dir })).toMatchObject({
      config: { serverId: 2, dataLogDir: join(dir, 'data'), quorumListenOnAllIps: true },
      ignored: [],
    });
  },
);

it.each([
  ['3888', 3889],
  ['3889', 3890],
])('with election port %s, the pods of the manifest coordinate their stops on port %i', async (election, port) => {
  await init('--ensemble', '3', '--no-member-tls', '--election-port', election);
  const [policy, statefulSet] = (await text('kubernetes', 'corral.yaml')).split('---\n').slice(-2);
  expect(policy.split('- from:')[1]).toContain(`{ port: ${port} }`);
  expect(statefulSet).toContain(`{ name: POD_STATE_PORT, value: '${port}' }`);
});
