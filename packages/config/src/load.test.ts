import { createHash } from 'node:crypto';
import { inspect } from 'node:util';
import { describe, expect, it } from 'vitest';
import { metricsReference } from '@corral/server/command';
import { serverHelp } from './server-help.ts';
import { load, loadFile, minimal, problemsOf } from './testing/loading.ts';
import { ignoredKeys } from './settings-ignored.ts';
import { valueText } from './format-value.ts';
import { rows } from './sources.ts';

const tls = '\nsecureClientPort=2281\nssl.keyStore.location=k\nssl.trustStore.location=t';

describe('a wrong value', () => {
  const cases: readonly (readonly [string, string])[] = [
    ['tickTime=abc', 'tickTime=abc: expected a whole number of milliseconds, at least 1'],
    ['tickTime=0', 'tickTime=0: expected a whole number of milliseconds, at least 1'],
    ['tickTime=', 'tickTime=: expected a whole number of milliseconds, at least 1'],
    ['maxClientCnxns=99999999999', 'maxClientCnxns=99999999999: expected a whole number'],
    ['secureClientPort=70000', 'secureClientPort=70000: expected a port number from 0 to 65535'],
    ['reconfigEnabled=yes', 'reconfigEnabled=yes: expected true or false'],
    ['peerType=learner', 'peerType=learner: expected one of participant, observer'],
    ['clientPortAddress=a b', 'clientPortAddress=a b: expected a host name or an IP address'],
    ['server.9007199254740992=h:1:2', 'server.9007199254740992: expected server.N with N from 0 to 9007199254740991'],
    [
      'server.1=h:1',
      'server.1: "h:1" is not of the form host:quorumPort:electionPort[:participant|observer][;[host:]clientPort][;[host:]secureClientPort] with ports from 1 to 65535',
    ],
    ['maxClientCnxns=1\\u001b[2J\\u000a2', 'maxClientCnxns=1\\u001b[2J\\u000a2: expected a whole number'],
    ['minSessionTimeout=90000', 'minSessionTimeout=90000: expected at most maxSessionTimeout=60000'],
    ['admin.commandURL=/a b', 'admin.commandURL=/a b: expected a path like /commands'],
    [
      `ssl.ocsp=true${tls}`,
      'ssl.ocsp=true: not supported by this version, and starting without it would be less safe ' +
        'than what was asked for. Remove it: ssl.crl.location checks for revocation',
    ],
  ];
  for (const [line, message] of cases) {
    it(`is refused with its location: ${line}`, () => {
      expect(problemsOf(() => loadFile(line))).toEqual([`/srv/zoo.cfg:3: ${message}`]);
    });
  }

  it('is reported together with all others', () => {
    expect(problemsOf(() => load(['--client-port', 'x', '-DmaxClientCnxns=y', '--wrong']))).toEqual([
      '--wrong: unknown argument; corral server --help lists them',
      '-DmaxClientCnxns: maxClientCnxns=y: expected a whole number',
      '--client-port: clientPort=x: expected a port number from 0 to 65535',
    ]);
  });

  it('of an unknown argument is not taken for the configuration file', () => {
    expect(problemsOf(() => load(['--datadir', './data', '--wrong', '--client-port', 'x']))).toEqual([
      '--datadir: unknown argument; corral server --help lists them',
      '--wrong: unknown argument; corral server --help lists them',
      '--client-port: clientPort=x: expected a port number from 0 to 65535',
    ]);
  });

  it('is a problem where something required is missing', () => {
    expect(problemsOf(() => load(['zoo.cfg'], { '/srv/zoo.cfg': 'tickTime=2000' }))).toEqual([
      '/srv/zoo.cfg: dataDir: required',
      '/srv/zoo.cfg: clientPort: required, unless secureClientPort or server.N sets one',
    ]);
    expect(problemsOf(() => load(['zoo.cfg'], { '/srv/zoo.cfg': 'dataDir=/d\nclientport=2181\nfoo=1' }))).toEqual([
      '/srv/zoo.cfg: clientPort: required, unless secureClientPort or server.N sets one',
      'clientport: unknown key; did you mean clientPort?',
    ]);
    // A value that cannot be used is not reported as missing as well.
    expect(problemsOf(() => load(['zoo.cfg'], { '/srv/zoo.cfg': 'dataDir=/d\nclientPort=99999' }))).toEqual([
      '/srv/zoo.cfg:2: clientPort=99999: expected a port number from 0 to 65535',
    ]);
    expect(problemsOf(() => load(['none.cfg']))).toEqual([
      '/srv/none.cfg: there is no such file; pass an existing file, or none to use the defaults',
    ]);
    expect(problemsOf(() => load(['a.cfg', 'b.cfg'], { '/srv/a.cfg': minimal }))).toEqual([
      'b.cfg: expected one configuration file, but a.cfg was already given',
    ]);
    expect(problemsOf(() => load(['--data-dir']))).toEqual(['--data-dir: expected a value']);
    expect(problemsOf(() => loadFile('a=\\u12'))).toEqual([
      '/srv/zoo.cfg:3: expected four hexadecimal digits after \\u',
    ]);
  });
});

