// The promises of the writer of subtrees. They hold under every leader, so the same tests also run against Apache.

import { createHash, randomUUID } from 'node:crypto';
import { connect } from '@corral/client';
import type { Acl, Client } from '@corral/client';
import { applyPlan, checkPlan, planOf, readLive } from '@corral/history';
import type { Checked, CounterOptions, Goal, LiveTree, Outcome, Target } from '@corral/history';
import { expect, it, onTestFinished } from 'vitest';
import { ifAllowed, ifExists } from '../../../../packages/cli/src/nodes/walk.ts';
import { copyGoal } from '../../../../packages/cli/src/transfer/copy.ts';
import { liveTree } from '../../../../packages/cli/src/transfer/live-tree.ts';

interface Node {
  readonly data?: string;
  readonly acl?: Acl[];
  readonly sequence?: number;
}

interface Run extends CounterOptions {
  readonly only?: Target['only'];
  readonly isAnonymous?: boolean;
  readonly goal?: Partial<Goal>;
  /** Runs after the plan, and after each transaction. */
  readonly between?: (done: number) => Promise<unknown>;
  readonly wrap?: (tree: LiveTree) => LiveTree;
}

export interface Leader {
  readonly address: () => string;
  readonly wrap?: (tree: LiveTree) => LiveTree;
  /** A counter that is too large for one transaction without guards. */
  readonly large: number;
}

export const replacing =
  (from: RegExp, to: string) =>
  (tree: LiveTree): LiveTree => {
    const send: LiveTree['send'] = (op, path, body) =>
      tree.send(op, path, Buffer.from(Buffer.from(body).toString('latin1').replace(from, to), 'latin1'));
    return { ...tree, send, withKey: (key) => tree.withKey(key).then(() => ({ send })) };
  };
export const withoutGuards = replacing(/grd1|czx1/, 'none');

export const world = (perms: number): Acl[] => [{ scheme: 'world', id: 'anyone', perms }];
const user = (name: string, perms = 31): Acl => ({
  scheme: 'digest',
  id: `${name}:${createHash('sha1').update(`${name}:pw`).digest('base64')}`,
  perms,
});
export const item = (number: number): string => `/n-${String(number).padStart(10, '0')}`;
const items = (...numbers: number[]): Record<string, Node> =>
  Object.fromEntries(numbers.map((n) => [item(n), { data: 'old' }]));
const stopAt = (stop: number) => (done: number) =>
  done === stop ? Promise.reject(new Error('interrupted')) : Promise.resolve();

export async function scene(leader: Leader) {
  const top = `/${randomUUID().slice(0, 8)}`;
  const login = async (name?: string): Promise<Client> => {
    const client = await connect(leader.address(), { maxRequestBytes: 4 << 20, maxReplyBytes: 4 << 20 });
    onTestFinished(() => client.close());
    if (name !== undefined) await client.addAuth('digest', `${name}:pw`);
    return client;
  };
  // The application has the same login as the operator.
  const app = await login('ann');
  const write = async (
    wanted: Record<string, Node>,
    { only, between, wrap, ...run }: Run = {},
  ): Promise<Outcome & Pick<Checked, 'warnings' | 'cost'>> => {
    const nodes = Object.entries(wanted).map(([path, { data = '', acl = world(31), sequence = 0 }]) => ({
      path,
      type: 'persistent' as const,
      data: Buffer.from(data),
      acl,
      sequence,
      ctime: new Date(0),
    }));
    await using client = await login(run.isAnonymous ? undefined : 'ann');
    const goal = {
      at: 0,
      top,
      targets: (await copyGoal({ client, call: {} }, { nodes, to: top, existing: { only }, counters: true })).targets,
      ...run.goal,
    };
    const tree = [leader.wrap, wrap].reduce((inner, outer) => outer?.(inner) ?? inner, liveTree({ client, call: {} }));
    const plan = await planOf(goal, await readLive(tree, goal));
    const schedule = await checkPlan(tree, plan, run);
    let [done, seen] = [0, -1];
    // The writer syncs before each transaction, and before the final comparison.
    const sync = async (): Promise<unknown> => {
      if (seen < done) await between?.((seen = done));
      return tree.sync();
    };
    const onProgress = (count: number): void => void (done = count);
    const outcome = await applyPlan({ ...tree, sync }, plan, { schedule, operationsMax: 1, onProgress });
    return { ...outcome, warnings: schedule.warnings, cost: schedule.cost };
  };
  const take = async (): Promise<number> =>
    Number((await app.create(`${top}/n-`, 'new', { mode: 'persistentSequential' })).path.slice(-10));
  const text = async (path: string, client = app): Promise<string> =>
    Buffer.from((await client.get(top + path)).data).toString();
  return { top, app, login, write, take, text };
}

