// Which parts run at the same time. Within a job, vitest schedules the files.
//
// The lane `waits` has tests with real processes, which leave the cores idle much of the time. The lane `computes` fills
// those gaps: its tests use virtual time, so they keep a core busy. A `guest` emulates one CPU, and times out
// unless it has a core to itself. Tests that judge real time run `alone`.

import { availableParallelism } from 'node:os';
import { laneOf, parts } from '../../tests/tiers.mjs';

/** @typedef {string[]} Job The parts of one process: a command, or projects of vitest. */

/**
 * @param {string[]} names
 * @param {boolean} sharesProcesses Otherwise each part is a job, so that a crash or a hang costs no other.
 * @param {(job: Job) => Promise<void>} runJob
 */
export async function schedule(names, sharesProcesses, runJob) {
  /** @param {ReturnType<typeof laneOf>} lane */
  async function runLane(lane, width = 1) {
    const own = names.filter((name) => laneOf(name) === lane);
    const sharing = own.filter((name) => sharesProcesses && parts[name].paths && !parts[name].offline);
    const jobs = own.filter((name) => !sharing.includes(name)).map((name) => [name]);
    if (sharing.length > 0) jobs.push(sharing);
    const queue = jobs.values();
    const work = async () => {
      for (const job of queue) await runJob(job);
    };
    await Promise.all(Array.from({ length: width }, work));
  }

  await runLane('quick');
  await Promise.all([runLane('waits'), runLane('computes')]);
  await runLane('guest', availableParallelism());
  await runLane('alone');
}
