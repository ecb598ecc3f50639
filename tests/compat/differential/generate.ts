// Generates request sequences deterministically from a seed. A small model of the tree guides the choices, so that most
// steps hit existing nodes, versions and watches.

import { Random } from '../../harness/random.ts';
import * as pool from './pools.ts';
import type { Data, Entry, Sequence, Step, Text } from './steps.ts';

const slots = 3;

/** The sequence of this number: { steps }, each step plain JSON. */
export function generate(seed: number, index: number): Sequence {
  const random = new Random(Math.imul(seed, 0x9e3779b1) ^ Math.imul(index + 1, 0x85ebca6b));
  const writer = new Generator(random);
  const count = 8 + random.below(32);
  for (let at = 0; at < count; at += 1) writer.step();
  return { seed, index, steps: writer.steps };
}

/** The expected state of a node. `created` counts the children created so far. */
interface ModelNode {
  version: number;
  aversion: number;
  created: number;
}

class Generator {
  readonly random: Random;
  readonly steps: Step[] = [];
  readonly nodes = new Map<string, ModelNode>([['~', { version: 0, aversion: 0, created: 0 }]]);
  readonly watched: Text[] = [];
  #quota: string | undefined;

  constructor(random: Random) {
    this.random = random;
  }

  step(): void {
    const { random } = this;
    const s = random.below(slots);
    if (random.chance(0.04))
      return void this.steps.push({ s, op: 'connect', how: random.pick(connections), ...this.turn() });
    if (this.#quota === undefined && random.chance(0.06))
      return void this.steps.push({ s, op: 'burst', steps: this.several(2 + random.below(6), true) });
    this.steps.push({ s, ...this.operation() });
  }

  turn() {
    return { turn: this.random.below(3) };
  }

  several(count: number, pipelined: boolean): Step[] {
    return Array.from({ length: count }, () => this.operation(pipelined));
  }

  operation(pipelined = false): Step {
    const { random } = this;
    const table = pipelined ? ordinary : all;
    let weight = random.below(table.reduce((sum, [share]) => sum + share, 0));
    const [, make] = table.find(([share]) => (weight -= share) < 0)!;
    const step = make(this);
    if (!pipelined && random.chance(0.03) && !undamaged.has(step.op)) Object.assign(step, this.damage());
    return step;
  }

  damage(): Partial<Step> {
    const { random } = this;
    return random.pick<() => Partial<Step>>([
      () => ({ cut: 1 + random.below(12) }),
      () => ({ cut: 1000 }),
      () => ({ tail: random.bytes(1 + random.below(9)).toString('hex') }),
      () => ({ patch: random.pick([-1, -2, 2147483647, -2147483648, 2097151, 5]) }),
      () => ({ raw: random.bytes(random.below(24)).toString('hex') }),
    ])();
  }

  path(): Text {
    const { random } = this;
    if (random.chance(0.05)) return random.pick(pool.edgePaths);
    if (random.chance(0.75)) return random.pick([...this.nodes.keys()]);
    return this.fresh();
  }

  /** A path that may not exist yet, below one that does. */
  fresh(): Text {
    const { random } = this;
    if (random.chance(0.04)) return random.pick(pool.edgePaths);
    const shallow = [...this.nodes.keys()].filter((path) => path.split('/').length < 4);
    return `${random.pick(shallow)}/${random.pick(pool.names)}`;
  }

  version(path: Text, field: 'version' | 'aversion' = 'version'): number {
    // Members of an ensemble have written their configuration, a server alone has not.
    if (path === '/zookeeper/config') return -1;
    const wanted = this.random.pick(pool.versions);
    if (typeof wanted === 'number') return wanted;
    const current = this.#node(path)?.[field] ?? 0;
    return wanted === 'current' ? current : current + 1;
  }

  #node(path: Text): ModelNode | undefined {
    return typeof path === 'string' ? this.nodes.get(path) : undefined;
  }

  data(): Data {
    const { random } = this;
    if (random.chance(0.1)) return random.pick<Data>([null, '', { size: 1000 }, { size: 5000 }, 'ü', '~']);
    return 'x'.repeat(1 + random.below(9));
  }

  acl(): readonly Entry[] | null {
    const { random } = this;
    if (random.chance(0.75)) return pool.open;
    return random.chance(0.75) ? random.pick(pool.acls) : random.pick(pool.edgeAcls);
  }

  create(op: string, flags: number, more: Partial<Step> = {}): Step {
    const path = this.fresh();
    const kept = op === 'createContainer' ? (flags === 1 || flags === 3 ? flags - 1 : flags) : flags;
    this.created(path, kept);
    return { op, path, data: this.data(), acl: this.acl(), flags: kept, ...more };
  }

