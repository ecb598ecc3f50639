import { describe, expect, it } from 'vitest';
import type { LoadedConfig } from './load.ts';
import { load, loadFile, problemsOf } from './testing/loading.ts';

describe('server.N lines', () => {
  it('one server runs standalone and may name the client port', () => {
    const { config } = load(['zoo.cfg'], {
      '/srv/zoo.cfg': 'dataDir=d\nserver.3=[2001:db8::1]:2888:3888;[::1]:2185',
      '/srv/d/myid': '3\n',
    });
    expect(config).toMatchObject({ clientPort: 2185, clientPortAddress: '::1', myId: 3, serverId: 0 });
  });

  const three = 'server.1=a:1:2;2181\nserver.2=b:1:2;2181\nserver.3=c:1:2:observer;2181\n';

  it('several form an ensemble that includes this server', () => {
    const { ensemble, config, notices } = loadFile(three, { '/data/myid': '2' });
    expect([ensemble?.sid, config.serverId, config.clientPort]).toEqual([2, 2, 2181]);
    expect([...(ensemble?.config.members.values() ?? [])].map(({ sid, role }) => `${sid} ${role}`)).toEqual([
      '1 participant',
      '2 participant',
      '3 observer',
    ]);
    expect(notices).toEqual(['server.N: two participants: if either fails, the ensemble loses its quorum']);
  });

  it('one alone makes an ensemble that may grow when standaloneEnabled=false', () => {
    const { ensemble } = loadFile('standaloneEnabled=false\nserver.1=a:1:2', { '/data/myid': '1' });
    expect(ensemble?.config.members.size).toBe(1);
  });

  it('may be weighted in groups', () => {
    const groups = 'group.1=1:2\ngroup.2=4\nweight.1=2\nserver.4=d:1:2\n';
    const { ensemble } = loadFile(three + groups, { '/data/myid': '1' });
    expect([ensemble?.config.groups?.size, ensemble?.config.weights?.get(1)]).toEqual([2, 2]);
  });

  const refusals: readonly (readonly [string, string])[] = [
    [
      'clientPortAddress=10.0.0.1\nserver.1=a:1:2;10.0.0.2:2181',
      '/srv/zoo.cfg:3: clientPortAddress=10.0.0.1: expected 10.0.0.2, as in the line server.1',
    ],
    ['server.1=a:1:2\nserver.2=b:1:2', "/data/myid: missing: write the number of this server's server.N line into it"],
    ['server.1=a:1:2\nserver.2=b:1:2:observer', 'server.N: observers need at least two participants'],
    ['server.1=a:1:2:observer', 'no server.N line has the role participant: add at least one voter'],
    ['server.1=a:1:1', '/srv/zoo.cfg:3: server.1: give the quorum and the election port different numbers'],
  ];
  for (const [lines, problem] of refusals) {
    it(`are refused: ${lines.replace('\n', ', ')}`, () => {
      expect(problemsOf(() => loadFile(lines))).toEqual([problem]);
    });
  }

  it('contradict clientPort only in the line that myid names', () => {
    expect(loadFile('server.1=a:1:2;2999').config.clientPort).toBe(2181);
    expect(problemsOf(() => loadFile('server.1=a:1:2;2999', { '/data/myid': '1' }))).toEqual([
      '/srv/zoo.cfg:2: clientPort=2181: expected 2999, as in the line server.1',
    ]);
  });

  it('may be in a dynamic file that contains nothing else', () => {
    const dynamic = { '/srv/zoo.cfg.dynamic': 'server.1=a:1:2|b:1:2;2181\nversion=100\ntickTime=1\n' };
    expect(problemsOf(() => loadFile('dynamicConfigFile=zoo.cfg.dynamic', dynamic))).toEqual([
      '/srv/zoo.cfg.dynamic:3: tickTime: expected only server.N, group.N, weight.N and version here',
    ]);
  });

  it('in a dynamic file take the version from its name, and a pending proposal is loaded', () => {
    const files = {
      '/srv/zoo.cfg.dynamic.100000002': 'server.1=a:1:2;2181\nserver.2=b:1:2;2181\n',
      '/srv/zoo.cfg.dynamic.next': 'server.1=a:1:2;2181\nversion=200000001',
      '/data/myid': '1',
    };
    const { ensemble } = loadFile('reconfigEnabled=true\ndynamicConfigFile=zoo.cfg.dynamic.100000002', files);
    expect([ensemble?.config.version, ensemble?.nextConfig?.version]).toEqual([0x100000002, 0x200000001]);
    expect(problemsOf(() => loadFile('server.3=c:1:2\ndynamicConfigFile=zoo.cfg.dynamic.100000002', files))).toEqual([
      '/srv/zoo.cfg:3: server.3=c:1:2: with dynamicConfigFile the members must be listed only in that file',
    ]);
  });

  it('may have any number from 0, up to 254 with extended types', () => {
    const member = (id: string, lines = ''): LoadedConfig =>
      loadFile(`${lines}\nserver.${id}=a:1:2\nserver.77=b:1:2\nserver.78=c:1:2`, { '/data/myid': id });
    for (const id of [0, 255, 256, 1001, Number.MAX_SAFE_INTEGER]) {
      const { ensemble, config } = member(String(id));
      expect([ensemble?.sid, config.serverId]).toEqual([id, id]);
    }
    expect(member('254', 'extendedTypesEnabled=true').ensemble?.sid).toBe(254);
    expect(problemsOf(() => member('255', 'extendedTypesEnabled=true'))).toEqual([
      '/data/myid: 255: expected a server id from 0 to 254, as extendedTypesEnabled=true reserves 255 for TTL nodes',
    ]);
  });

  it('refuse a leader.silenceMs that looks like seconds', () => {
    const problems = (ms: number): readonly string[] =>
      problemsOf(() => loadFile(`leader.silenceMs=${ms}\nserver.1=a:1:2\nserver.2=b:1:2`, { '/data/myid': '1' }));
    expect(problems(99)).toEqual(['/srv/zoo.cfg:3: leader.silenceMs=99: expected 0, or at least 100 milliseconds']);
    expect([0, 100].flatMap(problems)).toEqual([]);
  });

  it('need a positive initLimit and syncLimit', () => {
    const lines = 'initLimit=0\nsyncLimit=0\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2';
    expect(problemsOf(() => loadFile(lines, { '/data/myid': '1' }))).toEqual([
      '/srv/zoo.cfg:3: initLimit=0: expected at least 1 in an ensemble',
      '/srv/zoo.cfg:4: syncLimit=0: expected at least 1 in an ensemble',
    ]);
    expect(problemsOf(() => loadFile('initLimit=0'))).toEqual([]);
  });

  it('whose session ids may be the same are warned of', () => {
    const { notices } = loadFile('server.1=a:1:2\nserver.257=b:1:2\nserver.3=c:1:2', { '/data/myid': '1' });
    expect(notices).toEqual([
      'server.N: 1 and 257 are the same modulo 256 and may issue the same session ids; choose other ids',
    ]);
  });

  it('are not needed by a standalone server, which starts whatever its myid says', () => {
    for (const id of ['0', '300', '7'])
      expect(loadFile('', { '/data/myid': id }).config).toMatchObject({ myId: Number(id) });
    const { ensemble, notices } = loadFile('', { '/data/myid': 'abc' });
    expect([ensemble, notices]).toEqual([
      undefined,
      ['/data/myid: abc: not a server id; a standalone server needs none'],
    ]);
  });

  it('that are invalid cause no extra error about clientPort', () => {
    const files = { '/srv/zoo.cfg': 'dataDir=/data\nserver.1=a:1;2181\n' };
    expect(problemsOf(() => load(['zoo.cfg'], files))).toEqual([expect.stringContaining('server.1: "a:1" is not')]);
  });
});
