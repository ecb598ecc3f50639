import { inspect } from 'node:util';
import { describe, expect, it } from 'vitest';
import { Security } from '@corral/security';
import { loadConfig } from './load.ts';
import type { LoadedConfig } from './load.ts';

const load = (env: Record<string, string>, files: Readonly<Record<string, string>> = {}): LoadedConfig =>
  loadConfig({ argv: [], env, cwd: '/srv', readFile: (path) => files[path] });

const three = 'server.1=a:2888:3888;2181 server.2=b:2888:3888;2181 server.3=c:2888:3888;2181';

describe('variables of the official image', () => {
  it('name both data directories', () => {
    const { config } = load({ ZOO_DATA_DIR: '/data', ZOO_DATA_LOG_DIR: '/datalog', ZOO_TICK_TIME: '2000' });
    expect(config).toMatchObject({ dataDir: '/data', dataLogDir: '/datalog', tickTimeMs: 2000 });
  });

  it('are not set when they are empty', () => {
    const names = 'ZOO_MY_ID ZOO_SERVERS ZOO_TICK_TIME ZOO_CFG_EXTRA ZOO_CONF_DIR ZOO_DATA_DIR ZOO_PORT_NUMBER'.split(
      ' ',
    );
    const { config, ensemble, ignored } = load(
      Object.fromEntries(names.map((name) => [name, ' '.repeat(name.length % 2)])),
    );
    expect(config).toMatchObject({ clientPort: 2181, dataDir: '/srv/data', myId: undefined });
    expect([ensemble, ignored]).toEqual([undefined, []]);
  });

  it('make a member, which is server 1 unless ZOO_MY_ID or a file says otherwise', () => {
    const id = (env: Record<string, string>, files = {}): number | undefined => load(env, files).ensemble?.sid;
    expect(id({ ZOO_SERVERS: three })).toBe(1);
    expect(id({ ZOO_SERVERS: three, ZOO_MY_ID: '2' })).toBe(2);
    expect(id({ ZOO_SERVERS: three, ZOO_MY_ID: '2' }, { '/srv/data/myid': '3' })).toBe(3);
  });

  it('set an id that later variables cannot change', () => {
    const first = load({ ZOO_SERVERS: three, ZOO_MY_ID: '2' });
    expect([first.config.myId, first.isNewId]).toEqual([2, true]);
    const later = load({ ZOO_SERVERS: three, ZOO_MY_ID: '3' }, { '/srv/data/myid': '2\n' });
    expect([later.ensemble?.sid, later.isNewId]).toEqual([2, false]);
    expect(later.notices).toEqual([
      'ZOO_MY_ID=3 is ignored: /srv/data/myid contains 2, and the id of existing data cannot change',
    ]);
    expect(load({ ZOO_SERVERS: three, ZOO_MY_ID: '2' }, { '/srv/data/myid': '2\n' }).notices).toEqual([]);
  });

  it('are overridden by a file in ZOO_CONF_DIR, except for the server id', () => {
    const file = `dataDir=/kept\n${three.replaceAll(' ', '\n')}\ninitLimit=5\nsyncLimit=2\n`;
    const { config, ensemble, ignored } = load(
      { ZOO_CONF_DIR: '/conf', ZOO_DATA_DIR: '/data', ZOO_MY_ID: '2' },
      { '/conf/zoo.cfg': file },
    );
    expect([config.dataDir, ensemble?.sid, ignored.map(({ key }) => key)]).toEqual(['/kept', 2, ['ZOO_DATA_DIR']]);
  });

  it('open the admin server to the network unless that file names an address', () => {
    const env = { ZOO_CONF_DIR: '/conf', ZOO_ADMIN_SERVER_ADDRESS: '0.0.0.0' };
    const loaded = (more: string) => load(env, { '/conf/zoo.cfg': `dataDir=/data\nclientPort=2181\n${more}` });
    expect(loaded('')).toMatchObject({ config: { adminAddress: '0.0.0.0' }, ignored: [] });
    expect(loaded('admin.serverAddress=127.0.0.1').config.adminAddress).toBe('127.0.0.1');
  });

  it('create an ensemble of one if standalone mode is disabled', () => {
    const { ensemble, config } = load({ ZOO_STANDALONE_ENABLED: 'false', ZOO_CONF_DIR: '/conf' });
    expect([ensemble?.sid, ensemble?.config.members.size, config.clientPort]).toEqual([1, 1, 2181]);
  });

  it('may separate servers by commas, and name a file that lists them', () => {
    const { ensemble } = load({ ZOO_SERVERS: three.replaceAll(' ', ', '), ZOO_MY_ID: '2' });
    expect(ensemble?.config.members.size).toBe(3);
    const files = { '/run/id': '2\n', '/run/members': three.replaceAll(' ', '\n') };
    const named = load({ ZOO_CFG_EXTRA: 'dynamicConfigFile=/run/members', ZOO_MY_ID_FILE: '/run/id' }, files);
    expect([named.ensemble?.sid, named.ensemble?.config.members.size, named.ignored]).toEqual([2, 3, []]);
  });

  it('are reported if unknown', () => {
    expect(load({ ZOO_TICKTIME: '1' }).ignored.map(({ key }) => key)).toEqual(['ZOO_TICKTIME']);
  });
});