  /** Records a create in the model. A sequential node gets its parent's counter. */
  created(path: Text, flags: number): void {
    if (typeof path !== 'string') return;
    const parent = this.nodes.get(path.slice(0, path.lastIndexOf('/')));
    if (parent === undefined) return;
    const name = [2, 3, 6].includes(flags) ? `${path}${String(parent.created).padStart(10, '0')}` : path;
    if (this.nodes.has(name)) return;
    parent.created += 1;
    this.nodes.set(name, { version: 0, aversion: 0, created: 0 });
  }

  bump(path: Text, field: 'version' | 'aversion'): void {
    const node = this.#node(path);
    if (node) node[field] += 1;
  }

  remove(path: Text): void {
    if (typeof path !== 'string') return;
    const parent = [...this.nodes.keys()].some((other) => other.startsWith(`${path}/`));
    if (path !== '~' && !parent) this.nodes.delete(path);
  }

  paths(): Text[] | null {
    const { random } = this;
    if (random.chance(0.05)) return null;
    return Array.from({ length: random.below(4) }, () => own(this.path())).filter((path) => path !== null);
  }

  /** The one node of the sequence that has a quota. */
  limited(): string {
    return (this.#quota ??= this.random.pick([...this.nodes.keys()]));
  }

  watch(): boolean {
    return this.random.chance(0.35);
  }
}

const connections = ['new', 'again', 'again', 'move', 'wrong password'];
/** Operations that are never corrupted: that would crash Apache, or they have no valid body to corrupt. */
const undamaged = new Set(['createTtl', 'unknown', 'close']);

/** Replaces a shared path by the sequence's root, so that other sequences cannot trigger its watches. */
const own = (path: Text): Text =>
  typeof path === 'string' && !path.includes('~') && /^(\/?$|\/zookeeper)/.test(path) ? '~' : path;

type Make = (g: Generator) => Step;

const read =
  (op: string): Make =>
  (g) => {
    const path = g.path();
    const watch = own(path) === path && g.watch();
    if (watch) g.watched.push(path);
    return { op, path, watch };
  };
const plain =
  (op: string): Make =>
  (g) => ({ op, path: g.path() });
const createOne =
  (op: string): Make =>
  (g) =>
    g.create(op, g.random.pick(pool.flags));

function createTtl(g: Generator): Step {
  const flags = g.random.chance(0.8) ? g.random.pick([5, 6]) : g.random.pick(pool.flags);
  const ttl = g.random.pick(pool.ttls);
  return g.create('createTtl', flags, { ttl: flags === 5 || flags === 6 ? ttl : Math.abs(ttl) });
}

function setData(g: Generator): Step {
  const path = g.path();
  const version = g.version(path);
  g.bump(path, 'version');
  return { op: 'setData', path, data: g.data(), version };
}

function setAcl(g: Generator): Step {
  const path = g.path();
  const version = g.version(path, 'aversion');
  g.bump(path, 'aversion');
  // Restricting the ACL of a shared node would lock out the other sequences.
  const acl = typeof path === 'string' && !path.startsWith('~') ? pool.open : g.acl();
  return { op: 'setAcl', path, acl, version };
}

function remove(g: Generator): Step {
  const path = g.path();
  const version = g.version(path);
  g.remove(path);
  return { op: 'delete', path, version };
}

function check(g: Generator): Step {
  const path = g.path();
  return { op: 'check', path, version: g.version(path) };
}

const plainCreates = new Set(['create', 'create2', 'createContainer']);

function multi(g: Generator): Step {
  const { random } = g;
  const count = random.chance(0.05) ? 0 : 1 + random.below(6);
  const list = Array.from({ length: count }, () => random.pick(parts)(g));
  for (const part of list) if (plainCreates.has(part.op)) part.acl ??= pool.open;
  if (random.chance(0.25)) {
    const failing = { op: 'delete', path: '~/nowhere', version: -1 };
    list.splice(random.below(list.length + 1), 0, failing);
  }
  if (random.chance(0.02)) list.push({ op: 'multi', parts: [] });
  if (random.chance(0.02)) list.push({ op: 'getData', path: g.path(), watch: false });
  const step: Step = { op: 'multi', parts: list };
  if (random.chance(0.02)) step.open = true;
  return step;
}

function multiRead(g: Generator): Step {
  const { random } = g;
  const count = random.below(5);
  const list = Array.from({ length: count }, () => read(random.pick(['getData', 'getChildren']))(g));
  if (random.chance(0.05)) list.push(read('exists')(g));
  return { op: 'multiRead', parts: list };
}

/** Quotas: the limits and usage of a node, which are created, changed and removed like any other node. */
function quota(g: Generator): Step {
  const { random } = g;
  const target = g.limited();
  const quotaPath = `/zookeeper/quota${target}`;
  const path = random.pick([quotaPath, quotaPath, `${quotaPath}/zookeeper_limits`, `${quotaPath}/zookeeper_stats`]);
  const text = path.endsWith('stats') ? 'count=0,bytes=0' : random.pick(pool.limits);
  const picked = random.pick(['create', 'create', 'create', 'setData', 'getData', 'delete']);
  const op = picked === 'setData' && path.endsWith('stats') ? 'getData' : picked;
  if (op === 'create') return { op, path, data: text, acl: pool.open, flags: 0 };
  if (op === 'setData') return { op, path, data: text, version: -1 };
  if (op === 'delete') return { op, path, version: -1 };
  return { op, path, watch: false };
}

/** A whole quota at once, as clients make it. */
function wholeQuota(g: Generator): Step {
  const target = g.limited();
  const names = target.split('/').map((_, at, list) => list.slice(0, at + 1).join('/'));
  const make = (path: string, data: string | null): Step => ({ op: 'create', path, data, acl: pool.open, flags: 0 });
  const quotaPath = `/zookeeper/quota${target}`;
  const list = g.random.chance(0.5) ? names.slice(-1) : names;
  return {
    op: 'multi',
    parts: [
      ...list.map((name) => make(`/zookeeper/quota${name}`, '')),
      make(`${quotaPath}/zookeeper_limits`, g.random.pick(pool.limits)),
      make(`${quotaPath}/zookeeper_stats`, 'count=0,bytes=0'),
    ],
  };
}

const watchLists =
  (op: string, keys: readonly string[]): Make =>
  (g) => ({
    op,
    since: g.random.pick(['zero', 'last', 'last', 'maximum', 'negative']),
    ...Object.fromEntries(keys.map((key) => [key, g.paths()])),
  });
const withPath =
  (op: string, key: 'mode' | 'type', values: readonly number[]): Make =>
  (g) => {
    const known = g.watched.length > 0 && g.random.chance(0.6);
    return { op, path: known ? g.random.pick(g.watched) : own(g.path()), [key]: g.random.pick(values) };
  };
function addWatch(g: Generator): Step {
  const step = withPath('addWatch', 'mode', [0, 1, 0, 1, 0, 1, 2, -1])(g);
  g.watched.push(step.path!);
  return step;
}

function auth(g: Generator): Step {
  const [scheme, credential] = g.random.pick(pool.credentials);
  return { op: 'auth', scheme, credential };
}

/** Forms that fail on any server; a member list is never really changed here. */
function reconfig(g: Generator): Step {
  const text = <T>(values: readonly T[]) => g.random.pick(values);
  return {
    op: 'reconfig',
    joining: text([null, '', 'server.9=nonsense']),
    leaving: text(['', 'x']),
    members: text([null, 'nonsense']),
    config: text([-1, 0, 99]),
  };
}

type Choice = readonly [share: number, make: Make];

/** Steps that can be pipelined. */
const ordinary: readonly Choice[] = [
  [8, createOne('create')],
  [8, createOne('create2')],
  [3, createOne('createContainer')],
  [4, createTtl],
  [9, remove],
  [9, setData],
  [12, multi],
  [5, read('exists')],
  [5, read('getData')],
  [3, plain('getAcl')],
  [4, read('getChildren')],
  [4, read('getChildren2')],
  [2, plain('getAllChildrenNumber')],
  [2, plain('getEphemerals')],
  [3, multiRead],
  [1, plain('sync')],
  [1, () => ({ op: 'whoAmI' })],
  [6, addWatch],
  [2, withPath('checkWatches', 'type', [1, 2, 3, 4, 5, 0, 6])],
  [2, withPath('removeWatches', 'type', [1, 2, 3, 4, 5, 0, 6])],
];

const all: readonly Choice[] = [
  ...ordinary,
  [6, setAcl],
  [4, quota],
  [4, wholeQuota],
  [2, watchLists('setWatches', ['dataPaths', 'existPaths', 'childPaths'])],
  [2, watchLists('setWatches2', ['dataPaths', 'existPaths', 'childPaths', 'persistent', 'recursive'])],
  [6, auth],
  [1, () => ({ op: 'ping' })],
  [1, check],
  [1, reconfig],
  [2, () => ({ op: 'close' })],
  [1, (g) => ({ op: 'sasl', token: g.random.pick([null, '', 'x']) })],
  [1, (g) => ({ op: 'unknown', code: g.random.pick(pool.unknownCodes), raw: '' })],
];

const parts: readonly Make[] = [
  createOne('create'),
  createOne('create2'),
  createOne('createContainer'),
  createTtl,
  remove,
  setData,
  check,
];
