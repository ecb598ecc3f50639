// Configurations have the contract of a view, and their updates that of a write.

import { isDeepStrictEqual } from 'node:util';
import { json, ZkError } from '@corral/client';
import type { Codec } from '@corral/client';
import { LostError, openConfig, openConfigSet } from '@corral/recipes';
import type { Config, ConfigSet, RunOptions } from '@corral/recipes';
import { countWarnings, promptly, renewSession } from '../../contracts/promptness.ts';
import { checkView, mayGoBack, mayRepeat } from '../../contracts/viewer.ts';
import type { Viewer, ViewModel } from '../../contracts/viewer.ts';
import { bytes, checkWrites, withBuffer } from '../../contracts/writes.ts';
import { disconnects, sessionEnds } from '../../run/actor.ts';
import type { Actor, Errors } from '../../run/actor.ts';
import type { Run, Scenarios } from '../../run/run.ts';

const codec = json<number>();
type Pair = { x: { path: string; codec: Codec<number> }; y: { path: string; codec: Codec<number> } };

/** The values that the operator writes: growing numbers, of which the negative ones are invalid. */
class Values {
  readonly reported: string[] = [];
  hasInvalid = false;
  isStuck = false;
  readonly #run: Run;
  #last = 0;

  constructor(run: Run) {
    this.#run = run;
  }

  /** Takes its time, so that changes arrive while it works. */
  readonly codec: Codec<number> = {
    ...codec,
    decode: async (data) => {
      await this.#run.clock.sleep(this.isStuck ? 5000 : this.#run.pick(0, 0, 15));
      const value = await codec.decode(data);
      if (value < 0) throw new Error(`${value} is negative`);
      return value;
    },
  };

