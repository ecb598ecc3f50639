// Runs replays of a data directory, which take turns after each read and share one memory limit.

import { ProblemError } from '@corral/api';
import { replayRoom, totalCapacity } from '@corral/config';
import { HistoryError, NoRoomNow, observed, readMoment, sharedMemory } from '@corral/history';
import type { Archive, LocalArchive, Moment, Room } from '@corral/history';
import { appliedArchive, isInSync } from '@corral/member';
import { Turns, isOutOfMemory } from '@corral/platform';
import type { Call, TreeCall } from '../context/call.ts';
import { refusalFor } from '../web/callers.ts';
import { RequestLimit } from './request-limit.ts';

/** Searches that run at once, and all requests that run or wait. */
export const searchesMax = 8;
const requestsMax = 16;
/** What a busy server holds for learners and clients that keep up. */
const ordinaryBytes = 8 << 20;
const problemCodes = { notFound: 'NotFound', gap: 'Conflict', conflict: 'Conflict', tooLarge: 'TooLarge' } as const;

export class Replays {
  readonly #turns: Turns;
  readonly #limit = new RequestLimit(requestsMax, 'history requests');

  constructor(runningMax = 1) {
    this.#turns = new Turns(runningMax);
  }

  /** `work` may be run twice, so it must write nothing before its last replay of `archive`. */
  async run<T>(call: TreeCall, work: (archive: Archive) => Promise<T>): Promise<T> {
    const refusal = refusalFor(call.caller, 'read') ?? refusalFor(call.caller, 'inspect');
    if (refusal !== undefined) throw refusal;
    return this.#limit.run(call.caller.account(), () => this.#replay(call, work));
  }

  async #replay<T>(call: TreeCall, work: (archive: Archive) => Promise<T>): Promise<T> {
    // `corral console` has no tree of its own, and so its archives bring no limits for the heap.
    const open = async (): Promise<Archive> => ({
      ...replayRoom(undefined, 'standalone'),
      ...(await call.past.archive()),
    });
    try {
      // A request that waits for memory leaves its turn to smaller ones.
      return await sharedMemory.request(
        (meter) => this.#turns.run(async () => work(meter(await open())), call.signal),
        call.signal,
      );
    } catch (error) {
      if (error instanceof HistoryError) throw new ProblemError(problemCodes[error.kind], error.message);
      if (error instanceof NoRoomNow) throw new ProblemError('TooManyRequests', error.message);
      if (isOutOfMemory(error))
        throw new ProblemError(
          'TooManyRequests',
          'the system has no memory for this history request; try again, or use the CLI',
        );
      throw call.past.problemOf?.(error) ?? error;
    }
  }
}

/** The log and snapshots up to the last applied transaction. Throws ProblemError. */
export async function localArchiveOf({ host, facts }: Call, snapshotTimes: 'dated' | 'undated'): Promise<LocalArchive> {
  const archive = await appliedArchive(host, facts, snapshotTimes);
  if (archive !== undefined) return archive;
  throw new ProblemError('Unavailable', "the server's state was just replaced, or its log disk is stalled; try again");
}

function roomOf({ host, facts }: Call): Room {
  const capacity = totalCapacity(facts.mode() === 'standalone' ? 'standalone' : 'member');
  const learnerBytes = (role = host.engine.zab?.role): number =>
    role?.kind === 'leading' ? role.budget.heldBytes() : 0;
  return {
    bytes: () => capacity - host.engine.pipeline.heldBytes - learnerBytes(),
    isInUse: () => learnerBytes() + host.engine.inspect().memory.outputBytes > ordinaryBytes,
  };
}

export async function archiveOf(call: Call): Promise<Archive> {
  const { host, facts, signal } = call;
  if (!facts.serving().serving || !isInSync(facts))
    throw new ProblemError('Unavailable', 'the history is unavailable while this server is not in sync with a quorum');
  const live = host.engine.inspect();
  const { tree } = live;
  const archive = await localArchiveOf(call, 'dated');
  return observed({ ...archive, ...replayRoom(live, facts.mode()), room: roomOf(call), liveAcls: tree.acls }, () => {
    signal.throwIfAborted();
    if (host.engine.inspect().tree !== tree)
      throw new ProblemError('Unavailable', "the server's state was replaced during the replay; try again");
  });
}

/** Parses a zxid or time. An age such as `10m` counts back from the end of the recorded history. */
export function momentIn({ lastTime }: Archive, text: string): Moment {
  const moment = readMoment(text, lastTime);
  if (typeof moment !== 'string') return moment;
  throw new ProblemError('BadRequest', moment);
}
