// The results of a busy day, and the requirements for them.

import { median } from '../common/samples.ts';
import type { Losses } from './bystander.ts';
import { events } from './events.ts';
import type { Quantiles } from './latency.ts';
import type { Result } from './round.ts';

export interface DayResults {
  readonly facts: readonly string[];
  readonly perSecond: number;
  /** The rounds by server and event, such as `corral snapshot`. */
  readonly results: Readonly<Record<string, readonly Result[] | undefined>>;
  /** The waits of the quiet rounds together (pool.ts), with the same keys. */
  readonly pooled: Readonly<Record<string, Quantiles | undefined>>;
  /** The resident MB of each member, by server and moment, such as `apache restarted`. */
  readonly memory?: Readonly<Record<string, readonly number[] | undefined>>;
}

export interface Row {
  readonly name: string;
  readonly corral: readonly Result[];
  readonly apache: readonly Result[];
}

export type Figure = Exclude<keyof Result, 'timeline'>;

export const rowsOf = ({ results }: DayResults): Row[] =>
  Object.keys(events)
    .map((name) => ({ name, corral: results[`corral ${name}`] ?? [], apache: results[`apache ${name}`] ?? [] }))
    .filter(({ corral, apache }) => corral.length + apache.length > 0);

export const medianOf = (rounds: readonly Result[], figure: Figure): number | undefined =>
  rounds.length === 0 ? undefined : median(rounds.map((round) => round[figure]));

export const totalOf = (rounds: readonly Result[], figure: Figure): number =>
  rounds.reduce((sum, round) => sum + round[figure], 0);

/** A quantile of the pool of a server and event. NaN if they did not run. */
export const waitOf = ({ pooled }: DayResults, key: string, figure: keyof Quantiles): number =>
  pooled[key]?.[figure] ?? NaN;

export const ratioOf = (day: DayResults, name: string, figure: 'p99' | 'p999'): number =>
  waitOf(day, `corral ${name}`, figure) / waitOf(day, `apache ${name}`, figure);

export const lossLabels: readonly (readonly [figure: keyof Losses, label: string])[] = [
  ['lostConnections', 'lost connections'],
  ['lostSessions', 'lost sessions'],
  ['lostEvents', 'lost events'],
  ['errors', 'errors'],
];

/** With less, the figures measure the wait for a core. */
export const idlePercentMin = 33;

/** The servers that lacked spare CPU time at rest. */
export const saturatedOf = ({ results }: DayResults): string[] =>
  ['Corral', 'Apache'].filter(
    (kind) => (medianOf(results[`${kind.toLowerCase()} rest`] ?? [], 'idlePercent') ?? 100) < idlePercentMin,
  );

/** One line for each requirement that Corral misses. */
export function missesOf(day: DayResults): string[] {
  return rowsOf(day).flatMap(({ name, corral }) => {
    const { title, p99Max = 1 } = events[name];
    const above = (figure: 'p99' | 'p999', label: string, limit: number): string[] => {
      const ratio = ratioOf(day, name, figure);
      return ratio > limit
        ? [`${title}: ${label} is ${ratio.toFixed(2)} times Apache's, and the limit is ${limit}`]
        : [];
    };
    const any = (figure: Figure, label: string): string[] =>
      totalOf(corral, figure) === 0 ? [] : [`${title}: ${totalOf(corral, figure)} ${label}`];
    const latency = [...above('p99', 'p99', p99Max), ...above('p999', 'p99.9', 1)];
    return [
      ...latency,
      ...lossLabels.flatMap(([figure, label]) => any(figure, label)),
      ...any('elections', 'elections'),
    ];
  });
}
