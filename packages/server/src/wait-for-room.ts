// A member whose volume is full halts, waits, and recovers from its files as after a crash. It deletes nothing for that
// but what any start would purge.

import { setTimeout as sleep } from 'node:timers/promises';
import type { LoadedConfig } from '@corral/config';
import type { Logger } from '@corral/platform';
import { dataDirs, measureVolumes, purgeAsideCommand } from '@corral/storage';

const pollMs = 1000;
/** Each attempt may cost the leader a snapshot. */
const backoffMsMax = 60_000;

export class RoomWait {
  #backoffMs = pollMs;
  #endedAt = 0;

  /** Ends after the backoff, or once the free space has doubled. False if the server was told to stop. */
  async wait({ config }: LoadedConfig, logger: Logger, stop?: AbortSignal): Promise<boolean> {
    const free = async (): Promise<number[]> => {
      const { snapVolume, logVolume = snapVolume } = await measureVolumes(dataDirs(config));
      return [snapVolume.freeBytes, logVolume.freeBytes];
    };
    if (performance.now() - this.#endedAt > 10 * backoffMsMax) this.#backoffMs = pollMs;
    let isStopped = false;
    const onSignal = (): void => void (isStopped = true);
    const signals = stop === undefined ? ['SIGINT', 'SIGTERM'] : ['SIGINT'];
    for (const signal of signals) process.on(signal, onSignal);
    const before = await free();
    logger.error(
      { freeBytes: Math.min(...before), backoffMs: this.#backoffMs },
      'the data volume is full, and this member waits for room: enlarge the volume or delete other files. If the other ' +
        `members have a leader, you can also check any set-aside data and run \`${purgeAsideCommand(config)}\``,
    );
    logger.flush();
    for (let waited = 0; waited < this.#backoffMs && !isStopped; waited += pollMs) {
      await sleep(pollMs);
      if (stop?.aborted === true) onSignal();
      if ((await free()).some((bytes, at) => bytes > 2 * before[at])) break;
    }
    for (const signal of signals) process.off(signal, onSignal);
    this.#backoffMs = Math.min(backoffMsMax, 2 * this.#backoffMs);
    this.#endedAt = performance.now();
    return !isStopped;
  }
}
