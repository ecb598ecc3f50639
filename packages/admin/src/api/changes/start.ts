// Finds the position at which a change stream starts, and explains why a stream cannot continue.

import { ProblemError } from '@corral/api';
import { describeGap, gapJson, isGap, readForward, readMoment } from '@corral/history';
import type { Gap } from '@corral/history';
import { cachesOf, readCommitted } from '@corral/member';
import { formatZxid } from '@corral/protocol';
import { measureDisk, reachOf, recordsOf } from '@corral/storage';
import type { Call } from '../context/call.ts';
import { localArchiveOf } from '../operations/replays.ts';
import { outlineOf } from '../operations/txn-outline.ts';
import type { Ending } from './events.ts';
import { parsePosition } from './position.ts';
import type { Position } from './position.ts';

const lastZxidOf = ({ host }: Call): number => host.engine.inspect().tree.lastZxid;

/** The zxid before the oldest transaction in the log. */
async function oldestOf(call: Call): Promise<number> {
  const first = await cachesOf(call.host).reader.oldest();
  return Math.max(call.host.restoredAt, Math.min(first - 1, lastZxidOf(call)));
}

export async function endingAt(zxid: number, why: Gap | 'foreign', call: Call): Promise<Ending> {
  if (why === 'foreign') {
    const detail = `${formatZxid(zxid)} is not in the history of this server: it is from another ensemble or from before a restore, or it was never committed`;
    return { type: 'reset', reason: 'history', detail };
  }
  const oldest = await oldestOf(call);
  const detail =
    zxid < oldest
      ? `the transactions after ${formatZxid(zxid)} are no longer retained: the log begins after ${formatZxid(oldest)} (see history.retainHours)`
      : `the log is missing or damaged, with ${describeGap(why)}; try another member, and run corral doctor --data-dir`;
  return { type: 'compacted', oldest: formatZxid(oldest), detail, gap: gapJson(why) };
}

/** Resolves the parameter `after`. Throws ProblemError if it is invalid or in the future, or the server is not in sync. */
export async function startOf(text: string, follow: boolean, call: Call): Promise<Position | Ending> {
  const { host, facts } = call;
  const unavailable = new ProblemError(
    'Unavailable',
    'this server is not in sync with a quorum, or its log files just changed',
  );
  if (!host.engine.isServing) throw unavailable;
  const given = parsePosition(text);
  if (given !== undefined && given.history !== host.historyName()) return endingAt(given.zxid, 'foreign', call);
  // This member may lag behind the leader. That is harmless if the stream follows from a zxid that it has applied.
  const mayLag = follow && given !== undefined && given.zxid <= lastZxidOf(call);
  if (facts.ensemble() !== undefined && !mayLag) await call.session.call('sync', { path: '/' });
  const zxid = given?.zxid ?? (await zxidOf(text, call));
  if (typeof zxid !== 'number') return zxid;
  const log = await readCommitted(host, facts, zxid, 1);
  if (log === undefined) throw unavailable;
  if (log.reach === 'behind' && given === undefined)
    throw new ProblemError(
      'BadRequest',
      `${text} is in the future: the last committed zxid is ${formatZxid(log.lastZxid)}`,
    );
  if (log.reach === 'behind' || zxid < host.restoredAt) return endingAt(zxid, 'foreign', call);
  if (log.reach !== 'follows') return endingAt(zxid, log.gap ?? 'foreign', call);
  const expected = given?.time ?? 0;
  const time = log.records.at(0)?.zxid === zxid ? outlineOf(log.records[0]).time : expected;
  return expected === 0 || time === expected ? { history: log.history, zxid, time } : endingAt(zxid, 'foreign', call);
}

async function zxidOf(text: string, call: Call): Promise<number | Ending> {
  if (text === 'now') return lastZxidOf(call);
  if (text === 'oldest') return oldestOf(call);
  const moment = readMoment(text, Date.now());
  if (typeof moment === 'string')
    throw new ProblemError('BadRequest', `after: ${moment}; it may also be the position of an event, or oldest`);
  if ('zxid' in moment) return moment.zxid;
  if (moment.time > Date.now())
    throw new ProblemError('BadRequest', `${text} is in the future, by the clock of the server`);
  return lastBefore(moment.time, call);
}

/** The last transaction at or before `time`. */
async function lastBefore(time: number, call: Call): Promise<number | Ending> {
  const oldest = await oldestOf(call);
  const archive = await localArchiveOf(call, 'dated');
  // Start one snapshot early: a snapshot has the time of its server, but a transaction that of the leader.
  const after = Math.max(oldest, archive.snapshots.filter((one) => one.time <= time).at(-2)?.zxid ?? 0);
  let found = after;
  for await (const item of readForward(archive, { after, upTo: archive.lastZxid }, { keys: [], laterThan: time })) {
    call.signal.throwIfAborted();
    // If the time lies in this gap, the stream starts before it and reports it.
    if (isGap(item)) continue;
    const later = recordsOf(item).find((record) => outlineOf(record).time > time)?.zxid;
    if (later !== item.first) found = later === undefined ? item.last : later - 1;
    if (later !== undefined) break;
  }
  if (found > oldest) return found;
  const reach = reachOf(await measureDisk(call.host.disk.dirs));
  // A snapshot at zxid 0 is a new server's empty tree, so it also covers all earlier times.
  if (reach !== undefined && call.host.restoredAt <= reach.zxid && (reach.zxid === 0 || reach.since <= time))
    return reach.zxid;
  const detail = `${new Date(time).toISOString()} is before the retained history, which begins after ${formatZxid(oldest)} (see history.retainHours)`;
  return { type: 'compacted', oldest: formatZxid(oldest), detail };
}
