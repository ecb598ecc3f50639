import type { ServerFacts } from '@corral/admin-client';
import { parseEnsembleConfig } from '@corral/protocol';
import type { SelfCheck } from '@corral/protocol';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { diagnoseLive, outcomeOf } from './checks.ts';
import type { LiveFacts, Values } from './diagnosis/facts.ts';
import { laggingMembers } from './diagnosis/inquiry.ts';
import { reportOf } from './diagnosis/report.ts';
import { sequencePercent } from './diagnosis/resources.ts';
import { clusterStatus } from './members.ts';

const lines = [1, 2, 3].map((id) => `server.${id}=zk${id}:2888:3888`).join('\n');
const corral = '3.9.5-corral-0.5.0';

interface Server {
  readonly facts?: Partial<ServerFacts>;
  readonly lines?: string;
  readonly metrics?: Values;
  readonly vote?: object;
  readonly self?: Partial<SelfCheck>;
}

const metrics: Values = {
  serving: 1,
  uptime: 600_000,
  session_passwords_keyed: 1,
  tree_limit_bytes: 0,
  history_reach_seconds: 130,
  sequence_used_percent: 0,
  disk_space_low: 0,
  client_cas: 1,
  client_cas_hash: 0xa,
  client_revocations: 1,
  client_revocations_hash: 0xb,
};

const serving = (id: number) =>
  ({
    kind: 'serving',
    mode: id === 1 ? 'leader' : 'follower',
    zxid: 5000n,
    clients: 1,
    latencyMs: { min: 0, avg: 1, max: 1 },
    version: corral,
  }) as const;

/** Three healthy members, of which the third differs by `third`. */
function factsWith(third: Server = {}, rest: Partial<LiveFacts> = {}, others: Server = {}): LiveFacts {
  const servers = [others, others, third].map((one, at) => ({ ...one, id: at + 1, address: `zk${at + 1}` }));
  const seen = servers.map(({ id, address, facts }) => ({
    id,
    address,
    type: 'participant' as const,
    facts: { ...serving(id), ...facts } as ServerFacts,
  }));
  const reports = servers.map(({ id, address, ...one }) => {
    const self = { time: 0, latency_ms: 1, settings: { tickTime: '2000', maxClientCnxns: '60' }, ...one.self };
    const vote = {
      server_id: id,
      start_id: address,
      history_id: 'aa',
      admin_port: 8080,
      reconfig_enabled: true,
      configs: [one.lines ?? lines],
      self_check: self,
      ...one.vote,
    };
    return [address, reportOf({ metrics: { ...metrics, ...one.metrics }, vote, asked: [0, 10] })] as const;
  });
  return {
    status: clusterStatus(seen, parseEnsembleConfig(lines)),
    reports: new Map(reports),
    tree: { nodes: 5, complete: true, crowded: [], heavy: [], counters: [] },
    isRootOpen: false,
    write: 2,
    clockAheadMs: 0,
    adminPorts: new Map(),
    ...rest,
  };
}

const findingsOf = (facts: LiveFacts) => diagnoseLive(facts).flatMap(({ findings }) => findings);

const found = (facts: LiveFacts): string[] =>
  findingsOf(facts).flatMap(({ level, outcome, text }) => (outcome === 'found' ? `${level}: ${text}` : []));

const withOutcome = (outcome: string, facts: LiveFacts): string[] =>
  diagnoseLive(facts).flatMap(({ check, findings }) => (outcomeOf(findings) === outcome ? check : []));

const resolved = new Map([
  ['zk1', ['10.0.0.1']],
  ['10.0.0.1', ['10.0.0.1']],
  ['other', ['10.0.0.9']],
]);
const failure = { server: 2, peer: 'zk2:3888', port: 'election', reason: 'timed out', age_ms: 1000 };
const refusal = { ...failure, server: null, reason: 'unknown CA' };
const looking = { kind: 'not serving', reason: 'looking' } as const;

