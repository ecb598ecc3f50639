// Implements the subcommands of `corral backup`.

import { systemClock } from '@corral/client';
import { counted, formatZxid } from '@corral/protocol';
import { AdminPorts } from '../../admin-client/admin-ports.ts';
import type { Context } from '../../lib/context.ts';
import { ProblemsFound, UsageError } from '../../lib/exit-codes.ts';
import { progress } from '../../lib/progress.ts';
import { report } from '../../lib/output.ts';
import { pause } from '../../lib/time.ts';
import { confirmed, line, lines } from '../../lib/verb.ts';
import type { GlobalOptions } from '../../connection/with-client.ts';
import { chainBeforeGap } from './archive.ts';
import { readCatalog } from './catalog.ts';
import { keysIn, outlineOf } from './chain.ts';
import type { Chain, ChainDir, Outline } from './chain.ts';
import { openStore } from './location.ts';
import { prune as pruneChains, removeKeys } from './prune.ts';
import { verify as verifyChain } from './replay.ts';
import type { Reading } from './replay.ts';
import { restore as restoreTo } from './restore.ts';
import type { RestoreOptions } from './restore.ts';
import { ship } from './ship.ts';
import { SourceFailed } from './source.ts';
import type { Source } from './source.ts';
import type { Store } from './store.ts';
import { hashOf } from './objects.ts';

export interface Call {
  readonly location: string;
  readonly globals: GlobalOptions;
  readonly context: Context;
}

/** The options of `corral backup run`. Durations are in milliseconds. */
interface RunFlags {
  readonly admin?: string;
  readonly follow?: boolean;
  readonly interval?: number;
  readonly snapshotEvery: number;
  readonly keep?: number;
}

/** It ends --follow too: a retry would succeed, and only an exit tells the supervisor. */
class GapLeft extends Error {}

const defaultIntervalMs = 10_000;
/** --follow exits after failing for this long, so that its supervisor notices. */
const failingMsMax = 600_000;
const pruneEveryMs = 3_600_000;
const reconnectMs = 500;

const iso = (time: number): string => new Date(time).toISOString();
const notifier = (context: Context) => (text: string) => void context.stderr.write(lines(text.split('\n')));
const messageOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));

export async function run({ location, globals, context }: Call, flags: RunFlags): Promise<void> {
  const { follow = false, interval = defaultIntervalMs, keep } = flags;
  if (!follow && flags.interval !== undefined) throw new UsageError('--interval needs --follow');
  const signal = context.interrupted();
  const ports = new AdminPorts(globals);
  const findServers = async (): Promise<Source[]> => {
    const endpoints = await ports.find(flags.admin);
    const shared = { ports, authorization: await ports.dataLogin(endpoints), signal, backup: hashOf(location, 16) };
    return endpoints.map((endpoint) => ({ endpoint, ...shared }));
  };
  let servers = await findServers();
  const store = await openStore(location, context.env, { create: true, signal });
  const notify = notifier(context);
  let prunedAt = -Infinity;
  const round = async (known?: Chain): Promise<Chain> => {
    const { chain, gap } = await ship({ store, servers, snapshotEveryMs: flags.snapshotEvery, notify }, known);
    if (known === undefined || gap !== undefined) {
      const value = rowOf(outlineOf(chain));
      await report(context, globals.output, {
        value,
        text: () => `history ${value.history} is backed up to zxid ${value.to}\n`,
      });
    }
    if (gap !== undefined)
      throw new GapLeft(
        `this run has left a gap: ${gap}. The next run continues after it. ` +
          'To prevent gaps, back up more often, or raise history.retainHours and history.maxSizeInMb',
      );
    if (keep !== undefined && performance.now() - prunedAt >= pruneEveryMs) {
      signal.throwIfAborted();
      prunedAt = performance.now();
      const pruning = removeOld(store, keep).then((ids) => ids.forEach((id) => notify(`removed ${id}`)));
      // A failed prune must not stop a continuous backup.
      await (follow ? pruning.catch((error: unknown) => notify(messageOf(error))) : pruning);
    }
    return chain;
  };
  const again = async (known?: Chain): Promise<Chain> => {
    // A server that gave no answer could not name its admin port either. If the search fails, the others still serve.
    if (ports.retry()) servers = await findServers().catch(() => servers);
    return round(known);
  };
  try {
    const chain = await untilAccepted(globals.timeout, signal, (isRepeated) => (isRepeated ? again() : round()));
    if (follow) await repeat(again, chain, { interval, signal, notify });
  } catch (error) {
    if (!signal.aborted || error instanceof GapLeft) throw error;
    if (!follow)
      throw new Error('interrupted; the next run resumes after the last saved transaction', { cause: error });
  }
}

