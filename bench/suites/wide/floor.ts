// The floor of a job: what its raw requests cost with the Node client, on the same machine.

import type { Client } from '@corral/client';
import type { Needs, ProgramRow, Row, Rows } from './row.ts';
import { inTurn, range, shared } from './row.ts';
import { fill, largeValueBytes, valueBytes, valueOf } from './shapes.ts';

type Kind = keyof Needs;
type RequestKind = Exclude<Kind, 'watches'>;
type Request = (zk: Client, path: string, value: string) => Promise<unknown>;

const inFlight = 256;
const requests: Readonly<Record<RequestKind, Request>> = {
  reads: (zk, path) => zk.get(path),
  creates: (zk, path, value) => zk.create(`${path}-new`, value),
  sets: (zk, path, value) => zk.set(path, value),
  deletes: (zk, path) => zk.delete(path),
  readsInTurn: (zk, path) => zk.get(path),
  writesInTurn: (zk, path, value) => zk.set(path, value),
};
const isInTurn = (kind: Kind): boolean => kind.endsWith('InTurn');

export const kindsOf = (needs: Needs): Kind[] => Object.keys(needs) as Kind[];
export const floorRowName = (kind: Kind, hasLargeValues = false): string =>
  `${kind}${hasLargeValues ? ', large values' : ''}`;

function floorRow(kind: RequestKind, hasLargeValues: boolean): [string, ProgramRow] {
  const value = valueOf(0, hasLargeValues ? largeValueBytes : valueBytes);
  const row: ProgramRow = {
    small: hasLargeValues ? 4 : isInTurn(kind) ? 20 : 1000,
    needs: (size) => ({ [kind]: size }),
    prepare: (site) => fill(site, hasLargeValues ? 'large values' : 'wide'),
    program({ zk, root, size }) {
      const send = (n: number): Promise<unknown> => requests[kind](zk, `${root}/node-${n}`, value);
      return () => (isInTurn(kind) ? inTurn(size, send) : shared(range(inFlight), size, (_, n) => send(n)));
    },
  };
  return [floorRowName(kind, hasLargeValues), row];
}

const watchersMax = 200;

const watchesRow: ProgramRow = {
  small: 100,
  needs: (size) => ({ watches: size }),
  prepare: ({ zk, root }) => zk.create(root),
  async program({ zk, root, size, clients }) {
    const watchers = await clients(Math.min(size, watchersMax));
    const round = async (): Promise<void> => {
      const reads: Promise<unknown>[] = [];
      const events = watchers.map((watcher) => new Promise((watch) => void reads.push(watcher.get(root, { watch }))));
      await Promise.all(reads);
      await Promise.all([zk.set(root, ''), ...events]);
    };
    return () => inTurn(size / watchers.length, round);
  },
};

/** They give the price of each kind of request. */
export const floorRows: Rows = Object.fromEntries([
  ...(Object.keys(requests) as RequestKind[]).flatMap((kind) => [floorRow(kind, false), floorRow(kind, true)]),
  [floorRowName('watches'), watchesRow],
]);

/** A process's first requests cost more than its later ones, so a cost comes from the two nearest powers of ten. */
export async function secondsFor(
  { small }: Row,
  count: number,
  measured: (count: number) => Promise<number>,
): Promise<number> {
  const most = 100 * small;
  if (count >= most) return ((await measured(most)) * count) / most;
  const below = count < 10 ? 0 : 10 ** Math.floor(Math.log10(count));
  const above = Math.min(most, Math.max(10, 10 * below));
  const start = below === 0 ? 0 : await measured(below);
  return count === below ? start : start + (((await measured(above)) - start) * (count - below)) / (above - below);
}

export const requestsOf = (needs: Needs): number => kindsOf(needs).reduce((sum, kind) => sum + needs[kind]!, 0);

/** A job may take a few more, to connect and to find its nodes. */
const firstRoundTrips = 10;

export const roundTripsOf = (needs: Needs): number =>
  kindsOf(needs).reduce(
    (sum, kind) => sum + Math.ceil(needs[kind]! / (isInTurn(kind) ? 1 : inFlight)),
    firstRoundTrips,
  );