export function counterTests(leader: Leader): void {
  it.each([3, 50, leader.large])('issues no number below %i, wherever it is interrupted', async (sequence) => {
    for (let stop = 1, isComplete = false; !isComplete; stop += stop < 5 ? 1 : 21) {
      const { top, app, write, take, text } = await scene(leader);
      const queue = { '': { sequence, acl: [user('ann'), ...world(1)] }, ...items(0, 1, 2) };
      const produce = async (): Promise<void> =>
        expect((await ifExists(ifAllowed(take()))) ?? Infinity).toBeGreaterThanOrEqual(sequence);
      const first = await write(queue, { only: 'existence', between: stopAt(stop) }).catch((error: unknown) => error);
      isComplete = !(first instanceof Error);
      if (!isComplete) expect(first).toMatchObject({ message: 'interrupted' });
      expect(await write(queue, { only: 'existence', between: produce })).toMatchObject({ collisions: [], reused: [] });
      expect([await text(item(2)), (await app.getAcl(top)).acl]).toEqual(['old', queue[''].acl]);
      expect(await take()).toBeGreaterThanOrEqual(sequence);
    }
  });

  it.each([50, leader.large])('gives an empty parent exactly the counter %i', async (sequence) => {
    const { write, take } = await scene(leader);
    await write({ '': { sequence } });
    expect(await take()).toBe(sequence);
  });

  it.each(['before', 'after'])('overwrites no number that was reused %s the plan', async (when) => {
    const { top, app, write, take, text } = await scene(leader);
    const reuse = (): Promise<number> => app.create(top).then(take);
    if (when === 'before') await reuse();
    const between = async (done: number) => done === 0 && when === 'after' && (await reuse());
    const outcome = await write(
      { '': { sequence: leader.large }, ...items(0, 1), [`${item(0)}/part`]: {} },
      { between },
    );
    expect(outcome).toMatchObject({ collisions: [top + item(0)], reused: [{ path: top, below: 1 }] });
    expect([await text(item(0)), await text(item(1)), await app.exists(`${top}${item(0)}/part`)]).toEqual([
      'new',
      'old',
      null,
    ]);
    expect(await take()).toBeGreaterThanOrEqual(leader.large);
    expect((await app.getAcl(top)).acl).toEqual(world(31));
  });

  it('reports a number that a recreated parent issues after the plan', async () => {
    const { top, app, write, take } = await scene(leader);
    await app.create(top);
    const { reused } = await write({ '': { sequence: 50 } }, { between: async (done) => done === 0 && (await take()) });
    expect(reused).toEqual([{ path: top, below: 1 }]);
  });

  it.each(['before', 'after'])('copies no item below a parent that became unreadable %s the plan', async (when) => {
    const { top, app, write } = await scene(leader);
    const close = () => app.create(top, '', { acl: world(4 | 8) });
    if (when === 'before') await close();
    const between = async (done: number) => done === 0 && when === 'after' && (await close());
    const run = { only: 'existence', between, goal: { mode: 'copy' } } as const;
    await expect(write({ '': { sequence: 9 }, ...items(1) }, run)).rejects.toThrow('sequence counter');
    expect(await app.exists(top + item(1))).toBeNull();
  });

  it('writes nothing if a counter cannot come back', async () => {
    const { top, app, write } = await scene(leader);
    await app.create(top, '', { acl: world(1 | 4) });
    await expect(write({ '': { sequence: 9 }, ...items(5) }, { only: 'existence' })).rejects.toThrow(
      'cannot be raised',
    );
    expect((await app.get(top)).stat.cversion).toBe(0);
  });
}