describe('without a file', () => {
  it('a server has port 2181, ./data, the purge on and the admin port on loopback', () => {
    const { config, sources, ignored, notices } = load([]);
    expect(config).toMatchObject({ clientPort: 2181, dataDir: '/srv/data', dataLogDir: '/srv/data', tickTimeMs: 3000 });
    expect(config).toMatchObject({ minSessionTimeoutMs: 6000, maxSessionTimeoutMs: 60000, purgeIntervalHours: 1 });
    expect(config).toMatchObject({
      adminAddress: '127.0.0.1',
      adminPort: 8080,
      serverId: 0,
      juteMaxBufferExtra: 0xfffff,
    });
    expect(config.fourLetterWhitelist).toBeUndefined();
    expect([sources.tickTimeMs, ignored, notices]).toEqual(['default', [], []]);
  });

  it('the variables of the official image are read, and ZOO_CFG_EXTRA after them', () => {
    const { config, sources } = load(
      [],
      {},
      {
        ZOO_DATA_DIR: '/data',
        ZOO_TICK_TIME: '2000',
        ZOO_AUTOPURGE_PURGEINTERVAL: '0',
        ZOO_SERVERS: 'server.1=localhost:2888:3888;2182',
        ZOO_CFG_EXTRA: 'maxSessionTimeout=90000 admin.serverPort=8081',
        ZOO_MY_ID: '7',
      },
    );
    expect(config).toMatchObject({
      dataDir: '/data',
      tickTimeMs: 2000,
      purgeIntervalHours: 0,
      clientPort: 2182,
      myId: 7,
    });
    expect(config).toMatchObject({ maxSessionTimeoutMs: 90000, adminPort: 8081 });
    expect(sources.tickTimeMs).toBe('ZOO_TICK_TIME (environment)');
  });

  it('image variables are ignored with a configuration file, with a warning', () => {
    const files = { '/conf/zoo.cfg': minimal };
    const { config, ignored, configFile } = load([], files, { ZOO_CONF_DIR: '/conf', ZOO_TICK_TIME: '2000' });
    expect([config.tickTimeMs, configFile]).toEqual([3000, '/conf/zoo.cfg']);
    expect(ignored.map((entry) => entry.key)).toEqual(['ZOO_TICK_TIME']);
  });
});

