// Reconfiguration from the prompt to the result, with a mocked client.

import { ZkError } from '@corral/client';
import type { ZkErrorCode } from '@corral/client';
import type { Change } from '@corral/doctor';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { exitCodeOf } from '../../lib/exit-codes.ts';
import { reconfigure } from './reconfigure.ts';
import type { ReconfigureFlags } from './reconfigure.ts';

const configOf = (ids: readonly number[], version: string): string =>
  [
    ...ids.map((id) => `server.${id}=127.0.0.1:288${id}:388${id}:participant;127.0.0.1:${id}`),
    `version=${version}`,
  ].join('\n');

const ensemble = {
  config: '',
  asked: [] as unknown[],
  states: {} as Record<number, string>,
  answer: (): string => '',
  /** What each server adds to its answer to `vote`. */
  votes: {} as Record<number, object>,
  leader: 3,
  connectedTo: '',
};
vi.mock('../../connection/with-client.ts', () => ({
  withClient: (
    globals: { target: { server: string } },
    _lifetime: unknown,
    work: (task: unknown) => Promise<unknown>,
  ) =>
    work({
      call: {},
      client: {
        sync: () => Promise.resolve(),
        getConfig: () => Promise.resolve({ config: ensemble.config }),
        reconfig: async (change: unknown) => {
          ensemble.asked.push(change);
          ensemble.connectedTo = globals.target.server;
          return { config: ensemble.answer() };
        },
      },
    }),
}));
vi.mock('../../ensemble/status.ts', () => ({
  survey: () =>
    Promise.resolve({
      members: Object.entries(ensemble.states).map(([id, state]) => ({
        id: Number(id),
        address: `zk${id}:2181`,
        state,
        reason: 'why',
        role: Number(id) === ensemble.leader ? 'leader' : null,
      })),
    }),
}));
vi.mock('../../admin-client/reported-admin.ts', () => ({
  askVote: ({ host, port }: { host: string; port: number }) => {
    const id = host.startsWith('zk') ? Number(host.slice(2)) : port;
    return Promise.resolve({ server_id: id, ...ensemble.votes[id] });
  },
}));

beforeEach(() => {
  ensemble.votes = {};
  ensemble.leader = 3;
  ensemble.states = { 1: 'serving', 2: 'serving', 3: 'serving' };
  ensemble.config = configOf([1, 2, 3], '100000000');
  ensemble.asked = [];
  ensemble.answer = () => (ensemble.config = configOf([1, 3], '100000005'));
});

const leaving = (...ids: number[]): Change => ({ kind: 'incremental', joining: [], leaving: ids });

async function change(wanted: Change, flags: ReconfigureFlags = {}, around: { stdin?: string; json?: boolean } = {}) {
  let out = '';
  let err = '';
  const stdin = async function* () {
    yield Promise.resolve(around.stdin ?? '');
  };
  const globals = {
    server: '',
    output: around.json === true ? 'json' : 'text',
    timeout: 1000,
    yes: false,
    color: false,
    target: { server: 'zk', auth: [], tls: undefined },
  } as const;
  const context = {
    env: {},
    stdout: { write: (text: Uint8Array | string) => (out += text.toString()) },
    stderr: { write: (text: string) => (err += text) },
    stdin: Object.assign(stdin(), { isTTY: around.stdin !== undefined }),
    readFile: () => Promise.reject(new Error('nothing to read')),
    interrupted: () => new AbortController().signal,
    written: () => Promise.resolve(),
  };
  let code = 0;
  try {
    await reconfigure(wanted, flags, globals, context);
  } catch (error) {
    code = exitCodeOf(error);
    err += (error as Error).message;
  }
  return { code, out, err };
}

const refuse =
  (code: ZkErrorCode, ambiguous = false) =>
  (): never => {
    throw new ZkError(code, { op: 'reconfig', ambiguous });
  };

describe('a change beside servers that cannot apply it', () => {
  const [off, readOnly] = [{ reconfig_enabled: false }, { reconfig_enabled: true, can_store_config: false }];
  const adding: Change = { kind: 'incremental', joining: ['server.4=127.0.0.1:2884:3884;127.0.0.1:4'], leaving: [] };

  it.each<[string, Change, Record<number, object>]>([
    ['server 4 lacks reconfigEnabled=true', adding, { 4: off }],
    ['server 4 could not write', adding, { 4: readOnly }],
    ['server 1 lacks reconfigEnabled=true', leaving(2), { 1: off }],
    ['server 1 could not write', leaving(2), { 1: readOnly, 2: readOnly }],
    ['transfer-leader --to', leaving(3), { 3: readOnly }],
    ['form no quorum to commit it', leaving(1, 2), { 1: readOnly, 2: readOnly }],
  ])('is refused, and a dry run warns: %s', async (reason, wanted, votes) => {
    ensemble.votes = votes;
    expect(await change(wanted, { yes: true })).toMatchObject({ code: 1, err: expect.stringContaining(reason) });
    expect(await change(wanted, { dryRun: true })).toMatchObject({ code: 0, out: expect.stringContaining(reason) });
    expect(ensemble.asked).toEqual([]);
  });

  it.each([off, readOnly])('removes one with %j, through the other members', async (vote) => {
    ensemble.votes = { 2: vote };
    expect((await change(leaving(2), { yes: true })).code).toBe(0);
    expect(ensemble.connectedTo).toBe('zk1:2181,zk3:2181');
  });

  it('does not believe another server that answers at the address', async () => {
    ensemble.votes = { 4: { ...off, server_id: 7 } };
    expect((await change(adding, { yes: true })).code).toBe(0);
  });
});