export function aclTests(leader: Leader): void {
  it.each([
    ['closes', world(31), [user('ann')], ['before', null]],
    ['opens', [user('ann')], world(1), [null, 'after']],
    ['passes on', [user('ann'), user('bob', 1)], [user('ann', 17), user('eve', 1)], ['before', null]],
    ['takes over', [user('ann', 17), user('eve', 1)], [user('ann'), user('bob', 1)], [null, 'after']],
  ])('shows a reader nothing new while it %s a node', async (_, before, after, visible) => {
    const { top, app, login, write, text } = await scene(leader);
    await app.create(top, 'before', { acl: before });
    const [bob, seen] = [await login('bob'), new Set<string | null>()];
    await write(
      { '': { data: 'after', acl: after } },
      { between: async () => seen.add(await ifAllowed(text('', bob))) },
    );
    expect([[...seen], (await app.getAcl(top)).acl]).toEqual([visible, after]);
  });

  it.each([31, 1])('leaves a secret to its reader (perms %i) if an anonymous run is interrupted', async (perms) => {
    const { top, app, login, write, text } = await scene(leader);
    await app.create(top);
    const nodes = { '': { data: 'secret', acl: [user('ann', perms)] } };
    await expect(write(nodes, { isAnonymous: true, between: stopAt(2) })).rejects.toThrow('interrupted');
    await expect((await login()).setAcl(top, world(31))).rejects.toMatchObject({ code: 'NoAuth' });
    await write(nodes);
    expect([await text(''), (await app.getAcl(top)).acl]).toMatchObject(['secret', [{ perms }]]);
  });

  it('gives the admin permission to world only where it had it', async () => {
    const { top, app, write, text } = await scene(leader);
    const wrap = (tree: LiveTree): LiveTree => ({ ...tree, identities: () => Promise.resolve([]) });
    const nodes = { '': { acl: world(1) }, '/a': { data: 'old' } };
    await expect(write(nodes, { isAnonymous: true, wrap })).rejects.toThrow('--auth');
    await app.create(top);
    await write(nodes, { isAnonymous: true, wrap });
    expect(await text('/a')).toBe('old');
  });

  it.each([1, 2, 3])('completes a read-only parent and the largest value after %i transactions', async (stop) => {
    const { top, app, write, text } = await scene(leader);
    const data = 'x'.repeat(0xfffff - 20 - `${top}/a`.length);
    const nodes = { '': { acl: world(1), sequence: 7 }, '/a': { data, acl: world(1) } };
    await expect(write(nodes, { only: 'existence', between: stopAt(stop) })).rejects.toThrow('interrupted');
    await write(nodes, { only: 'existence' });
    expect((await text('/a')).length).toBe(data.length);
    for (const path of [top, `${top}/a`]) expect((await app.getAcl(path)).acl).toEqual(world(1));
  });
}

export function concurrencyTests(leader: Leader): void {
  it.each([
    ['deletes', {}],
    ['overwrites', { '/a': { data: 'old' } }],
    ['opens', { '/a': { data: 'new', acl: world(1) } }],
  ])('never %s a node that was recreated with the same version', async (_, nodes) => {
    const { top, app, write, text } = await scene(leader);
    await app.multi().create(top).create(`${top}/a`, 'new').commit();
    const between = () => app.multi().delete(`${top}/a`).create(`${top}/a`, 'new').commit();
    await expect(write({ '': {}, ...nodes }, { between, goal: { prunes: top } })).rejects.toThrow('created again');
    expect([await text('/a'), (await app.getAcl(`${top}/a`)).acl]).toEqual(['new', world(31)]);
  });

  it('does not revive a consumed node when it plans again', async () => {
    const { top, app, write } = await scene(leader);
    const between = async (done: number) =>
      done === 2 && (await app.multi().delete(`${top}/a`).create(`${top}/b`, 'own').commit());
    const { changed } = await write({ '': {}, '/a': {}, '/b': {}, '/b/c': {} }, { only: 'existence', between });
    expect(changed).toEqual([{ op: 'delete', path: `${top}/a` }]);
    expect([(await app.children(top)).children, (await app.children(`${top}/b`)).children]).toEqual([['b'], ['c']]);
  });

  it('deletes nothing in a copy after a failed create', async () => {
    const { top, app, write, text } = await scene(leader);
    await app.multi().create(top).create(`${top}/a`, 'kept').commit();
    const run = { between: () => app.create(`${top}/z`, 'own'), goal: { mode: 'copy', prunes: top } } as const;
    await expect(write({ '': {}, '/z': {} }, run)).rejects.toThrow('/z has been created');
    expect(await text('/a')).toBe('kept');
  });

  it('fails if the subtree is deleted again', async () => {
    const { top, app, write } = await scene(leader);
    const between = async (done: number) => done === 2 && (await app.multi().delete(`${top}/a`).delete(top).commit());
    await expect(write({ '': {}, '/a': {} }, { between })).rejects.toThrow('has been deleted again');
  });
}