describe('a healthy ensemble', () => {
  it.each<[string, Server]>([
    ['equal members', {}],
    ['0.0.0.0 and other ports in the own line', { lines: lines.replace('zk3:2888', '0.0.0.0:12888') }],
    ['an address instead of a name', { lines: lines.replace('zk1', '10.0.0.1') }],
    [
      'another order, case, version and client port',
      { lines: `${lines.split('\n').reverse().join(';2181\n').replace('zk2', 'ZK2')}\nversion=7` },
    ],
    ['a member without TLS', { metrics: { client_cas_hash: undefined, client_revocations_hash: undefined } }],
    ['a port scan', { self: { link_failures: [refusal] } }],
  ])('passes every check with %s', (_, third) => {
    const facts = factsWith(third, { resolved });
    expect([...withOutcome('found', facts), ...withOutcome('unchecked', facts)]).toEqual([]);
  });

  it('has no warning for a dial that failed while its target was starting', () => {
    expect(found(factsWith({ self: { link_failures: [failure] } }, {}, { metrics: { uptime: 4000 } }))).toEqual([]);
  });
});

describe('a check that lacks its facts', () => {
  it('does not pass, and does not warn, if the servers answer only srvr', () => {
    const silent = reportOf({ metrics: {}, asked: [0, 0] });
    const { status, reports } = factsWith();
    const facts = { status, reports: new Map([...reports.keys()].map((address) => [address, silent])) };
    expect(withOutcome('passed', facts)).toEqual(['members', 'agreement', 'versions']);
    expect(findingsOf(facts).filter(({ level }) => level !== 'ok')).toEqual([]);
  });

  it('does not pass if no server answers', () => {
    const down = { facts: { kind: 'unreachable', reason: 'connection refused' } } as const;
    const { status } = factsWith(down, {}, down);
    expect(withOutcome('passed', { status, reports: new Map(), tree: null, adminPorts: new Map() })).toEqual([]);
  });

  it('names the member that runs Apache, and still compares the others', () => {
    const facts = factsWith({ facts: { version: '3.9.5' } });
    const conf = `tickTime=3000\nserverId=3\nmembership: \n${lines}\nversion=0`;
    const reports = new Map(facts.reports).set('zk3', reportOf({ metrics: { uptime: 1 }, conf, asked: [0, 0] }));
    const byCheck = new Map(
      diagnoseLive({ ...facts, reports }).map(({ check, findings }) => [check, findings.map(({ text }) => text)]),
    );
    expect(byCheck.get('memberLists')).toEqual([]);
    expect(byCheck.get('revocations')).toEqual(['not checked on zk3: Apache ZooKeeper does not report this']);
    expect(byCheck.get('settings')![0]).toBe('tickTime differs between the members: 2000 on zk1, zk2; 3000 on zk3');
  });

  it('survives any response to vote', async () => {
    const keys = ['time', 'settings', 'misspelled', 'edited', 'tls_problems', 'fsync_ms', 'learners', 'link_failures'];
    const anything = fc.oneof(
      fc.jsonValue(),
      fc.array(fc.dictionary(fc.constantFrom('server', 'id', 'reason'), fc.jsonValue())),
    );
    const self = fc.dictionary(fc.constantFrom(...keys), anything);
    const vote = fc.dictionary(
      fc.constantFrom('server_id', 'configs', 'obstacles', 'self_check', 'history_id'),
      anything,
    );
    await fc.assert(
      fc.property(fc.record({ self, vote }), (third) => findingsOf(factsWith(third)).every(({ text }) => text !== '')),
    );
  });
});

