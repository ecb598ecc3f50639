// corral top servers. Rates and times are those between two samples, because a server counts from its start.

import { fourLetterWord } from '@corral/admin-client';
import { formatHostPort } from '@corral/protocol';
import type { Endpoint } from '@corral/client';
import { fieldsOf } from '../../admin-client/four-letter.ts';
import { hasSummary, meanBetween } from '../../admin-client/recent-means.ts';
import { serversOf } from '../../connection/servers.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { tableText } from '../../lib/text-table.ts';
import { pause } from '../../lib/time.ts';
import type { Screen } from './top-screen.ts';

const queryTimeoutMs = 2000;
/** The longest wait for the first screen. */
const firstIntervalMs = 1000;

/** The answer to a word; undefined if the server is unreachable. */
type Fields = ReturnType<typeof fieldsOf> | undefined;

interface Sample {
  readonly server: string;
  readonly at: number;
  readonly srvr: Fields;
  readonly mntr: Fields;
}

interface Row {
  readonly server: string;
  readonly role: string;
  readonly zxid: string | null;
  readonly clients: number | null;
  /** Packets per second. */
  readonly received: number | null;
  readonly sent: number | null;
  readonly queued: number | null;
  /** `min/avg/max` in milliseconds since the server's start. Not in the table, where it would pass for the present. */
  readonly latency: string | null;
  /** Means; null if there was no such operation, or the server does not tell. */
  readonly readMs: number | null;
  readonly writeMs: number | null;
  readonly fsyncMs: number | null;
  readonly nodes: number | null;
}

export function serverScreen(globals: GlobalOptions, everyMs: number): (signal: AbortSignal) => Promise<Screen> {
  const { endpoints } = serversOf(globals.target);
  /** The first screen needs two samples. A silent server must not cost two timeouts. */
  async function pairOf(endpoint: Endpoint, signal: AbortSignal, earlier?: Sample): Promise<[Sample, Sample]> {
    const sample = await sampleOf(endpoint, globals.timeout);
    if (earlier !== undefined || sample.srvr === undefined) return [earlier ?? sample, sample];
    await pause(Math.min(everyMs, firstIntervalMs), signal);
    return [sample, await sampleOf(endpoint, globals.timeout)];
  }
  let samples: readonly Sample[] = [];
  return async (signal) => {
    const pairs = await Promise.all(endpoints.map((one, at) => pairOf(one, signal, samples.at(at))));
    samples = pairs.map(([, latest]) => latest);
    const rows = pairs.map(([before, latest]) => rowOf(before, latest));
    return {
      rows,
      text: () => tableText([head, ...rows.map(cells)]) + noteOn(samples),
      ...(samples.every(({ srvr }) => srvr === undefined) && {
        failure: 'no server answers; check the addresses in --server',
      }),
    };
  };
}

async function sampleOf(endpoint: Endpoint, timeout: number): Promise<Sample> {
  const ask = (word: string): Promise<Fields> =>
    fourLetterWord(word, endpoint, Math.min(timeout, queryTimeoutMs)).then(fieldsOf, () => undefined);
  const srvr = await ask('srvr');
  const at = performance.now();
  return { server: formatHostPort(endpoint), at, srvr, mntr: isServing(srvr) ? await ask('mntr') : undefined };
}

const isServing = (srvr: Fields): boolean => srvr?.['Mode'] !== undefined;
const numberIn = ({ srvr }: Sample, name: string): number | null =>
  typeof srvr?.[name] === 'number' ? srvr[name] : null;

function rowOf(before: Sample, now: Sample): Row {
  const { server, srvr } = now;
  const rate = (name: string): number | null => {
    const growth = (numberIn(now, name) ?? NaN) - (numberIn(before, name) ?? NaN);
    // A restart or a reset lowers the count.
    return growth >= 0 ? Math.round((growth * 1000) / (now.at - before.at)) : null;
  };
  const mean = (name: string): number | null => meanBetween([[before.mntr, now.mntr]], name);
  return {
    server,
    role: srvr === undefined ? 'unreachable' : String(srvr['Mode'] ?? 'not serving'),
    zxid: isServing(srvr) ? String(srvr!['Zxid']) : null,
    clients: numberIn(now, 'Connections'),
    received: rate('Received'),
    sent: rate('Sent'),
    queued: numberIn(now, 'Outstanding'),
    latency: isServing(srvr) ? rounded(String(srvr!['Latency min/avg/max'])) : null,
    readMs: mean('readlatency'),
    writeMs: mean('updatelatency'),
    fsyncMs: mean('fsynctime'),
    nodes: numberIn(now, 'Node count'),
  };
}

/** Rounds a min/avg/max latency to one decimal: `0/3.8438/74` becomes `0/3.8/74`. */
const rounded = (latency: string): string =>
  latency
    .split('/')
    .map((ms) => Math.round((Number(ms) || 0) * 10) / 10)
    .join('/');

const head = ['SERVER', 'ROLE', 'ZXID', 'CLIENTS', 'IN/s', 'OUT/s', 'QUEUED', 'READ', 'WRITE', 'FSYNC', 'NODES'];

function cells({
  server,
  role,
  zxid,
  clients,
  received,
  sent,
  queued,
  readMs,
  writeMs,
  fsyncMs,
  nodes,
}: Row): string[] {
  const times = [readMs, writeMs, fsyncMs].map((ms) => (ms === null ? null : `${ms.toFixed(1)} ms`));
  return [server, role, zxid, clients, received, sent, queued, ...times, nodes].map((cell) => String(cell ?? '-'));
}

function noteOn(samples: readonly Sample[]): string {
  const silent = samples.filter(({ srvr, mntr }) => isServing(srvr) && !hasSummary(mntr, 'updatelatency'));
  if (silent.length === 0) return '';
  const servers = silent.map(({ server }) => server).join(', ');
  return `\nno times from ${servers}: they need mntr in 4lw.commands.whitelist, and ZooKeeper 3.6 or later\n`;
}