describe('sources of settings', () => {
  it('precedence is flags, -D, the file, JVMFLAGS, as in Apache', () => {
    const files = { '/srv/zoo.cfg': `${minimal}snapCount=10\nmaxCnxns=1\nadmin.serverPort=1\n` };
    const env = {
      SERVER_JVMFLAGS: '-Xmx1g -Dzookeeper.snapCount=20 -Dzookeeper.maxCnxns=2 -Dzookeeper.commitLogCount=600',
      JVMFLAGS: '-Dzookeeper.commitLogCount=700',
      LOG_LEVEL: 'debug',
    };
    const { config, notices, ignored, sources } = load(
      ['--config', 'zoo.cfg', '-Dzookeeper.snapCount=30', '--admin-port=9'],
      files,
      env,
    );
    expect(config).toMatchObject({ snapCount: 30, maxCnxns: 1, adminPort: 9, logLevel: 'debug' });
    expect(config.commitLogCount).toBe(700);
    expect(sources).toMatchObject({ snapCount: '-Dzookeeper.snapCount', adminPort: '--admin-port' });
    expect(notices).toContain(
      '--admin-port: admin.serverPort was set before by /srv/zoo.cfg:5; the later value is used',
    );
    expect(ignored).toEqual([]);
  });

  it('the last duplicate key wins, with a warning', () => {
    const { config, notices } = loadFile('tickTime=1000\ntickTime=2000\n');
    expect(config.tickTimeMs).toBe(2000);
    expect(notices).toEqual(['/srv/zoo.cfg:4: tickTime was set before by /srv/zoo.cfg:3; the later value is used']);
  });

  it('unprefixed system properties cannot be set in the file, as in Apache', () => {
    const { config, ignored } = loadFile('jute.maxbuffer=4194304\nzookeeper.snapCount=5\n');
    expect([config.juteMaxBuffer, config.snapCount]).toEqual([0xfffff, undefined]);
    expect(ignored).toEqual([
      { key: 'jute.maxbuffer', reason: 'this key works only as a system property; start with -Djute.maxbuffer=…' },
      { key: 'zookeeper.snapCount', reason: 'in a configuration file the key is snapCount, without "zookeeper."' },
    ]);
    expect(load(['-Djute.maxbuffer=4194304']).config.juteMaxBuffer).toBe(4194304);
    expect(load(['-Dzookeeper.jute.maxbuffer=4194304']).config.juteMaxBuffer).toBe(0xfffff);
  });

  it('a system property needs its full name, as in Apache', () => {
    const { config, ignored } = load(
      [],
      {},
      {
        JVMFLAGS:
          '-DsnapCount=5 -Dzookeeper.tickTime=5 -Dfoo=1 -Dzookeeper.snapcount=6 -Dfsync.warningthresholdms=7 -Dzookeeper.jmx.a=1',
      },
    );
    expect(config).toMatchObject({ snapCount: undefined, tickTimeMs: 3000, fsyncWarningThresholdMs: 7 });
    expect(ignored.map(({ key, reason }) => `${key}: ${reason}`)).toEqual([
      'snapCount: the system property is zookeeper.snapCount',
      'zookeeper.tickTime: not a system property: this key works only in a configuration file',
      'foo: not a system property of ZooKeeper',
      'zookeeper.snapcount: unknown key; did you mean snapCount?',
      'zookeeper.jmx.a: Corral has no JMX; the AdminServer shows the same',
    ]);
  });

  it('an argument of the command may set every key, with or without the prefix', () => {
    const { config, ignored } = load(['-DclientPort=7', '-DsnapCount=5', '-Dzookeeper.tickTime=9']);
    expect([config.clientPort, config.snapCount, config.tickTimeMs, ignored]).toEqual([7, 5, 9, []]);
  });

  it('numbers may be hexadecimal, and below zero where that means none', () => {
    const { config } = load(['-Djute.maxbuffer=0x9FFFFF', '-Dzookeeper.maxCnxns=-1']);
    expect([config.juteMaxBuffer, config.maxCnxns]).toEqual([0x9fffff, 0]);
    const { notices } = loadFile('maxClientCnxns=-1\nautopurge.purgeInterval=-1\ntickTime=0500');
    expect(notices).toEqual([
      '/srv/zoo.cfg:3: maxClientCnxns=-1: -1 is too small, 0 is used',
      '/srv/zoo.cfg:4: autopurge.purgeInterval=-1: -1 is too small, 0 is used',
      '/srv/zoo.cfg:5: tickTime=0500: read as the decimal number 500',
    ]);
  });

  it('ignored keys are listed with the reason, misspelled ones with a suggestion', () => {
    const { ignored } = loadFile(
      'ticktime=2000\nnio.numWorkerThreads=4\nfoo=bar\nauthProvider.1=org.apache.zookeeper.server.auth.DigestAuthenticationProvider\nconnection_throttle_fill_time=5\n',
    );
    expect(ignored.map(({ key, reason }) => `${key}: ${reason}`)).toEqual([
      'ticktime: unknown key; did you mean tickTime?',
      'nio.numWorkerThreads: configures a Java thread pool or its shutdown; Corral has the setting `threads` instead',
      'foo: unknown key',
      'connection_throttle_fill_time: the throttle is off; set connection_throttle_tokens',
    ]);
  });

  it('values below a minimum that Apache raises are raised, with a notice', () => {
    const { config, notices } = loadFile('autopurge.snapRetainCount=1\nsnapCount=0\n');
    expect([config.snapRetainCount, config.snapCount]).toEqual([3, 2]);
    expect(notices[0]).toBe('/srv/zoo.cfg:3: autopurge.snapRetainCount=1: 1 is too small, 3 is used');
  });
});