it.each<[Server, string]>([
  [
    { lines: `${lines}\nserver.4=zk4:2888:3888` },
    'warning: the member lists differ: voters 1, 2, 3 on zk1, zk2; voters 1, 2, 3, 4 on zk3',
  ],
  [{ lines: `${lines}\nserver.4=zk4:2888:3888:observer` }, 'voters 1, 2, 3 and observers 4 on zk3'],
  [{ lines: `${lines}\ngroup.1=1:2:3\nweight.2=5` }, 'and groups 1:2:3 and weight.2=5 on zk3'],
  [{ lines: lines.replace('zk1', 'other') }, 'warning: the members list server 1 at different addresses'],
  [{ lines: lines.replace('3888', '3889') }, 'warning: the members list server 1 at different addresses'],
  [{ lines: lines.replace('zk1', 'zk11') }, 'ok: the members list server 1 at different addresses'],
  [
    { vote: { reconfig_enabled: false } },
    'warning: reconfigEnabled differs between the members: true on zk1, zk2; false on zk3',
  ],
  [{ vote: { can_store_config: false } }, 'warning: zk3 has reconfigEnabled=true, but cannot write'],
  [{ vote: { server_id: 2 } }, 'warning: zk3 has the server id 2, but the configuration has server 3 there'],
  [{ vote: { history_id: 'bb' } }, 'warning: the servers serve the data of different ensembles'],
  [{ metrics: { client_cas_hash: 0xc } }, 'warning: the members trust different CAs in ssl.trustStore'],
  [{ metrics: { client_revocations: 0, client_revocations_hash: 0xc } }, '0 revoked certificates (hash c) on zk3'],
  [{ metrics: { certificate_days_left: -1 } }, 'problem: a certificate or revocation list of zk3 has expired'],
  [{ metrics: { sequence_used_percent: 91 } }, 'warning: the sequence counter of a node has used 91 %'],
  [{ metrics: { shop_quota_exceeded_error_per_namespace: 2 } }, 'ok: zk3 has refused writes beyond a hard quota: 2'],
  [{ metrics: { open_file_descriptor_count: 900, max_file_descriptor_count: 1024 } }, 'warning: zk3 has opened 900'],
  [{ self: { settings: { maxClientCnxns: '2' } } }, 'ok: maxClientCnxns differs between the members'],
  [{ self: { settings: { forceSync: 'no' } } }, 'ok: forceSync=no on zk3'],
  [{ self: { time: 60_000 } }, 'warning: the clock of zk3 is 60 s ahead of that of zk1'],
  [{ self: { link_failures: [failure] } }, 'warning: zk3 cannot connect to the election port of server 2 at zk2:3888'],
  [{ facts: { mode: 'standalone' } }, 'warning: zk3 runs standalone'],
  [{ facts: { mode: 'read-only' } }, 'warning: zk3 serves only reads'],
  [{ facts: { zxid: 1n } }, 'warning: zk3 is 4999 transactions behind'],
  [{ facts: { version: '3.9.5-corral-0.4.0' } }, 'warning: servers run different versions'],
])('one member that differs is the one finding: case %#', (third, text) => {
  expect(found(factsWith(third, { resolved }))).toEqual([expect.stringContaining(text)]);
});

it('settings that a whitelist hides are unchecked', () => {
  const facts = factsWith({ self: { settings: {} } });
  expect(found(facts)).toEqual([]);
  expect(findingsOf(facts).map(({ text }) => text)).toContain(
    'not checked on zk3: its settings need conf in 4lw.commands.whitelist',
  );
});

it('a refused handshake explains a member that does not serve', () => {
  expect(found(factsWith({ facts: looking }, {}, { self: { link_failures: [refusal] } }))).toContain(
    'warning: zk1 reports from its election port: unknown CA',
  );
});

it('large nodes, a slow write and a wrong clock are warnings', () => {
  const tree = {
    nodes: 5,
    complete: false,
    crowded: [{ path: '/c', children: 20_000 }],
    heavy: [{ path: '/h', bytes: 600_000 }],
  };
  expect(found(factsWith({ self: { latency_ms: 50 } }, { tree, clockAheadMs: 2400, write: 400 }))).toEqual([
    'warning: zk3 has an average latency of 50 ms',
    'warning: the clock of this machine is 2.4 s ahead of the leader’s',
    'warning: a write takes 400 ms',
    'warning: /c has 20000 children',
    'warning: /h holds 600 kB',
  ]);
});

