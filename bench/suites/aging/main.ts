// Ages an ensemble: `npm run bench -- aging`. Three servers with default settings, each on an ext4 volume of its own, take writes of
// changing sizes on a live tree of 20 MB, with session churn. One server stays up throughout, so that restarts cannot hide a leak.
// Exits with 1 if a server halts, lacks an acknowledged write, or has over 10 % more resident memory in the last tenth of the run than
// in the second. Needs Linux, root and loop devices.
//
//   --gib N        GiB of values to write (20); in a short run, warm-up counts as growth
//   --volume MIB   size of each volume (512)
//   --keep ROLE    the server that stays up: the first leader, or a follower (leader)
//   --images DIR   directory of the volumes' images (/dev/shm, where the disk does not limit the run)

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Ensemble } from '../../../tests/harness/ensemble.ts';
import { messageOf } from '../../../tests/harness/errors.ts';
import { defaultSettings } from '../../../tests/harness/server.ts';
import type { Server } from '../../../tests/harness/server.ts';
import { optionsOf } from '../common/options.ts';
import { memoryDisk, scratchDir } from '../common/scratch.ts';
import { table, whole } from '../common/table.ts';
import { mountVolume, usedShare } from './volume.ts';
import { Writer } from './writer.ts';

const { gib, volume, keep, images } = optionsOf(import.meta.url, {
  gib: 20,
  volume: 512,
  keep: 'leader',
  images: memoryDisk,
});
if (keep !== 'leader' && keep !== 'follower') refuse(`--keep ${keep}: expected leader or follower`);
if (gib < 0.1) refuse(`--gib ${gib}: expected at least 0.1`);
if (!Number.isInteger(volume) || volume < 16) refuse(`--volume ${volume}: expected a whole number from 16`);
if (process.getuid?.() !== 0) refuse('the aging benchmark mounts volumes, which needs root');

const bytesPerTenth = (gib * 2 ** 30) / 10;
const [writerCount, liveBytes] = [24, 20e6];
const growthMax = 1.1;
const stallMsMax = 180_000;

interface Restart {
  readonly signal: NodeJS.Signals;
  /** The share of the tenth's writes that the server misses before it starts again. */
  readonly missed: number;
}

/** By tenth. They end early, so that the restarted servers age again before the last tenth. */
const restarts: Readonly<Record<number, Restart | undefined>> = {
  3: { signal: 'SIGKILL', missed: 0 },
  4: { signal: 'SIGTERM', missed: 0 },
  5: { signal: 'SIGTERM', missed: 0.5 },
  6: { signal: 'SIGKILL', missed: 0.5 },
};

interface Member {
  readonly server: Server;
  /** Samples of resident memory in bytes, by tenth from 1. */
  readonly resident: number[][];
  peakVolumeShare: number;
  restarts: number;
  isRestarting: boolean;
}

const ensemble = await prepare();
const members = ensemble.members.map((server): Member => ({
  server,
  resident: [],
  peakVolumeShare: 0,
  restarts: 0,
  isRestarting: false,
}));
const writers = Array.from(
  { length: writerCount },
  (_, id) => new Writer(id, ensemble.members, liveBytes / writerCount),
);
/** The current tenth, the bytes written in it, and the time of the last acknowledgment. */
const progress = { tenth: 1, bytes: 0, at: performance.now() };

try {
  await ensemble.start();
  await Promise.race([age(), monitor()]);
  report();
} catch (error) {
  for (const server of ensemble.members) console.error(`server ${server.sid}:\n${server.logTail()}`);
  console.error(`FAILED in tenth ${progress.tenth}: ${messageOf(error)}`);
  process.exitCode = 1;
}

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}

async function prepare(): Promise<Ensemble> {
  const unset = Object.fromEntries(Object.keys(defaultSettings).map((key) => [key, undefined]));
  // The timing of ZooKeeper's sample configuration.
  const settings = { ...unset, tickTime: 2000, initLimit: 10, syncLimit: 5 };
  const prepared = await Ensemble.prepare(3, { dir: scratchDir(), settings });
  for (const { dataDir, sid } of prepared.members) {
    mountVolume(dataDir, volume * 2 ** 20, images);
    writeFileSync(join(dataDir, 'myid'), `${sid}\n`);
  }
  return prepared;
}