describe('variables of Bitnami’s image', () => {
  it('are settings of the same meaning', () => {
    const { config } = load({
      ZOO_PORT_NUMBER: '2281',
      ZOO_ENABLE_ADMIN_SERVER: 'yes',
      ZOO_ADMIN_SERVER_ADDRESS: '0.0.0.0',
      ZOO_AUTOPURGE_INTERVAL: '6',
      ZOO_CFG_snapCount: '5000',
      ZOO_ENABLE_PROMETHEUS_METRICS: 'yes',
    });
    expect(config).toMatchObject({ clientPort: 2281, adminEnabled: true, adminAddress: '0.0.0.0' });
    expect(config).toMatchObject({ purgeIntervalHours: 6, snapCount: 5000 });
    expect(config.metricsProvider).toMatch(/PrometheusMetricsProvider$/);
  });

  it('list members by position or by id; a single one is standalone', () => {
    const sids = (servers: string, id = '1'): number[] => [
      ...(load({ ZOO_SERVERS: servers, ZOO_SERVER_ID: id }).ensemble?.config.members.keys() ?? []),
    ];
    expect(sids('a:2888:3888,b:2888:3888,c:2888:3888')).toEqual([1, 2, 3]);
    expect(sids('a:2888:3888::5 b:2888:3888:observer::7 c:2888:3888::9', '5')).toEqual([5, 7, 9]);
    expect(sids('a:2888:3888')).toEqual([]);
    expect(sids('[fd00::1]:2888:3888,[fd00::2]:2888:3888')).toEqual([1, 2]);
  });

  it('that enable security fail startup without its files', () => {
    for (const name of [
      'ZOO_TLS_CLIENT_ENABLE',
      'ZOO_TLS_QUORUM_ENABLE',
      'ZOO_ENABLE_AUTH',
      'ZOO_ENABLE_QUORUM_AUTH',
    ]) {
      expect(() => new Security(load({ [name]: 'yes', ZOO_SERVERS: 'a:1:2,b:1:2', ZOO_SERVER_ID: '1' })), name).toThrow(
        / needs |there are no users/,
      );
      expect(load({ [name]: 'no' }).ignored, name).toEqual([]);
    }
  });

  it('open a TLS port in addition to the plaintext one', () => {
    const { config, ignored } = load({
      ZOO_TLS_CLIENT_ENABLE: 'yes',
      ZOO_TLS_CLIENT_AUTH: 'none',
      ZOO_TLS_CLIENT_KEYSTORE_FILE: '/own.jks',
      ZOO_TLS_CLIENT_KEYSTORE_PASSWORD: 'a=b',
    });
    expect(config).toMatchObject({ clientPort: 2181, secureClientPort: 3181, 'ssl.clientAuth': 'none' });
    expect([config['ssl.keyStore'], config['ssl.keyStorePassword']?.reveal(), ignored]).toEqual([
      '/own.jks',
      'a=b',
      [],
    ]);
  });

  it('name the users of clients and members, whose passwords are never shown', () => {
    const loaded = load(
      {
        ZOO_SERVERS: three,
        ZOO_ENABLE_AUTH: 'yes',
        ZOO_SERVER_USERS: 'alice, bob',
        ZOO_SERVER_PASSWORDS_FILE: '/passwords',
        ZOO_ENABLE_QUORUM_AUTH: 'yes',
        ZOO_QUORUM_SERVER_USERS: 'zk',
        ZOO_QUORUM_SERVER_PASSWORDS: 'hush3',
        ZOO_QUORUM_LEARNER_USER: 'zk',
        ZOO_QUORUM_LEARNER_PASSWORD: 'hush3',
      },
      { '/passwords': 'hush1;hush2\n' },
    );
    const security = new Security(loaded);
    expect([...security.userNames()]).toEqual(['alice', 'bob']);
    expect(security.memberLogins?.()).toMatchObject({ own: { username: 'zk', password: 'hush3' }, isRequired: true });
    expect(inspect(loaded, { depth: null })).not.toContain('hush');
  });

  it('use a volume at Bitnami’s path, unless /data has data too', () => {
    const env = { ZOO_DATA_DIR: '/data', ZOO_DATA_LOG_DIR: '/datalog' };
    const mounted = (path: string) => ({ '/proc/self/mountinfo': `1 0 0:1 / / ro\n2 1 8:1 /volume ${path} rw\n` });
    const dir = '/bitnami/zookeeper/data';
    for (const path of ['/bitnami', '/bitnami/zookeeper', dir])
      expect(load(env, mounted(path)).config).toMatchObject({ dataDir: dir, dataLogDir: dir });
    expect(load(env, mounted('/bitnami/kafka')).config.dataDir).toBe('/data');
    expect(load({ ZOO_DATA_DIR: '/mine' }, mounted(dir)).config.dataDir).toBe('/mine');
    const files: Record<string, string> = mounted(dir);
    const both = { argv: [], env, cwd: '/', readFile: (path: string) => files[path], listDir: () => ['version-2'] };
    expect(() => loadConfig(both)).toThrow('/data holds data, and a volume is mounted');
  });
});

