// The decisions of the chart's commands. tests/packaging/chart runs them with real servers.

import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { connect, digestMd5 } from '@corral/client';
import { loadConfig } from '@corral/config';
import { startServer } from '@corral/server';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { corral as command } from '../../../harness/places.ts';
import { run } from '../../../harness/process.ts';
import { tempDir } from '../../../harness/scoped.ts';
import { corralBesideServer } from '../corral.ts';
import { membersIn } from '../../../../packages/cli/src/commands/kubernetes/mounted.ts';
import { askPeer, serveState } from '../../../../packages/cli/src/commands/kubernetes/peers.ts';
import { prepare } from '../../../../packages/cli/src/commands/kubernetes/start.ts';

const corral = corralBesideServer();
const lines = (count: number, first = 1): string[] =>
  Array.from({ length: count }, (_, at) => `server.${first + at}=zk-${at}.zk.invalid:2888:3888;2181`);

let root = '';
const at = (name: string): string => join(root, name);
function put(files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(at(name)), { recursive: true });
    writeFileSync(at(name), text);
  }
}
const listOf = (count: number) => ({ 'etc/members': lines(count).join('\n'), 'etc/founders': lines(count).join('\n') });

beforeEach(() => {
  root = tempDir();
  mkdirSync(at('keys'));
  put({ 'etc/zoo.cfg': 'clientPort=2181\n', 'etc/super-password': 'secret', ...listOf(3) });
});

describe('the start of a pod', () => {
  const prepared = (ip = '10.0.0.1') =>
    prepare('zk-1', { ip, config: at('etc'), dataDir: at('data'), keys: at('keys') });
  const loaded = (ip?: string) => loadConfig({ argv: prepared(ip).argv, env: {}, cwd: '/' });
  const voters = () => [...loaded().ensemble!.config.members.keys()];
  const ownList = () => ({
    'data/zoo.cfg': `tickTime=1\ndynamicConfigFile=${at('data/zoo.cfg.dynamic.100000000')}\n`,
    'data/zoo.cfg.dynamic.100000000': lines(2).join('\n'),
  });

  it('gives an empty volume its id and the current initial members, but no initialize marker', () => {
    expect([loaded().config.myId, voters()]).toEqual([2, [1, 2, 3]]);
    put(listOf(5));
    expect(voters()).toEqual([1, 2, 3, 4, 5]);
    expect(existsSync(at('data/initialize'))).toBe(false);
  });

  it('takes the settings from the chart, and the members from the volume once it has them', () => {
    put({ ...ownList(), 'etc/zoo.cfg': 'tickTime=777' });
    expect([loaded().config.tickTimeMs, voters()]).toEqual([777, [1, 2]]);
  });

  it('starts a member that a rejected upgrade has taken off the list', () => {
    put({ ...ownList(), ...listOf(1) });
    expect([loaded().config.myId, voters()]).toEqual([2, [1, 2]]);
  });

  it('waits for one more founder if a rollback has left volumes beyond the last pod', () => {
    put({ 'etc/volumes': lines(5).join('\n') });
    expect(voters()).toEqual([1, 2, 3, 4]);
    put({ 'etc/volumes': lines(2).join('\n') });
    expect(voters()).toEqual([1, 2, 3]);
  });

  it('opens the HTTP ports for the kind of address that the pod has', () => {
    expect(loaded().config).toMatchObject({ adminAddress: '0.0.0.0', metricsAddress: '0.0.0.0' });
    expect(loaded('fd00::1').config).toMatchObject({ adminAddress: '::', metricsAddress: '::' });
    expect(() => prepared('$(POD_IP)')).toThrow('expected an IP address');
  });

  it('restarts for changed initial members only until the ensemble has formed', () => {
    const { refresh } = prepared();
    expect(refresh()).toBe(true);
    put(listOf(5));
    expect(refresh()).toBe(false);
    put(ownList());
    expect(refresh()).toBe(true);
  });

  it('follows a renewed certificate', () => {
    put({ 'etc/members-tls/tls.key': 'key', 'etc/members-tls/tls.crt': 'old' });
    const { refresh } = prepared();
    put({ 'etc/members-tls/tls.crt': 'new' });
    refresh();
    expect(readFileSync(at('keys/members-tls.pem'), 'utf8')).toBe('key\nnew');
  });

  it('takes a password literally that looks like more users, and keeps passwords off the volume', async () => {
    const password = String.raw`x" user_evil="y\"; }; \101`;
    put({ 'etc/client-users': 'ann,bob', 'etc/client-passwords': `other,${password}` });
    prepared();
    expect(readFileSync(at('data/zoo.cfg'), 'utf8')).not.toMatch(/secret|other|Digest/);
    const jaas = { 'java.security.auth.login.config': at('keys/jaas.conf') };
    const server = await startServer({ clientPort: 0, dataDir: at('other'), ...jaas });
    onTestFinished(() => server.stop());
    const logIn = (username: string, password: string) =>
      connect(`127.0.0.1:${server.port}`, { sasl: digestMd5({ username, password }) });
    await (await logIn('bob', password)).close();
    await expect(logIn('evil', 'y')).rejects.toMatchObject({ code: 'AuthFailed' });
  });

  it('names a security setting in JAVA_TOOL_OPTIONS as a reason to refuse', async () => {
    put({ 'etc/zoo.cfg': 'tickTime=invalid' }); // no server starts, even if the variable is overlooked
    const args = [command, 'kubernetes', 'start', 'zk-1', '--config=etc', '--data-dir=data', '--keys=keys'];
    const env = { JAVA_TOOL_OPTIONS: '-Dzookeeper.audit.enable=true' };
    await expect(run(process.execPath, args, { cwd: root, env })).rejects.toThrow('JAVA_TOOL_OPTIONS is not applied');
  });

  it.each([
    ['zk-3', {}, 'kubectl scale does not change the members'],
    ['zk-1', { 'data/myid': '3\n' }, 'belongs to server 3, but zk-1 is server 2'],
    ['zk-1', { 'etc/zoo.cfg': 'a=b\n standaloneEnabled = true' }, 'remove standaloneEnabled'],
    ['zk-1', { 'etc/zoo.cfg': 'server.9=a:1:2' }, 'remove server.9'],
    ['zk-1', { 'etc/members': 'server.1=zk-1' }, 'etc/members: '],
    ['zk-1', { 'etc/super-password': 'secret\n' }, 'without a line break'],
    ['zk-1', { 'etc/super-password': '' }, 'expected a password'],
    ['zk-1', { 'etc/client-users': 'a,b', 'etc/client-passwords': 'x' }, 'expected 2 passwords'],
    ['zk-1', { 'etc/client-users': 'super', 'etc/client-passwords': 'x' }, '"super" is taken'],
    ['zk-1', { 'etc/member-user': 'member' }, 'member-password: no such file'],
  ])('is refused for %s with %o', async (pod, files, message) => {
    put(files);
    const flags = ['--config', at('etc'), '--data-dir', at('data'), '--keys', at('keys')];
    const ran = await corral(['kubernetes', 'start', pod, ...flags]);
    expect(ran).toMatchObject({ code: 2, err: expect.stringContaining(message) });
    expect(existsSync(at('data/zoo.cfg'))).toBe(false);
  });
});