  readonly onInvalid = ({ message }: Error): void => {
    this.#run.check(message.endsWith('is negative'), "onInvalid gets the codec's error");
    this.#run.check(!this.reported.includes(message) || mayRepeat(this.#run), 'an invalid value is reported once');
    this.reported.push(message);
    if (this.#run.pick(true, false, false)) throw new Error('the callback fails too');
  };

  next(isValid = true): string {
    this.hasInvalid ||= !isValid;
    return `${isValid ? ++this.#last : -++this.#last}`;
  }

  /** Returns a function that checks each value of one loop. */
  checker(): (value: number) => void {
    const run = this.#run;
    let last = -1;
    return (value) => {
      run.check(value >= 0, 'an invalid value never takes effect');
      run.check(value >= last || mayGoBack(run), 'a view never goes back');
      run.check(value !== last || mayRepeat(run), 'a loop yields only new values');
      last = value;
    };
  }
}

function validAt(run: Run, path: string): number | undefined {
  const value = Number(run.stored(path));
  return value >= 0 ? value : undefined;
}

/** The promises for a node that is invalid or missing. */
function lastValueStays<V>(run: Run, values: Values, path: string): ViewModel<V>['promises'] {
  async function invalid(viewer: Viewer<V>, actor: Actor): Promise<void> {
    const before = values.reported.length;
    await viewer.keepsStill('the last valid value stays in effect', async () => {
      await run.write(path, values.next(false));
      await promptly(run, () => values.reported.length > before, 'an invalid value goes to onInvalid');
      await renewSession(run, actor);
    });
    run.check(values.reported.length === before + 1, 'an invalid value is reported once');
    const { is } = await actor.call('open', () => viewer.model.open(actor), { InvalidData: 'always' });
    run.check(is === 'refused', 'opening rejects while the value is invalid');
  }
  async function missing(viewer: Viewer<V>, actor: Actor): Promise<void> {
    await viewer.keepsStill('the last value outlasts its node', async () => {
      await run.operator.delete(path);
      if (run.pick(true, false)) await renewSession(run, actor);
    });
    run.check(run.stored(path) === undefined, 'a node that is deleted later is not recreated');
  }
  return [invalid, missing];
}

async function opensMissingNode(run: Run, { zk }: Actor, path: string): Promise<void> {
  let isOpen = false;
  const waiting = openConfig(zk, path, codec).finally(() => (isOpen = true));
  const giveUp = new AbortController();
  const abandoned = openConfig(zk, path, codec, { signal: giveUp.signal }).catch((error: unknown) => error);
  await run.clock.sleep(50);
  giveUp.abort();
  run.check((await abandoned) === giveUp.signal.reason && !isOpen, 'without a seed, opening waits for node or signal');
  const acl = [{ scheme: 'world', id: 'anyone', perms: 15 }];
  const seeded = await Promise.all([0, 1].map((seed) => openConfig(zk, path, codec, { seed, acl })));
  const all = [...seeded, await waiting];
  run.check(
    all.every(({ value, version }) => value === Number(run.stored(path)) && version === 0),
    'one seed is written, and only into a missing node',
  );
  run.check(isDeepStrictEqual((await run.operator.getAcl(path)).acl, acl), 'a seed gets the ACL');
  await Promise.all(all.map((config) => config.close()));
}

async function encodesSeedAtOnce(run: Run, { zk }: Actor, path: string): Promise<void> {
  const failure = new Error('no encoding');
  const broken: Codec<number> = {
    ...codec,
    encode() {
      throw failure;
    },
  };
  const thrown = await openConfig(zk, path, broken, { seed: 1 }).catch((error: unknown) => error);
  run.check(thrown === failure && run.stored(path) === undefined, 'opening rejects if its seed cannot be encoded');
  await using seeded = await withBuffer('7', (seed) => openConfig(zk, path, bytes, { seed }));
  run.check(run.stored(seeded.path) === '7', 'a seed is what it was at the call');
  await using config = await openConfig(zk, path, broken, { seed: 1 });
  run.check(config.value === 7, 'a seed matters only if the node is missing');

  await run.write(path, '7');
  await promptly(run, () => config.version === 1, 'a configuration has the version of its node');
  const warnings = countWarnings(run, path, 'last valid value');
  await run.write(path, '{');
  await promptly(run, () => warnings() === 1, 'without onInvalid, an invalid value is a warning');
  run.check(config.version === 1, 'a configuration has the version of its value');
  const error = await config.update((count) => count).catch((thrown: unknown) => thrown);
  run.check(ZkError.is(error, 'InvalidData'), 'an update rejects while the value is invalid');
}

function configAt(run: Run, path: string): ViewModel<Config<number>> {
  const values = new Values(run);
  const { onInvalid } = values;
  const seed = run.pick(0, undefined);
  const versionAt = (): number | undefined => run.servers.dump()[path]?.version;
  return {
    root: path,
    essential: path,
    open: ({ zk, signal }) => openConfig(zk, path, values.codec, { seed, signal, onInvalid }),
    openErrors: { InvalidData: () => values.hasInvalid },
    close: (config) => config.close(),
    slowDown: () => (values.isStuck = true),
    async *states(config, options) {
      const check = values.checker();
      for await (const value of config.changes(options)) {
        check(value);
        yield value;
      }
    },
    shown: ({ value }) => value,
    expected: () => validAt(run, path),
    disturb: () =>
      run.pick(true, true, true, false)
        ? run.write(path, values.next(run.pick(true, false)))
        : run.operate((zk) => zk.deleteTree(path)),
    change: () => run.write(path, values.next()),
    promises: [
      ...lastValueStays<Config<number>>(run, values, path),
      (_, actor) => opensMissingNode(run, actor, `${path}-other/deep`),
      (_, actor) => encodesSeedAtOnce(run, actor, `${path}-other`),
      async (viewer, actor) => {
        await viewer.follows(actor);
        run.check(viewer.view.version === versionAt(), 'a configuration has the version of its node');
      },
    ],
  };
}

function configSetAt(run: Run, root: string): ViewModel<ConfigSet<Pair>> {
  const values = new Values(run);
  const [x, y] = [`${root}/x`, `${root}/y`];
  const parts = { x: { path: x, codec: values.codec }, y: { path: y, codec: values.codec } };
  /** False once the nodes may have held different values. */
  let areInStep = true;
  const writeBoth = (data: string): Promise<void> =>
    run.operate(async (zk) => {
      await zk.ensurePath(root);
      const tx = zk.multi();
      for (const path of [x, y]) {
        if ((await zk.exists(path)) === null) tx.create(path, data);
        else tx.set(path, data);
      }
      await tx.commit();
    });
  return {
    root,
    essential: run.pick(x, y),
    open: ({ zk, signal }) => openConfigSet(zk, parts, { signal, onInvalid: values.onInvalid }),
    openErrors: { InvalidData: () => values.hasInvalid },
    close: (set) => set.close(),
    slowDown: () => (values.isStuck = true),
    async *states(set, options) {
      const check = values.checker();
      for await (const pair of set.changes(options)) {
        check(Math.max(pair.x, pair.y));
        run.check(pair.x === pair.y || !areInStep || run.had('restored delete'), 'the values are from one state');
        yield pair;
      }
    },
    shown: (set) => set.values,
    expected() {
      const pair = { x: validAt(run, x), y: validAt(run, y) };
      return pair.x === undefined || pair.y === undefined ? undefined : pair;
    },
    disturb: () =>
      run.pick(true, true, true, false)
        ? writeBoth(values.next(run.pick(true, true, false)))
        : run.operate((zk) => zk.deleteTree(run.pick(x, y))),
    change: () => writeBoth(values.next()),
    promises: [
      ...lastValueStays<ConfigSet<Pair>>(run, values, run.pick(x, y)),
      async (viewer, actor) => {
        areInStep = false;
        for (const path of [x, y, x]) {
          await run.write(path, values.next());
          await viewer.catchesUp(actor);
        }
      },
    ],
  };
}

/** An update cannot always tell whether an unanswered write was its own. */
const updateErrors: Errors = {
  ConnectionLoss: disconnects,
  BadVersion: disconnects,
  SessionExpired: sessionEnds,
  NoNode: ['deleted path'],
};

async function increment(run: Run, value: number): Promise<number> {
  await run.clock.sleep(run.pick(0, 0, 10, run.pick(10, 2000)));
  return value + 1;
}

/** The first call of the change outlasts its session. Meanwhile, another node with the same version may replace its own. */
async function startsAgain(
  run: Run,
  actor: Actor,
  path: string,
  update: (wait: () => Promise<void>) => Promise<unknown>,
): Promise<void> {
  const [{ data, version }] = run.nodes(path);
  const isReplaced = version >= 0 && version < 30 && run.pick(true, true, false);
  let calls = 0;
  await update(async () => {
    if (++calls > 1) return;
    await renewSession(run, actor);
    const tx = run.operator.multi().delete(path).create(path, data);
    for (let count = 0; count < version && isReplaced; count++) tx.set(path, data);
    if (isReplaced) await tx.commit();
  });
  run.check(calls === (isReplaced ? 2 : 1), 'an update stays in the session of its read');
}

async function rejectsWithCallback(run: Run, update: (change: () => never) => Promise<unknown>): Promise<void> {
  const failure = new Error('no change');
  const before = run.nodes('/r');
  const error = await update(() => {
    throw failure;
  }).catch((thrown: unknown) => thrown);
  run.check(error === failure && isDeepStrictEqual(run.nodes('/r'), before), 'a change that throws writes nothing');
}

/** Adds one to the highest value, after `wait`. */
type Increment = (wait: () => Promise<unknown>, options?: RunOptions) => Promise<unknown>;

/** Disturbs one update in a way that events rarely do. It writes to `path`, and has also read `other`. */
async function isAtomic(run: Run, actor: Actor, update: Increment, path: string, other: string): Promise<void> {
  const before = Math.max(Number(run.stored(path)), Number(run.stored(other)));
  let calls = 0;
  async function overtaken(): Promise<void> {
    await update(async () => ++calls === 1 && (await run.write(other, `${before + 5}`)));
    run.check(run.stored(path) === `${before + 6}`, 'an update starts again after another write');
  }
  async function unanswered(): Promise<void> {
    const fault = { op: 'write', when: 'afterApply', do: run.pick('expire', 'disconnect') } as const;
    run.servers.faults.inject({ ...fault, session: actor.zk.session!.id });
    const errors = { ConnectionLoss: 'always', BadVersion: 'always', SessionExpired: 'always' } as const;
    const { is } = await actor.call('update', () => update(async () => calls++), errors);
    run.check(is !== 'refused' && run.stored(path) === `${before + 1}`, 'an unanswered update is stored once');
  }
  async function stopped(): Promise<void> {
    const stored = run.stored(path);
    const giveUp = new AbortController();
    const stopTimeout = run.pick(undefined, 50);
    const wait = (): Promise<void> => {
      giveUp.abort();
      return run.clock.sleep(200);
    };
    const error = await update(wait, { signal: giveUp.signal, stopTimeout }).catch((thrown: unknown) => thrown);
    const isExpected = stopTimeout === undefined ? error === giveUp.signal.reason : error instanceof LostError;
    await run.clock.sleep(250);
    run.check(isExpected && run.stored(path) === stored, 'an update that is stopped during its change writes nothing');
  }
  await run.pick(overtaken, unanswered, stopped)();
}

export const configs: Scenarios = {
  'openConfig.changes': (run) => checkView(run, (path) => configAt(run, path)),
  'openConfigSet.changes': (run) => checkView(run, (root) => configSetAt(run, root)),

  async 'openConfig.update'(run) {
    const openedBy = run.instances((): Config<number>[] => []);
    const stored = (): number => Number(run.stored('/r') || 0);
    const open = async (actor: Actor): Promise<Config<number>> => {
      const config = await openConfig(actor.zk, '/r', codec, { seed: 0, signal: actor.signal });
      openedBy(actor).push(config);
      return config;
    };
    const update = (actor: Actor, config: Config<number>): Promise<number> =>
      config.update((count) => increment(run, count), { signal: actor.signal });

    const outcomes = await run.together(3, (actor) =>
      actor.call('update', async () => update(actor, await open(actor)), updateErrors),
    );
    await run.calm();
    checkWrites(run, outcomes, stored());
    const results = outcomes.flatMap(({ value }) => value ?? []);
    run.check(new Set(results).size === results.length || !run.hasAllData, 'an update returns the value that it wrote');

    await run.aftermath(async (actor) => {
      const before = stored();
      await run.write('/r', `${before}`);
      const config = openedBy(actor)[0] ?? (await open(actor));
      run.check((await update(actor, config)) === before + 1, 'an update returns the value that it wrote');
      await promptly(run, () => config.value === before + 1, 'a view catches up');
      if (actor.former === undefined) await rejectsWithCallback(run, (change) => config.update(change));
      if (run.pick(true, false, false, false))
        await startsAgain(run, actor, '/r', (wait) => config.update((count) => wait().then(() => count)));
      const addOne: Increment = (wait, options) => config.update((count) => wait().then(() => count + 1), options);
      if (actor.former === undefined) await isAtomic(run, actor, addOne, '/r', '/r');
      await Promise.all(openedBy(actor).map((each) => each.close()));
    });
  },

  async 'openConfigSet.update'(run) {
    const parts = { x: { path: '/r/x', codec }, y: { path: '/r/y', codec } };
    const openedBy = run.instances((): ConfigSet<Pair>[] => []);
    const stored = (): { x: number; y: number } => ({
      x: Number(run.stored('/r/x') ?? 0),
      y: Number(run.stored('/r/y') ?? 0),
    });
    const highest = ({ x, y } = stored()): number => Math.max(x, y);
    const fill = async (): Promise<void> => {
      for (const { path } of [parts.x, parts.y]) await run.write(path, `${run.isServing ? highest() : 0}`);
    };
    /** Each change depends on both nodes, also if it writes only one. */
    const update = async (actor: Actor, names: readonly string[]): Promise<unknown> => {
      const { zk, signal } = actor;
      const opened = openedBy(actor);
      if (opened.length === 0) opened.push(await openConfigSet(zk, parts, { signal }));
      const change = async (pair: { x: number; y: number }): Promise<object> => {
        const next = await increment(run, highest(pair));
        return Object.fromEntries(names.map((name) => [name, next]));
      };
      return await opened[0].update(change, { signal });
    };

    await fill();
    let ended = 0;
    const updating = run.together(2, async (actor, copy) => {
      const names = run.pick([['x'], ['y']][copy], ['x', 'y']);
      return await actor.call('update', () => update(actor, names), updateErrors).finally(() => ended++);
    });
    await run.eventually(() => ended === 2 || !run.hasAllData, 'a set opens if its nodes exist');
    await run.calm();
    if (!run.hasAllData) await fill();
    const outcomes = await updating;
    checkWrites(run, outcomes, highest());

    await run.aftermath(async (actor) => {
      const expected = { ...stored(), x: highest() + 1 };
      const [untouched] = run.nodes('/r/y');
      run.check(isDeepStrictEqual(await update(actor, ['x']), expected), 'an update returns all values');
      run.check(isDeepStrictEqual(stored(), expected), 'an update writes what its change returns');
      const isKept = untouched.version === -1 || run.nodes('/r/y')[0].version === untouched.version;
      run.check(isKept, 'an update leaves the other nodes alone');
      const [set] = openedBy(actor);
      await promptly(run, () => isDeepStrictEqual(set.values, expected), 'a view catches up');
      if (actor.former === undefined) await rejectsWithCallback(run, (change) => set.update(change));
      if (run.pick(true, false, false, false))
        await startsAgain(run, actor, '/r/x', (wait) => set.update((pair) => wait().then(() => pair)));
      const addOne: Increment = (wait, options) =>
        set.update((pair) => wait().then(() => ({ x: highest(pair) + 1 })), options);
      if (actor.former === undefined) await isAtomic(run, actor, addOne, '/r/x', run.pick('/r/x', '/r/y'));
      await set.close();
    });
  },
};
