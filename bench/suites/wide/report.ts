// Ranks the rows by their gaps, and makes the tables.

import { number, table, whole } from '../common/table.ts';
import type { Cost, Peer } from './measure.ts';

/** A text says why the measurement has failed. */
export type Outcome = Measured | string;

export interface Measured extends Cost {
  /** The start of a process, for a program that is timed only from its first call on. The floor has it too. */
  readonly untimedSeconds: number;
  readonly floor: { readonly seconds: number; readonly requests: number; readonly roundTrips: number };
}

export const inputNames = ['link', 'small', 'large'] as const;
export type Outcomes = Partial<Record<(typeof inputNames)[number], Outcome>>;

export interface Result {
  readonly name: string;
  readonly now: Outcomes;
  readonly before?: Outcomes | undefined;
  readonly peers: readonly (readonly [Peer, Outcome])[];
}

const gapMax = 3;
const clientBytesMax = 500e6;

const isMeasured = (outcome: Outcome | undefined): outcome is Measured => typeof outcome === 'object';
export const secondsOf = ({ clientSeconds, serverSeconds }: Cost): number => clientSeconds + serverSeconds;
const cpuGap = (measured: Measured): number => (secondsOf(measured) + measured.untimedSeconds) / measured.floor.seconds;
const tripGap = ({ roundTrips, floor }: Measured): number => roundTrips / floor.roundTrips;

export const failuresOf = (outcomes: Outcomes): string[] =>
  Object.values(outcomes).filter((one) => typeof one === 'string');

/** The small input only shows whether a cost grows faster than its job: most of its time is that of loading code. */
export function worstGap(outcomes: Outcomes): number {
  const { large, link } = outcomes;
  if (failuresOf(outcomes).length > 0) return Infinity;
  return Math.max(isMeasured(large) ? cpuGap(large) : 0, isMeasured(link) ? tripGap(link) : 0);
}

export const missesTarget = ({ now }: Result): boolean =>
  worstGap(now) > gapMax || (isMeasured(now.large) && now.large.clientBytes > clientBytesMax);

const megabytes = (bytes: number): string => whole(bytes / 1e6);
const cpu = ({ clientSeconds, serverSeconds }: Cost): string => `${number(clientSeconds)} + ${number(serverSeconds)}`;

type Column = readonly [title: string, input: keyof Outcomes, cell: (measured: Measured) => string];

const gapColumns: readonly Column[] = [
  ['CPU gap', 'large', (measured) => number(cpuGap(measured))],
  ['link gap', 'link', (measured) => number(tripGap(measured))],
];
const columns: readonly Column[] = [
  ...gapColumns,
  ['large input', 'large', ({ size }) => whole(size)],
  ['CPU s, client + server', 'large', cpu],
  ['floor s', 'large', ({ floor }) => number(floor.seconds)],
  ['requests / floor', 'large', ({ requests, floor }) => `${whole(requests)} / ${whole(floor.requests)}`],
  [
    'MB, client / server',
    'large',
    ({ clientBytes, serverBytes }) => `${megabytes(clientBytes)} / ${megabytes(serverBytes)}`,
  ],
  ['small: CPU s', 'small', cpu],
  ['small: CPU gap', 'small', (measured) => number(cpuGap(measured))],
  ['link: s', 'link', ({ wallSeconds }) => number(wallSeconds)],
  ['round trips / floor', 'link', ({ roundTrips, floor }) => `${whole(roundTrips)} / ${whole(floor.roundTrips)}`],
];
const comparedColumns: readonly Column[] = [
  ...gapColumns,
  ['CPU s', 'large', (measured) => number(secondsOf(measured))],
  ['requests', 'large', ({ requests }) => whole(requests)],
  ['client MB', 'large', ({ clientBytes }) => megabytes(clientBytes)],
  ['round trips', 'link', ({ roundTrips }) => whole(roundTrips)],
];

function cellOf(outcomes: Outcomes, [, input, cell]: Column): string {
  const outcome = outcomes[input];
  return isMeasured(outcome) ? cell(outcome) : outcome === undefined ? '' : 'failed';
}

const ranked = (results: readonly Result[], gapOf: (result: Result) => number): Result[] =>
  results.toSorted((a, b) => Number(gapOf(b) > gapOf(a)) - Number(gapOf(b) < gapOf(a)));

export function gapTable(results: readonly Result[]): string {
  const rows = ranked(results, ({ now }) => worstGap(now)).map(({ name, now }) => [
    name,
    ...columns.map((column) => cellOf(now, column)),
  ]);
  return table(['worst first', ...columns.map(([title]) => title)], rows);
}

export function beforeTable(results: readonly Result[]): string {
  const rows = ranked(results, ({ before = {} }) => worstGap(before)).map(({ name, now, before = {} }) => [
    name,
    ...comparedColumns.map((column) =>
      [before, now]
        .map((outcomes) => cellOf(outcomes, column))
        .filter(Boolean)
        .join(' → '),
    ),
  ]);
  return table(['before → now, worst before first', ...comparedColumns.map(([title]) => title)], rows);
}

export function peerTable(results: readonly Result[]): string {
  const rows = results.flatMap(({ name, now: { large }, peers }) =>
    peers.map(([peer, outcome]) => {
      if (!isMeasured(outcome)) return [name, peer, outcome, '', '', ''];
      const ratio = isMeasured(large) ? number(secondsOf(outcome) / secondsOf(large)) : '';
      return [name, peer, cpu(outcome), whole(outcome.requests), megabytes(outcome.clientBytes), ratio];
    }),
  );
  return table(['large input', 'peer', 'CPU s, client + server', 'requests', 'client MB', "times Corral's CPU"], rows);
}