describe('invalid variables', () => {
  it.each([
    [{ ZOO_MY_ID: '1', ZOO_SERVER_ID: '2' }, 'ZOO_MY_ID=1 contradicts ZOO_SERVER_ID=2'],
    [{ ZOO_ADMINSERVER_ENABLED: 'true', ZOO_ENABLE_ADMIN_SERVER: 'no' }, 'contradicts ZOO_ENABLE_ADMIN_SERVER=no'],
    [{ ZOO_AUTOPURGE_PURGEINTERVAL: '1', ZOO_AUTOPURGE_INTERVAL: '0' }, 'contradicts ZOO_AUTOPURGE_INTERVAL=0'],
    [{ ZOO_ENABLE_AUTH: 'yes', ALLOW_EMPTY_PASSWORD: 'yes' }, 'ALLOW_EMPTY_PASSWORD=yes contradicts'],
    [{ ZOO_SERVER_ID: '1', ALLOW_ANONYMOUS_LOGIN: 'no' }, 'ALLOW_ANONYMOUS_LOGIN=no needs ZOO_ENABLE_AUTH=yes'],
    [{ ZOO_ENABLE_AUTH: 'ys' }, 'ZOO_ENABLE_AUTH=ys: expected yes or no'],
    [{ ZOO_SERVERS: 'server.1=a:2888:3888;2181 b:2888:3888' }, 'have different forms'],
    [{ ZOO_SERVERS: 'a:2888:3888::2,b:2888:3888' }, 'have different forms'],
    [{ ZOO_SERVER_USERS: 'a,b', ZOO_SERVER_PASSWORDS: 'c' }, 'each user needs one password'],
    [{ ZOO_SERVER_PASSWORDS_FILE: '/none' }, 'ZOO_SERVER_PASSWORDS_FILE=/none: there is no such file'],
  ])('%j fail startup', (env, problem) => expect(() => load(env)).toThrow(problem));

  it('do not include two names that agree', () => {
    const env = { ZOO_ADMINSERVER_ENABLED: 'false', ZOO_ENABLE_ADMIN_SERVER: 'no', ALLOW_ANONYMOUS_LOGIN: 'yes' };
    expect(load(env).config.adminEnabled).toBe(false);
  });

  it('are ignored with a configuration file, except for the server id', () => {
    const files = { '/conf/zoo.cfg': 'dataDir=/data\nclientPort=2181\n' };
    expect(load({ ZOO_CONF_DIR: '/conf', ZOO_RECONFIG_ENABLED: 'maybe' }, files).ignored).toHaveLength(1);
    expect(() => load({ ZOO_CONF_DIR: '/conf', ZOO_MY_ID_FILE: '/none' }, files)).toThrow('no such file');
    const two = { ...files, '/opt/bitnami/zookeeper/conf/zoo.cfg': '' };
    expect(() => load({ ZOO_CONF_DIR: '/conf' }, two)).toThrow('both exist');
  });
});