describe('a setting that asks for security', () => {
  it.each([
    ['authProvider.sasl=org.example.Mine', 'Corral runs no Java classes'],
    ['audit.impl.class=org.example.Mine\naudit.enable=true', 'Corral runs no Java classes'],
    [`ssl.ocsp=true${tls}`, 'ssl.crl.location checks for revocation'],
    [`ssl.crl=true${tls}`, 'needs ssl.crl.location'],
    ['secureClientPort=2281', 'needs ssl.keyStore.location'],
    ['ssl.keyStore.location=k\nsecureClientPort=2281', 'needs ssl.trustStore.location'],
    [
      'sslQuorum=true\nssl.quorum.keyStore.location=k\nserver.1=a:1:2\nserver.2=b:1:2',
      'needs ssl.quorum.trustStore.location',
    ],
    ['quorum.auth.serverRequireSasl=true', 'needs quorum.auth.learnerRequireSasl=true'],
    ['admin.needClientAuth=true\nssl.quorum.trustStore.location=t', 'needs admin.forceHttps=true'],
    ['enforce.auth.schemes=x509\nenforce.auth.enabled=true', 'x509 needs a TLS port'],
  ])('fails startup if it cannot be satisfied: %s', (lines, problem) => {
    expect(problemsOf(() => loadFile(lines, { '/data/myid': '1' }))).toEqual([
      expect.stringMatching(`^/srv/zoo.cfg:3: .*${problem}`),
    ]);
  });

  it('is reported when nothing uses it', () => {
    const { ignored } = loadFile('ssl.keyStore.location=k\naudit.file=a');
    expect(ignored.map(({ key }) => key)).toEqual(['ssl.keyStore.location', 'audit.file']);
  });

  it('may be a family of keys, of which each counts once', () => {
    expect(loadFile('superUser=a\nsuperUser.1=b\nsuperUser.x=c\nsuperUser.1=d').config.saslSuperUsers).toEqual([
      'a',
      'd',
      'c',
    ]);
  });
});

describe('digests', () => {
  it('are made by the algorithms that Java names', () => {
    const algorithm = (name: string): string =>
      loadFile(`DigestAuthenticationProvider.digestAlg=${name}`).config.digestAlgorithm;
    const names = ['SHA1', 'SHA-1', 'SHA', 'SHA256', 'SHA-256', 'sha-512', 'SHA-512/256', 'SHA3-256', 'MD5'];
    expect(names.map(algorithm)).toEqual('sha1 sha1 sha1 sha256 sha256 sha512 sha512-256 sha3-256 md5'.split(' '));
    for (const name of names) expect(createHash(algorithm(name)).update('x').digest().length).toBeGreaterThan(15);
    expect(problemsOf(() => algorithm('SHA4'))[0]).toContain('SHA3-256');
  });

  it('of the super user may have any user name', () => {
    const line = 'DigestAuthenticationProvider.superDigest=admin:abc=';
    expect(loadFile(line).config.superDigest?.reveal()).toBe('admin:abc=');
  });
});

describe('the result', () => {
  it('is deeply frozen', () => {
    const { config } = loadFile('enforce.auth.schemes=digest');
    expect(Object.isFrozen(config) && Object.isFrozen(config.enforceAuthSchemes)).toBe(true);
  });

  it('never shows a secret', () => {
    const sentinel = 'SENTINEL';
    const secretKeys = rows.filter(([, { key }]) => /password$/i.test(key)).map(([, { key }]) => `${key}=${sentinel}`);
    const loaded = loadFile(
      ['DigestAuthenticationProvider.superDigest=super:SENTINEL', 'my.password=SENTINEL', ...secretKeys].join('\n'),
    );
    expect(loaded.config.superDigest?.reveal()).toBe('super:SENTINEL');
    expect(secretKeys.length).toBeGreaterThan(4);
    expect(
      `${JSON.stringify(loaded)}${inspect(loaded, { depth: 9 })}${String(loaded.config.superDigest)}`,
    ).not.toContain(sentinel);
    expect(loaded.initialText).toContain('my.password=[secret]\n');
  });
});

describe('the table', () => {
  it('has every key once', () => {
    const keys = [...rows.map(([, row]) => row.key), ...ignoredKeys.map((row) => row.key)];
    expect(keys.filter((key, at) => keys.indexOf(key) !== at)).toEqual([]);
  });
  it('has defaults that its own kinds accept', () => {
    for (const [, row] of rows) {
      if (row.fallback === undefined || row.fallback === '') continue;
      const text = valueText(row, row.fallback);
      if (row.key === 'jute.maxbuffer.extrasize') continue; // -1 stands for another setting
      expect(row.kind.parse(text)?.value, row.key).toEqual(row.fallback);
    }
  });
  it('generates the help and the reference', () => {
    expect(serverHelp()).toContain('--client-port <port>');
    expect(
      serverHelp()
        .split('\n')
        .every((line) => !line.includes('undefined')),
    ).toBe(true);
    expect(metricsReference()).toMatch(/^<!-- Written by/);
    expect(metricsReference()).not.toContain('undefined');
  });
});
