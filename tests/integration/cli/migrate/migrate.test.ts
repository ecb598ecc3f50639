// The checks of `corral migrate` on synthetic ensembles. tests/packaging/migrate migrates real ones.

import { createServer } from 'node:http';
import { describe, expect, it } from 'vitest';
import { reviewLines, reviewProperties } from '@corral/doctor';
import { connectionsOf } from '../../../../packages/cli/src/admin-client/connections.ts';
import { listenOnPort } from '../../../harness/scoped.ts';
import { corralBesideServer } from '../corral.ts';
import { changes, clients, differences, unknowns } from '../../../../packages/cli/src/commands/migrate/findings.ts';
import type { Facts, Member } from '../../../../packages/cli/src/commands/migrate/ensemble-status.ts';
import { AdminPorts } from '../../../../packages/cli/src/admin-client/admin-ports.ts';
import { askDetails } from '../../../../packages/cli/src/admin-client/member-details.ts';
import { exceededLimits, reportedRefusals } from '../../../../packages/cli/src/commands/migrate/refusals.ts';
import { planReport } from '../../../../packages/cli/src/commands/migrate/reports.ts';
import { obstacles, outOfTurn, remaining } from '../../../../packages/cli/src/commands/migrate/steps.ts';
import type { Goal } from '../../../../packages/cli/src/commands/migrate/steps.ts';

const corral = corralBesideServer();
const there: Goal = { to: 'Corral', mayExpireSessions: false };
const back: Goal = { ...there, to: 'ZooKeeper' };

/** Members 1, 2, ... that differ from a healthy follower of Apache's in these ways. */
const ensemble = (...members: Partial<Member>[]): Facts => ({
  members: members.map((own, at) => ({
    ...{ id: at + 1, address: `zk${at + 1}:2181`, type: 'participant', state: 'serving', reason: null },
    ...{ role: 'follower', zxid: '0x1', epoch: 0, lag: 0, clients: 1, latencyMs: null, version: '3.9.5' },
    ...{ runs: 'ZooKeeper', isCaughtUp: true, settings: [], hasProperties: true, connections: [], metrics: {} },
    ...own,
  })),
  quorum: { voters: 3, up: 3, size: 2, survives: 1, summary: '' },
  connectString: 'zk1:2181',
  problems: [],
  hasAccessRules: false,
  hasKeyedSessions: false,
});
const leader = { role: 'leader' };
const set = (text: string): Partial<Member> => ({ settings: reviewLines(text)! });

describe('the steps', () => {
  it('take observers first and the leader last, and the followers in reverse on the way back', () => {
    const roles: Partial<Member>[] = [leader, {}, {}, { role: 'observer', type: 'observer' }];
    const order = (facts: Facts, goal: Goal) => remaining(facts, goal).map(({ id }) => id);
    expect(order(ensemble(...roles), there)).toEqual([4, 2, 3, 1]);
    expect(order(ensemble(...roles.map((one) => ({ ...one, runs: 'Corral' as const }))), back)).toEqual([4, 3, 2, 1]);
  });

  it('are open to one member at a time', () => {
    const facts = ensemble({ runs: 'Corral' }, leader, {});
    expect(obstacles(facts, there)).toEqual([]);
    expect([1, 2, 3].map((id) => outOfTurn(id, facts, there))).toEqual([
      ['server 1 runs Corral already'],
      ['server 3 must be migrated before server 2'],
      [],
    ]);
  });

  const well = ensemble({}, {}, leader);
  it.each<[string, Facts, Goal]>([
    ['server 2 has not caught up', ensemble({}, { isCaughtUp: false }, leader), there],
    ['server 2 is read-only', ensemble({}, { role: 'read-only' }, leader), there],
    ['runs ZooKeeper 3.7.2', ensemble({}, { version: '3.7.2' }, leader), there],
    ['runs ZooKeeper 3.1.0', ensemble({}, { version: '3.1.0' }, leader), there],
    ['3.11.0: Corral joins only 3.8, 3.9 or 3.10', ensemble({}, { version: '3.11.0' }, leader), there],
    ['runs ZooKeeper 3.100.0', ensemble({}, { version: '3.100.0' }, leader), there],
    ['would not start on server 2: ssl.ocsp=true', ensemble({}, set('ssl.ocsp=true'), leader), there],
    ['false on servers 1, 3, but true on server 2', ensemble({}, set('extendedTypesEnabled=true'), leader), there],
    ['survives no failure', { ...well, quorum: { ...well.quorum!, survives: 0 } }, there],
    ['access rules', { ...well, hasAccessRules: true }, back],
    ['session.passwords=either', { ...well, hasKeyedSessions: true }, back],
  ])('are refused with "%s"', (text, facts, goal) => {
    expect(obstacles(facts, goal)).toEqual([expect.stringContaining(text)]);
  });

  it.each(['3.8.0', '3.9.5', '3.10.0', '3.10.12'])('are open beside ZooKeeper %s', (version) => {
    expect(obstacles(ensemble({ runs: 'Corral' }, { version }, leader), there)).toEqual([]);
  });

  it('are not planned while a member does not answer', () => {
    const text = planReport(ensemble({}, { state: 'unreachable' }, leader), there, []).text();
    expect(text).toContain('Name them all with --server');
    expect(text).not.toContain('systemctl');
  });

  it('quote an address with shell metacharacters', () => {
    expect(planReport(well, there, ['-s', "zk1;rm -r '/'"]).text()).toContain(String.raw`-s 'zk1;rm -r '\''/'\''' &&`);
  });
});

