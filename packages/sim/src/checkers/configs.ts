// Invariants 23 and 53: one configuration follows the other. That decisions need majorities of both is checked where decisions are
// (proposals.ts, epochs.ts); here it is what servers then have on disk and in memory.

import { counterOf, epochOf } from '@corral/protocol';
import type { EnsembleConfig } from '@corral/protocol';
import type { Machine } from '../machine/machine.ts';
import { beginsAlone, establish } from './epochs.ts';
import type { Ghost, ServerView } from '../ghost/ghost.ts';
import { counterOfZxid, epochOfZxid, hex } from '../ghost/ghost.ts';
import { decide } from './proposals.ts';

/** A configuration is in force on a disk: it is decided, and no older than the one before it. */
export function activated(ghost: Ghost, view: ServerView, config: EnsembleConfig): void {
  const { version } = config;
  const before = view.config?.version ?? 0;
  view.config = config;
  if (ghost.isNewer(config)) decidedUnheard(ghost, view, config);
  const decided = ghost.config?.version ?? 0;
  if (version > decided) {
    const facts = `${view.sid} has configuration ${hex(version)} in force, decided is ${hex(decided)}`;
    ghost.fail(23, 'configuration', facts);
  } else if (version < before && !view.isAmnesic && !view.isDamaged) {
    ghost.fail(23, 'configuration', `${view.sid} goes back from configuration ${hex(before)} to ${hex(version)}`);
  }
}

/**
 * A leader may have learned that a quorum has its history, or a new configuration, and have brought that into force, or
 * told it in an election, before it was cut off or died: nobody hears a COMMIT, and with the quorum it is decided.
 */
function decidedUnheard(ghost: Ghost, view: ServerView, config: EnsembleConfig): void {
  // A leader gives the first configuration the number of its epoch; one that is alone tells nobody.
  // It may also have inherited that number from a leader that never began.
  const epoch = Math.max(epochOf(config.version), view.history.currentEpoch);
  const alone = counterOf(config.version) === 0 ? beginsAlone(ghost, view.sid, epoch) : undefined;
  if (alone !== undefined) alone.config = config;
  // Its first transaction may be told before its disk has the configuration.
  if (alone?.isEstablished === true) ghost.configure(config);
  for (const attempts of ghost.attempts.values())
    for (const attempt of attempts.values())
      if (attempt.config?.version === config.version && attempt.decidedThen !== undefined && !attempt.isEstablished)
        establish(ghost, attempt);
  if (!ghost.isNewer(config)) return;
  for (const { zxid } of ghost.undecidedTo(config.version)) decide(ghost, zxid, view.sid);
}

/**
 * A server that looks for a leader may be elected with its history. So it has to know the newest configuration in that
 * history, and must not wait for one that was cut from it (53).
 */
export function checkElectorate(
  ghost: Ghost,
  { sid, history, isAmnesic, isDamaged }: ServerView,
  { committed, newest }: NonNullable<Machine['electsBy']>,
): void {
  const { last, currentEpoch } = history;
  // An interrupted synchronisation has left it transactions of an epoch that it has not entered, so it cannot win.
  if (isAmnesic || isDamaged || epochOfZxid(last) > currentEpoch) return;
  const logged = ghost.proposals.get(last)?.configVersion ?? 0;
  // While the newest one may still be given up, the one before it counts as well.
  const before = ghost.proposals.get(ghost.proposals.get(logged)?.previous ?? 0)?.configVersion ?? 0;
  if (logged > (ghost.config?.version ?? 0) && committed < before)
    ghost.fail(53, 'electorate', `${sid} has configuration ${hex(logged)} in its history, and skips ${hex(before)}`);
  else if (newest < logged)
    ghost.fail(53, 'electorate', `${sid} has configuration ${hex(logged)} in its history, and knows ${hex(newest)}`);
  else if (newest > Math.max(committed, logged) && counterOfZxid(newest) > 0)
    ghost.fail(53, 'electorate', `${sid} waits for configuration ${hex(newest)}, which is not in its history`);
}

/** Configuration of a member, as text. */
export interface HeldConfig {
  readonly sid: number;
  readonly inMemory: string;
  readonly onDisk: string;
}

/** In the end all members have the decided configuration, in memory and in their files. */
export function checkConfigs(ghost: Ghost, held: readonly HeldConfig[]): void {
  if (ghost.config === undefined) return;
  const version = `version=${ghost.config.version.toString(16)}`;
  for (const { sid, inMemory, onDisk } of held) {
    if (inMemory === onDisk && inMemory.split('\n').includes(version)) continue;
    const facts = `${version} of epoch ${epochOf(ghost.config.version)} is decided; ${sid} has ${inMemory}, on disk ${onDisk}`;
    ghost.fail(23, 'configuration', facts);
    return;
  }
}