it('a server that was slow only long ago gets no warning', () => {
  expect(found(factsWith({ facts: { latencyMs: { min: 0, avg: 50, max: 90 } } }))).toEqual([]);
});

it.each<[Server, RegExp]>([
  [{}, /^the disks are fast/],
  [{ self: { fsync_ms: { last: 300, median: 1 } } }, /^an fsync takes 300 ms on zk3: /],
  [{ metrics: { avg_fsynctime: 300 } }, /^the disks are fast/],
  [{ metrics: { avg_fsynctime: 1 }, vote: { self_check: undefined } }, /^check the network/],
])('a slow write blames a disk only if its fsync is slow: %j', (third, advice) => {
  const writes = diagnoseLive(factsWith(third, { write: 400 })).find(({ check }) => check === 'writes')!;
  expect(writes.findings[0].advice).toMatch(advice);
});

it('a member lags if it stays behind, however few transactions it lacks', async () => {
  let now = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (now += 1000));
  onTestFinished(() => clock.mockRestore());
  const { status } = factsWith({ facts: { zxid: 4999n } });
  const laggingAt = (zxid: bigint) => laggingMembers(status, () => Promise.resolve({ ...serving(3), zxid }));
  expect(await laggingAt(5000n)).toEqual(new Set());
  const lagging = await laggingAt(4999n);
  expect(found(factsWith({}, { status, lagging }))).toEqual(['warning: zk3 lags over 3 s behind the leader']);
});

it('a sequence counter reaches 80 % when the cversion of a Stat is already negative', () => {
  const after = (creates: number): number => sequencePercent({ cversion: (2 * creates - 3) | 0, numChildren: 3 });
  const threshold = Math.ceil(0.8 * 2 ** 31);
  expect([after(threshold - 1), after(threshold)]).toEqual([79, 80]);
});

it('the openings of a member are warnings if the user has named it, and otherwise notes', () => {
  const open = { metrics: { session_passwords_keyed: 0, members_unauthenticated: 1 } };
  const levels = (rest: Partial<LiveFacts>): string[] =>
    diagnoseLive(factsWith(open, rest))
      .find(({ check }) => check === 'security')!
      .findings.map(({ level, outcome }) => `${level} ${outcome}`);
  expect(levels({})).toEqual(['warning found', 'warning found']);
  expect(levels({ named: new Set(['zk3']) })).toEqual(['warning found', 'warning found']);
  expect(levels({ named: new Set(['zk1']) })).toEqual(['ok found', 'ok found']);
});

it.each<[string, Values]>([
  ['an expired certificate', { certificate_days_left: -1 }],
  ['a full tree', { learners: 2, tree_size_bytes: 100, tree_limit_bytes: 100 }],
])('%s is a problem if a named member reports it, and otherwise a warning', (_, values) => {
  const levels = (rest: Partial<LiveFacts>): string[] =>
    found(factsWith({ metrics: values }, rest)).map((line) => line.split(':')[0]);
  expect(levels({})).toEqual(['problem']);
  expect(levels({ named: new Set(['zk3']) })).toEqual(['problem']);
  expect(levels({ named: new Set(['zk1', 'zk2']) })).toEqual(['warning']);
});

it('the problem of a named member raises no other, and one that is down needs no name', () => {
  const named = new Set(['zk1']);
  const expired = { metrics: { certificate_days_left: -1 } };
  expect(found(factsWith({ facts: looking }, { named }, expired))).toEqual([
    'problem: server 3 (zk3) is not serving: looking',
    'problem: a certificate or revocation list of zk1 has expired',
    'warning: a certificate or revocation list of zk2 has expired',
  ]);
});

it('the members that serve are in step also while another is down, unless one is late', () => {
  const kinds = (rest: Partial<LiveFacts>) => findingsOf(factsWith({ facts: looking }, rest)).map(({ kind }) => kind);
  expect(kinds({})).toContain('inStep');
  expect(kinds({ lagging: new Set(['zk2']) })).not.toContain('inStep');
});