async function age(): Promise<void> {
  const first = await ensemble.whole();
  const kept = keep === 'leader' ? first : ensemble.others(first)[0];
  const restarted = members.filter(({ server }) => server !== kept);
  await Promise.all(writers.map((writer) => writer.createParent()));
  for (let tenth = 1; tenth <= 10; tenth++) {
    Object.assign(progress, { tenth, bytes: 0 });
    const planned = restarts[tenth];
    await Promise.all([...writers.map(writeTenth), ...(planned ? [restart(restarted[tenth % 2], planned)] : [])]);
    const leader = await ensemble.whole();
    await Promise.all(writers.flatMap((writer) => ensemble.members.map((server) => writer.verify(server))));
    for (const member of members) sample(member);
    const memory = members.map((member) => whole(residentMb(member, tenth))).join(' / ');
    const disks = ensemble.members.map(({ dataDir }) => whole(100 * usedShare(dataDir))).join(' / ');
    console.log(
      `tenth ${tenth}, ${whole(process.uptime())} s: resident ${memory} MB, volumes ${disks} % full, leader ${leader.sid}`,
    );
  }
}

/** The size limit rises from 8 to 512 KiB and falls again. All tenths have the same load, so they can be compared. */
async function writeTenth(writer: Writer): Promise<void> {
  while (progress.bytes < bytesPerTenth) {
    const size = await writer.write(2 ** (19 - 12 * Math.abs(progress.bytes / bytesPerTenth - 0.5)));
    progress.bytes += size;
    progress.at = performance.now();
  }
}

async function restart(member: Member, { signal, missed }: Restart): Promise<void> {
  const reach = async (share: number): Promise<void> => {
    while (progress.bytes < share * bytesPerTenth) await sleep(10);
  };
  await reach(0.1);
  member.isRestarting = true;
  await member.server.stop(signal);
  await reach(0.1 + missed);
  await member.server.start();
  member.isRestarting = false;
  member.restarts++;
}

async function monitor(): Promise<never> {
  while (performance.now() - progress.at < stallMsMax) {
    for (const member of members) sample(member);
    await sleep(100);
  }
  throw new Error(`no write was acknowledged for ${stallMsMax / 1000} s`);
}

function sample(member: Member): void {
  const { server } = member;
  member.peakVolumeShare = Math.max(member.peakVolumeShare, usedShare(server.dataDir));
  if (member.isRestarting) return;
  try {
    (member.resident[progress.tenth] ??= []).push(server.usage().rss);
  } catch (error) {
    const full = whole(100 * member.peakVolumeShare);
    throw new Error(`server ${server.sid} has halted; its volume was up to ${full} % full`, { cause: error });
  }
}

function residentMb({ resident }: Member, tenth: number): number {
  return resident[tenth].reduce((sum, bytes) => sum + bytes, 0) / resident[tenth].length / 1e6;
}

function report(): void {
  const total = (key: 'writes' | 'sessions' | 'liveBytes'): string =>
    whole(writers.reduce((sum, writer) => sum + writer[key], 0));
  console.log(
    `\n${gib} GiB in ${total('writes')} writes of ${total('sessions')} sessions; ${total('liveBytes')} bytes are live.`,
  );
  console.log('No server halted, and each had all acknowledged writes after each tenth.\n');
  const rows = members.map((member) => {
    const [second, last] = [residentMb(member, 2), residentMb(member, 10)];
    const isMet = last <= growthMax * second;
    if (!isMet) process.exitCode = 1;
    const ratio = `${(last / second).toFixed(2)} (≤ ${growthMax}: ${isMet ? 'met' : '**missed**'})`;
    return [member.server.sid, member.restarts, whole(100 * member.peakVolumeShare), whole(second), whole(last), ratio];
  });
  console.log(
    table(
      ['server', 'restarts', 'peak of volume, %', 'resident in second tenth, MB', 'in last tenth, MB', 'ratio'],
      rows,
    ),
  );
}
