// The options of every method, checked on each call: a misspelled `version` would silently overwrite another client's write.

import { checkOptions, kinds } from '../lib/check-options.ts';
import type { OptionCheck } from '../lib/check-options.ts';

type Checks = Readonly<Record<string, OptionCheck>>;

const call: Checks = {
  signal: kinds.signal,
  timeout: kinds.limit,
  pin: kinds.either(kinds.just(false), kinds.bigint),
};
const read: Checks = { ...call, consistency: kinds.oneOf('sequential', 'linearizable') };
const watch: Checks = { watch: kinds.callback };
const versioned: Checks = { version: kinds.version };
const repeated: Checks = { idempotent: kinds.boolean };
const parents: Checks = { parents: kinds.oneOf('container', 'persistent'), parentsAcl: kinds.acl };
/** `mode` and `ttl` are checked where the request is built. */
const made: Checks = { acl: kinds.acl, mode: kinds.anything, ttl: kinds.anything };

/** What does not wait accepts a `signal`, and warns that it has no effect. */
const immediate: Checks = { signal: { ...kinds.signal, ignored: true } };

const known = {
  connect: { signal: kinds.signal, timeout: kinds.limit, pin: call['pin'], failFast: kinds.boolean },
  rtt: call,
  close: { ...call, drain: kinds.boolean },
  scope: { ...immediate, callTimeout: kinds.limit, idempotent: kinds.boolean },
  get: { ...read, ...watch, codec: kinds.decoder },
  getText: { ...read, ...watch },
  exists: { ...read, ...watch },
  children: { ...read, ...watch },
  childrenWithData: read,
  getAcl: read,
  sync: call,
  ephemerals: read,
  countDescendants: read,
  whoAmI: call,
  create: { ...call, ...made, ...parents, protected: kinds.boolean },
  set: { ...call, ...versioned, ...repeated },
  put: { ...call, ...repeated, ...parents, acl: kinds.acl },
  ensurePath: { ...call, acl: kinds.acl, mode: kinds.oneOf('container', 'persistent') },
  update: { ...call, attempts: kinds.bound },
  delete: { ...call, ...versioned, ...repeated },
  deleteTree: call,
  setAcl: { ...call, ...versioned },
  changed: call,
  watch: { signal: kinds.signal, recursive: kinds.boolean, coalesce: kinds.boolean, bufferMax: kinds.bound },
  addWatch: { ...call, mode: kinds.oneOf('persistent', 'persistentRecursive'), listener: kinds.callback },
  removeWatches: {
    ...call,
    kind: kinds.oneOf('data', 'children', 'any', 'persistent', 'persistentRecursive'),
  },
  getConfig: { ...read, ...watch },
  reconfig: call,
  commit: call,
  'multiRead.commit': read,
  'multi.create': { ...immediate, ...made },
  'multi.set': { ...immediate, ...versioned },
  'multi.delete': { ...immediate, ...versioned },
} satisfies Readonly<Record<string, Checks>>;

/** Throws a TypeError or RangeError that names the first invalid option. */
export const checkMethod = (method: keyof typeof known, options: object): void =>
  checkOptions(method, options, known[method]);

/** Like `checkMethod`, and also requires the named options. */
export function checkNeeded(method: keyof typeof known, options: object, ...names: readonly string[]): void {
  checkMethod(method, options);
  const missing = names.find((name) => (options as Record<string, unknown>)[name] === undefined);
  if (missing !== undefined) throw new TypeError(`${method} needs the option "${missing}"`);
}
