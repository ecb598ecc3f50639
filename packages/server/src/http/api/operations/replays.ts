// Runs replays of this server's data directory, one at a time. A replay reads 64 KiB per turn of the event loop.

import { ProblemError } from '@corral/api';
import { memoryLimits } from '../../../config/memory-limits.ts';
import { HistoryError, observed } from '../../../history/archive.ts';
import type { Archive } from '../../../history/archive.ts';
import { appliedLog, storedSnapshots } from '../../../history/directory.ts';
import { parseMoment, timeForms } from '../../../history/moment.ts';
import type { Moment } from '../../../history/moment.ts';
import { readerOf } from '../../../storage/log-reader.ts';
import { dataDirs } from '../../../storage/restore.ts';
import type { Call } from '../context/call.ts';
import { refusalFor } from '../web/callers.ts';

const waitingMax = 16;
const problemCodes = { notFound: 'NotFound', gap: 'Conflict', conflict: 'Conflict', tooLarge: 'TooLarge' } as const;

export class Replays {
  #last: Promise<unknown> = Promise.resolve();
  #waiting = 0;

  async run<T>(call: Call, work: (archive: Archive) => Promise<T>): Promise<T> {
    const refusal = refusalFor(call.caller, 'read') ?? refusalFor(call.caller, 'inspect');
    if (refusal !== undefined) throw refusal;
    if (this.#waiting >= waitingMax)
      throw new ProblemError('TooManyRequests', `${waitingMax} history requests are waiting, which is the limit`);
    this.#waiting++;
    const result = this.#last.then(async () => work(await archiveOf(call)));
    this.#last = result.catch(() => undefined).then(() => this.#waiting--);
    return result.catch((error: unknown) => {
      throw error instanceof HistoryError ? new ProblemError(problemCodes[error.kind], error.message) : error;
    });
  }
}

async function archiveOf({ host, facts, signal }: Call): Promise<Archive> {
  const { snapDir, logDir } = dataDirs(facts.config);
  const snapshots = await storedSnapshots(snapDir);
  // Without a quorum, a member's log may end in proposals that never commit.
  if (!facts.serving().serving || facts.mode() === 'read-only')
    throw new ProblemError('Unavailable', 'the history is unavailable while this server is not in sync with a quorum');
  const { tree } = host.engine.inspect();
  const { lastZxid } = tree;
  const { extendedTypes, emulate353 } = host.options;
  const archive: Archive = {
    snapshots: snapshots.filter(({ zxid }) => zxid <= lastZxid),
    lastZxid,
    lastTime: Date.now(),
    ttlNodes: !extendedTypes ? 'off' : emulate353 ? '3.5.3' : 'on',
    memoryMax: memoryLimits(facts.config.juteMaxBuffer).replayBytesMax,
    log: (after) => appliedLog(readerOf(tree, logDir), after, lastZxid),
  };
  return observed(archive, () => {
    signal.throwIfAborted();
    if (host.engine.inspect().tree !== tree)
      throw new ProblemError('Unavailable', "the server's state was replaced during the replay; try again");
  });
}

/** Parses a zxid or time. An age such as `10m` counts back from the end of the recorded history. */
export function momentIn({ lastTime }: Archive, text: string): Moment {
  const moment = parseMoment(text, lastTime);
  if (moment !== undefined) return moment;
  throw new ProblemError('BadRequest', `expected a zxid such as 0x1f, or ${timeForms}`);
}
