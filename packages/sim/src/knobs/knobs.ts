// The settings of a simulated ensemble that change how much happens in how little: tiny on purpose, so that rare paths are
// walked all the time.

import { noFeatures } from './features.ts';
import type { Features } from './features.ts';

export interface Knobs extends Features {
  readonly voters: number;
  readonly observers: number;
  readonly tickMs: number;
  readonly initLimitMs: number;
  readonly syncLimitMs: number;
  /** Decided transactions a server keeps in memory: few force whole snapshots between servers. */
  readonly commitLogCount: number;
  /** Transactions between snapshots. */
  readonly snapCount: number;
  /** Log bytes before a new file; 0 for never. */
  readonly logBytesMax: number;
  /** Bytes under way on a connection before the rest counts as backlog. */
  readonly windowBytes: number;
  /** Longest ordinary delay. */
  readonly delayMaxMs: number;
  /** Bytes of data in a client's write. */
  readonly dataBytes: number;
  /** Snapshots kept; 0 for all. */
  readonly keepSnapshots: number;
  /** Clocks may run fast or slow by this. */
  readonly driftPermille: number;
  /** Transactions in an epoch before its leader makes room for the next. */
  readonly counterMax: number;
  /** Servers that are no members yet: they know the members and would like to vote. */
  readonly joiners: number;
  /** Times an administrator asks for another configuration. */
  readonly reconfigs: number;
  /** Servers that speak as Apache ZooKeeper does, as a sum: 1 for A, 2 for B, 4 for C, and so on. */
  readonly apache: number;
  /** Their release: 35, 38 or 39. */
  readonly apacheRelease: number;
  /** Client threads of each server. With them, visitors also read the same node again and again. */
  readonly threads: number;
  /** Of 100 deliveries, how many bring only a part of what has arrived. */
  readonly splitDelivery: number;
  /** Of 100 turns of a server, how many come late. */
  readonly lateTurn: number;
  /** Of 100 timers, how many go off late. */
  readonly lateTimer: number;
  /** Of 100 appends, behind how many a new log file begins. */
  readonly newLogFile: number;
  /** Of 100 events, how many let others of the same time pass. */
  readonly anyOrder: number;
}

/** Events that are allowed at any time and seldom happen: `World.chance` decides by the knob of that name. */
export type Perturbation = 'splitDelivery' | 'lateTurn' | 'lateTimer' | 'newLogFile' | 'anyOrder';

export const plainKnobs: Knobs = {
  ...noFeatures,
  voters: 3,
  observers: 0,
  tickMs: 200,
  initLimitMs: 2000,
  syncLimitMs: 1000,
  commitLogCount: 500,
  snapCount: 100_000,
  logBytesMax: 0,
  windowBytes: 1 << 16,
  delayMaxMs: 10,
  dataBytes: 8,
  keepSnapshots: 0,
  driftPermille: 0,
  counterMax: 0xffff_ffff,
  joiners: 0,
  reconfigs: 0,
  apache: 0,
  apacheRelease: 39,
  threads: 0,
  splitDelivery: 0,
  lateTurn: 0,
  lateTimer: 0,
  newLogFile: 0,
  anyOrder: 0,
};

/** One line that `parseKnobs` reads back. */
export const formatKnobs = (knobs: Knobs): string =>
  Object.entries(knobs)
    .map(([name, value]) => `${name}=${value}`)
    .join(',');

const positive = new Set(['voters', 'tickMs', 'initLimitMs', 'syncLimitMs', 'windowBytes', 'counterMax']);
/** Switches, modes and percentages. */
const most = new Map([
  ...['aclChanges', 'accessRules', 'calm', 'writer', 'newsAsked', 'core', 'idle', 'readOnly', 'xidsRestart'].map(
    (name) => [name, 1] as const,
  ),
  ['localSessions', 2],
  ['threads', 8],
  ['drill', 4],
  ...['splitDelivery', 'lateTurn', 'lateTimer', 'newLogFile', 'anyOrder', 'echoes'].map((name) => [name, 100] as const),
]);

/** Puts `name=value,...` in the place of what `base` says. */
export function parseKnobs<K extends Knobs>(text: string, base: K): K {
  const knobs = { ...base } as unknown as Record<string, number>;
  for (const part of text.split(',').filter((piece) => piece !== '')) {
    const [name, value] = part.split('=');
    if (!Object.hasOwn(base, name))
      throw new TypeError(`no such knob: ${part}; the knobs are ${Object.keys(base).sort().join(', ')}`);
    const least = positive.has(name) ? 1 : 0;
    if (!/^\d+$/.test(value ?? '') || Number(value) < least)
      throw new TypeError(`${part}: this knob takes a whole number from ${least} up`);
    if (Number(value) > (most.get(name) ?? Infinity))
      throw new TypeError(`${part}: this knob takes at most ${most.get(name)}`);
    knobs[name] = Number(value);
  }
  return knobs as unknown as K;
}