/**
 * Repeats the first round while connections are refused: a network policy admits a new pod only after a delay. Other
 * errors are not retried, so that setup mistakes fail fast.
 */
async function untilAccepted(
  timeoutMs: number,
  signal: AbortSignal,
  round: (isRepeated: boolean) => Promise<Chain>,
): Promise<Chain> {
  const deadline = systemClock.now() + timeoutMs;
  for (let isRepeated = false; ; isRepeated = true) {
    // Measured before the round: a silent server can use up the timeout while the others begin to accept.
    const leftMs = deadline - systemClock.now();
    try {
      return await round(isRepeated);
    } catch (error) {
      if (!(error instanceof SourceFailed && error.isConnectionRefused) || leftMs <= 0) throw error;
      await pause(Math.min(reconnectMs, leftMs), signal);
      signal.throwIfAborted();
    }
  }
}

/** Runs backup rounds until the signal aborts or an error persists for `failingMsMax`, then throws. */
async function repeat(
  round: (known?: Chain) => Promise<Chain>,
  first: Chain,
  { interval, signal, notify }: { interval: number; signal: AbortSignal; notify: (text: string) => void },
): Promise<never> {
  let chain: Chain | undefined = first;
  let failingSince: number | undefined;
  for (;;) {
    await pause(interval, signal);
    signal.throwIfAborted();
    try {
      chain = await round(chain);
      failingSince = undefined;
    } catch (error) {
      failingSince ??= performance.now();
      if (signal.aborted || error instanceof GapLeft || performance.now() - failingSince > failingMsMax) throw error;
      notify(`${messageOf(error)}; trying again`);
      chain = undefined;
    }
  }
}

const removeOld = async (store: Store, keepMs: number): Promise<string[]> =>
  pruneChains(await readCatalog(store), keepMs, Date.now());

/** `gap` describes the transactions that are missing before the chain. */
type Verified = Outline & { readonly gap?: string | undefined };

const rowOf = (chain: Verified) => ({
  chain: chain.id,
  history: chain.history,
  from: formatZxid(chain.from.zxid),
  fromTime: iso(chain.time),
  to: formatZxid(chain.end.zxid),
  toTime: iso(chain.endTime),
  segments: chain.segmentCount,
  problem: chain.problem ?? null,
  ...(chain.gap !== undefined && { gap: chain.gap }),
});

function gapText(before: Outline, after: Outline): string {
  const [{ history, to, toTime }, { from, fromTime }] = [rowOf(before), rowOf(after)];
  return `history ${history} cannot be restored to a point between ${to} (${toTime}) and ${from} (${fromTime})`;
}