describe('a membership change', () => {
  it('is only shown on a dry run', async () => {
    const { code, out } = await change(leaving(2), { dryRun: true });
    expect(code).toBe(0);
    expect(out).toContain('survives 1 failure  survives no failure');
    expect(ensemble.asked).toEqual([]);
  });

  const noQuorum = 'without server 3, the new voters form no quorum';
  it.each([
    ['unreachable', 2, ['server 3 (zk3:2181) is unreachable: why', noQuorum]],
    ['not serving', 2, ['server 3 (zk3:2181) is not serving: why', noQuorum]],
    ['unreachable', 3, []],
    ['not asked', 2, []],
    ['serving', 2, []],
  ])('with server 3 %s, the removal of server %i warns %j', async (state, id, expected) => {
    ensemble.states[3] = state;
    const { code, out } = await change(leaving(id), { dryRun: true }, { json: true });
    const { warnings } = JSON.parse(out) as { warnings: string[] };
    expect([code, warnings.filter((text) => text.includes('server 3'))]).toEqual([0, expected]);
  });

  it('asks for no confirmation because a voter is down', async () => {
    ensemble.config = configOf([1, 2, 3, 4], '100000000');
    ensemble.states[3] = 'unreachable';
    const { code, err } = await change(leaving(4));
    expect({ code, err }).toMatchObject({ code: 0, err: expect.stringContaining('! server 3 (zk3:2181) is unreach') });
    expect(err).not.toContain('no quorum');
  });

  it('needs --yes or a confirmation if it lowers the fault tolerance', async () => {
    expect(await change(leaving(2))).toMatchObject({ code: 2, err: expect.stringContaining('--yes') });
    expect((await change(leaving(2), {}, { stdin: 'n\n' })).code).toBe(0);
    expect(ensemble.asked).toEqual([]);
    expect((await change(leaving(2), {}, { stdin: 'y\n' })).err).toContain('version 100000005 now');
    expect(ensemble.asked).toEqual([{ leaving: ['2'], fromConfig: 0x100000000n }]);
  });

  it('is not submitted when nothing would change', async () => {
    const joining = ['server.2=127.0.0.1:2882:3882;127.0.0.1:2'];
    expect((await change({ kind: 'incremental', joining, leaving: [] })).err).toContain('nothing changes');
    expect(ensemble.asked).toEqual([]);
  });

  it('adds a voter without confirmation only if it is running', async () => {
    const joining = ['server.4=127.0.0.1:2884:3884;127.0.0.1:4'];
    const { code, err } = await change({ kind: 'incremental', joining, leaving: [] });
    expect({ code, err }).toMatchObject({ code: 2, err: expect.stringContaining('server 4 does not answer') });
    const observer = ['server.4=127.0.0.1:2884:3884:observer;127.0.0.1:4'];
    expect((await change({ kind: 'incremental', joining: observer, leaving: [] })).code).toBe(0);
  });

  it.each<[ZkErrorCode, number, string]>([
    ['ReconfigDisabled', 1, 'reconfigEnabled=true'],
    ['NoAuth', 4, 'superDigest'],
    ['NewConfigNoQuorum', 1, 'Start the servers that join first'],
    ['BadVersion', 6, 'changed concurrently'],
    ['ReconfigInProgress', 1, 'wait until it is done'],
    ['BadArguments', 1, 'fewer than two voters'],
  ])('rejected with %s exits with %i and gives advice', async (code, exitCode, advice) => {
    ensemble.answer = refuse(code);
    expect(await change(leaving(2), { yes: true })).toMatchObject({
      code: exitCode,
      err: expect.stringContaining(advice),
    });
  });

  it('reads the configuration if the response is lost', async () => {
    ensemble.answer = () => {
      ensemble.config = configOf([1, 3], '100000005');
      return refuse('ConnectionLoss', true)();
    };
    expect(await change(leaving(2), { yes: true })).toMatchObject({ code: 0, err: expect.stringContaining('done') });
    ensemble.config = configOf([1, 2, 3], '100000000');
    ensemble.answer = refuse('ConnectionLoss', true);
    expect(await change(leaving(2), { yes: true })).toMatchObject({
      code: 3,
      err: expect.stringContaining('has not changed'),
    });
  });

  it('is reported as JSON', async () => {
    const { out } = await change(leaving(2), { yes: true }, { json: true });
    expect(JSON.parse(out)).toMatchObject({
      dryRun: false,
      before: { voters: [1, 2, 3], quorum: 2, survives: 1 },
      after: { voters: [1, 3], quorum: 2, survives: 0 },
      lowersTolerance: true,
      version: '100000005',
    });
  });

  it('is refused on a standalone server', async () => {
    ensemble.config = '';
    expect(await change(leaving(2))).toMatchObject({ code: 1, err: expect.stringContaining('is standalone') });
  });
});