it('does not take a pod for another one whose address it has inherited', async () => {
  const server = await startServer({ clientPort: 0, dataDir: at('data') });
  onTestFinished(() => server.stop());
  const [own, other] = membersIn(lines(2).join('\n').replaceAll('2181', String(server.port)), '');
  const listener = await serveState(own, 0, '127.0.0.1', () => 'terminating');
  onTestFinished(() => void listener.close());
  const { port } = listener.address() as AddressInfo;
  expect(await askPeer(own, port, '127.0.0.1')).toEqual({ state: 'terminating', problem: undefined });
  expect(await askPeer(other, port, '127.0.0.1')).toEqual({ problem: 'another pod has its address' });
});

describe('scaling', () => {
  const scale = (...args: string[]) => corral(['kubernetes', 'scale', '--config', at('etc'), '--wait', '1ms', ...args]);

  it('lets an upgrade pass that takes no pod away, even if the ensemble is down or not there yet', async () => {
    for (const count of [3, 5]) expect((await scale('--down-only', ...lines(count))).code).toBe(0);
    rmSync(at('etc'), { recursive: true });
    expect((await scale('--down-only', ...lines(1))).code).toBe(0);
  });

  it('stops an upgrade that takes pods away from an ensemble that it cannot reach', async () => {
    expect(await scale('--down-only', ...lines(1))).toMatchObject({
      code: 124,
      err: expect.stringContaining('scaling the ensemble timed out'),
    });
  });

  it('stops an upgrade that gives the pods other ids', async () => {
    const ran = await scale('--down-only', ...lines(3, 2));
    expect(ran).toMatchObject({ code: 2, err: expect.stringContaining('minServerId and clusterDomain cannot change') });
  });
});