describe('the plan', () => {
  const containers = 'znode.container.maxNeverUsedIntervalMs';
  const topics = ['fips-mode', 'multiRead.maxOps', 'admin.enableServer', containers, '_total'];
  const named = (facts: Facts, goal = there): string[] =>
    topics.filter((topic) => planReport(facts, goal, []).text().includes(topic));
  const v310 = { version: '3.10.0' };

  it.each([
    ['3.8.0', []],
    ['3.9.5', []],
    ['3.9.6', ['fips-mode']],
    ['3.9.7', ['fips-mode', 'multiRead.maxOps']],
    ['3.9.10', ['fips-mode', 'multiRead.maxOps']],
    ['3.10.0', topics],
  ])('names the defaults and metrics that differ from ZooKeeper %s', (version, expected) => {
    expect(named(ensemble({}, { version }, leader))).toEqual(expected);
  });

  it('names nothing for a member that has moved, or on the way back', () => {
    expect(named(ensemble({ ...v310, runs: 'Corral' }, {}, leader))).toEqual([]);
    expect(named(ensemble(v310, { runs: 'Corral' }, leader), back)).toEqual([]);
  });

  it('names a default only if a member to which it applies has not set the key', () => {
    const explicit = { ...v310, settings: reviewProperties({ [containers]: '60000' }) };
    expect(changes(ensemble(explicit, {}).members).join()).not.toContain(containers);
    expect(changes(ensemble(explicit, v310).members).join()).toContain(`unless ${containers} is set`);
  });

  it("compares a setting with the default of each member's version", () => {
    const moved = { runs: 'Corral' as const, settings: reviewProperties({ [containers]: '300000' }) };
    expect(differences(ensemble(moved, v310).members)).toEqual([]);
    expect(differences(ensemble(moved, v310, {}).members).map(({ text }) => text)).toEqual([
      `${containers} is 300000 on servers 1, 2, but 0 on server 3`,
    ]);
  });
});

