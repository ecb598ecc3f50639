// The published tables, and the command that measures each.

import { relative } from 'node:path';
import { root } from '../../tests/harness/places.ts';
import { benchmarkPage, libraryPage, sizingPage } from '../suites/common/page.ts';

export interface Table {
  /** The name in its marker on the page. */
  readonly name: string;
  readonly page: string;
  /** What follows `npm run bench --`, in the root of the repository. */
  readonly command: string;
  /** An estimate for two quiet cores. */
  readonly minutes: number;
}

/** Without `--save-baseline`, a comparison keeps the published figures if the new ones are worse. */
const compare = (options: string): string => `compare ${options} --seconds 1.5 --warmup 0.5 --save-baseline`;
const both = '--servers corral,apache';
const write = `--write ${relative(root, libraryPage)}`;

/** The tables that the README quotes come first. */
export const tables: readonly Table[] = [
  { name: 'compare-1', page: benchmarkPage, command: compare(both), minutes: 26 },
  {
    name: 'compare-3',
    page: benchmarkPage,
    command: compare(`--ensemble 3 --no-million --rounds 3 ${both}`),
    minutes: 24,
  },
  { name: 'compare-1-tls', page: benchmarkPage, command: compare(`--tls --rounds 3 ${both}`), minutes: 7 },
  {
    name: 'compare-3-etcd',
    page: benchmarkPage,
    command: 'compare --etcd --ensemble 3 --rounds 3 --servers corral,etcd --seconds 1.5 --warmup 0.5',
    minutes: 6,
  },
  { name: 'failover', page: benchmarkPage, command: 'failover', minutes: 12 },
  { name: 'busy-day', page: benchmarkPage, command: 'busy-day', minutes: 60 },
  { name: 'busy-day-neighbors', page: benchmarkPage, command: 'busy-day --neighbors', minutes: 20 },
  { name: 'sizing', page: sizingPage, command: 'sizing', minutes: 2 },
  { name: 'tree', page: sizingPage, command: 'tree', minutes: 5 },
  { name: 'clients', page: libraryPage, command: `clients --seconds 1 ${write}`, minutes: 4 },
  { name: 'client-latency', page: libraryPage, command: `client-latency ${write}`, minutes: 3 },
  { name: 'backlog', page: libraryPage, command: `backlog --consumers 1 ${write}`, minutes: 7 },
];