/** Prints the backup's catalog, and returns the number of entries that have a problem. */
async function show(
  { location, globals, context }: Call,
  chains: readonly Verified[],
  damaged: readonly ChainDir[],
): Promise<number> {
  const unreadable = damaged.map(({ id, history, problem }) => ({ chain: id, history, problem }));
  const rows = [...chains.map(rowOf), ...unreadable];
  if (rows.length === 0) throw new Error(`there is no backup in ${location}`);
  const spans = chains.map(rowOf).map((row) => {
    return `history ${row.history}  ${row.fromTime} to ${row.toTime}  ${row.from} to ${row.to}`;
  });
  const gaps = chains.map(rowOf).flatMap(({ gap }) => (gap === undefined ? [] : [`GAP  ${gap}`]));
  const problems = rows.flatMap(({ problem }) => (problem === null ? [] : [`DAMAGED  ${problem}`]));
  await report(context, globals.output, { value: rows, rows, text: () => lines([...spans, ...gaps, ...problems]) });
  return problems.length;
}

export async function list(call: Call): Promise<void> {
  const catalog = await readCatalog(await openStore(call.location, call.context.env));
  const chains: Outline[] = [];
  for (const head of catalog.chains) {
    const chain = await catalog.outline(head);
    if (!chain.isRemoved) chains.push(chain);
  }
  await show(call, chains, await catalog.damaged());
}

async function reading<T>({ location, context }: Call, work: (reading: Reading) => Promise<T>): Promise<T> {
  const store = await openStore(location, context.env);
  const shown = progress(context, 'objects');
  let count = 0;
  return work({ store, onObject: () => shown.count(++count) }).finally(shown.end);
}

export async function verify(call: Call): Promise<void> {
  const verified = await reading(call, async (from) => {
    const catalog = await readCatalog(from.store);
    const chains: Verified[] = [];
    for (const head of catalog.chains) {
      const before = await chainBeforeGap(catalog, head);
      const chain = await catalog.open(head);
      const outline = outlineOf(chain);
      if (outline.isRemoved) continue;
      chains.push({ ...outline, problem: await verifyChain(from, chain), gap: before && gapText(before, outline) });
    }
    return { chains, damaged: await catalog.damaged() };
  });
  const problems = await show(call, verified.chains, verified.damaged);
  if (problems > 0) throw new ProblemsFound(`${counted(problems, 'chain')} cannot be restored to the end`);
  const gaps = verified.chains.filter(({ gap }) => gap !== undefined).length;
  const verdict = gaps === 0 ? 'no damage found' : `the backup has ${counted(gaps, 'gap')}`;
  call.context.stderr.write(line(`${counted(verified.chains.length, 'chain')} restored in memory; ${verdict}`));
}

export async function restore(call: Call, options: RestoreOptions): Promise<void> {
  const { context, globals } = call;
  const value = await reading(call, (from) => restoreTo({ ...from, notify: notifier(context) }, options));
  await report(context, globals.output, { value, text: () => line(value.file) });
  const content = `${counted(value.nodes, 'node')}, ${counted(value.sessionsEnded, 'session')} ended`;
  context.stderr.write(line(`history ${value.history} as of ${value.zxid} (${value.time}): ${content}`));
}

export async function prune(call: Call, { keep, history }: { keep?: number; history?: string }): Promise<void> {
  const { location, context, globals } = call;
  if ((keep === undefined) === (history === undefined)) throw new UsageError('give either --keep or --history');
  const store = await openStore(location, context.env);
  const removed = keep === undefined ? await removeHistory(call, store, history!) : await removeOld(store, keep);
  await report(context, globals.output, {
    value: { removed },
    text: () => lines(removed.map((id) => `removed ${id}`)),
  });
}

async function removeHistory({ location, context, globals }: Call, store: Store, history: string): Promise<string[]> {
  const { chains, others } = await readCatalog(store);
  const directories: ChainDir[] = chains.filter((chain) => chain.history === history);
  for (const other of others)
    if (other.history === history && (await keysIn(store, other)).length > 0) directories.push(other);
  if (directories.length === 0)
    throw new UsageError(`no backup at this location has the history id ${history}; see corral backup list`);
  if (!(await confirmed(context, { yes: globals.yes }, `Remove all backups of history ${history} from ${location}`)))
    return [];
  for (const directory of directories) await removeKeys(store, await keysIn(store, directory));
  return directories.map(({ id }) => id);
}