describe('the check for refused writes and clients', () => {
  const small = { znode_count: 10, approximate_data_size: 1000 };
  const huge = { ...small, approximate_data_size: 1e14 };
  it.each([
    ['', small, /^ok .*assuming .* memory/],
    ['', huge, /^problem .*MiB of memory.*treeBytesMax=.*--config/],
    ['', null, /^note .*not checked/],
    ['treeBytesMax=0', huge, /^ok/],
    ['treeBytesMax=2999', small, /^problem/],
    ['requireClientAuthScheme=sasl', small, /^problem .*Remove the key/],
    ['requireClientAuthScheme=sasl\nsessionRequireClientSASLAuth=true', small, /^ok/],
    ['requireClientAuthScheme=sasl\nenforce.auth.enabled=true\nenforce.auth.schemes=sasl', small, /^ok/],
  ])('judges %j with %j', (lines, metrics, verdict) => {
    const { members } = ensemble(set(lines), { metrics });
    const [{ level, text }] = reportedRefusals(members[0], members);
    expect(`${level} ${text}`).toMatch(verdict);
  });

  it('says so if it cannot see the logins', () => {
    const { members } = ensemble({ hasProperties: false }, { metrics: small });
    expect(reportedRefusals(members[0], members)[0].text).toMatch(/logins were not checked.*--config/);
  });

  it('names a migrated member whose limit the tree exceeds', () => {
    const limits = [0, 99, 100].map((limit) => ({ metrics: { tree_size_bytes: 100, tree_limit_bytes: limit } }));
    const found = exceededLimits(ensemble(...limits, {}).members);
    expect(found.map(({ text }) => text)).toEqual([expect.stringContaining('server 2')]);
  });
});

describe('the findings', () => {
  it('treat an unreported value as unknown, and an explicit default as equal to the default', () => {
    const silent = { hasProperties: false, connections: null };
    const { members } = ensemble(set('snapCount=5\nforceSync=yes\ndataDir=/a'), set('snapCount=5\ndataDir=/b'), silent);
    expect(differences(members)).toEqual([]);
    expect(unknowns(members)).toEqual([
      expect.stringContaining('system properties of server 3'),
      expect.stringContaining('clients of server 3'),
    ]);
  });

  it('count sessions by host, and name a release only where a request proves it', () => {
    const row = (host: string, op: string, to: number) => ` /${host}:5[1](queued=0,sid=0x1,lop=${op},to=${to})\n`;
    const text = `${row('10.0.0.1', 'CREA', 9000)}${row('10.0.0.2', 'MLTR', 6000).repeat(200_000)} /10.0.0.3:5[0](queued=0)\n`;
    expect(clients(ensemble({ connections: connectionsOf({ server: '', text, json: null }) }).members)).toEqual([
      { host: '10.0.0.2', sessions: 200_000, shortestTimeoutMs: 6000, lastOps: ['MLTR'], atLeast: '3.6' },
      { host: '10.0.0.1', sessions: 1, shortestTimeoutMs: 9000, lastOps: ['CREA'], atLeast: null },
    ]);
  });
});

describe('an AdminServer', () => {
  async function detailsFrom(answer: object) {
    const server = createServer((_, response) => response.end(JSON.stringify(answer)));
    const admins = [{ host: '127.0.0.1', port: await listenOnPort(server) }];
    const ports = new AdminPorts({ target: { server: '127.0.0.1:1', auth: [], tls: undefined }, timeout: 30_000 });
    return askDetails({ id: 1, endpoint: { host: '127.0.0.1', port: 1 }, admins, ports, queryMs: 30_000 });
  }
  const own = { server_id: 1, client_port: 1, 'zookeeper.ssl.keyStore.password': 'hush', 'zookeeper.myToken': 'hush' };

  it('has its secrets masked', async () => {
    const details = await detailsFrom({
      ...own,
      'zookeeper.server.1': 'zk1:2888:3888',
      'os.name': {},
      'zookeeper.DigestAuthenticationProvider.superDigest': 'a:hush',
    });
    expect(details.settings).toHaveLength(3);
    expect(JSON.stringify(details.settings)).not.toContain('hush');
  });

  it.each([{ server_id: 2 }, { client_port: 2 }, { server_id: [1] }, { error: 'no' }])(
    'is ignored if it responds with %j',
    async (other) =>
      expect(await detailsFrom({ ...own, ...other })).toMatchObject({ hasProperties: false, settings: [] }),
  );
});

it.each([
  ['plan', 1, 'a single server'],
  ['check -s 127.0.0.1:1', 3, 'no member answers'],
  ['check zk1', 2, 'not the id'],
  ['check --wait soon', 2, 'not a duration'],
  ['status --expire-sessions', 2, 'needs --back'],
])('corral migrate %s ends with %i', async (line, code, text) => {
  expect(await corral(['migrate', ...line.split(' ')])).toMatchObject({
    code,
    err: expect.stringContaining(text) as string,
  });
});
